/** The settings of an outside API that Envoy needs. The agent's are in `common/spiffe/token-source.ts`. */
import { z } from 'zod';
import { destinationFields, headersSchema } from '../common/spiffe/token-source.ts';

export const apiNameSchema = z
  .string()
  .regex(
    /^[a-z]([-a-z\d]{0,38}[a-z\d])?$/,
    'must be up to 40 lower-case letters, digits and inner dashes, and start with a letter',
  );

/** Where an API is, and how it takes its token. */
export const apiHostFields = {
  ...destinationFields(),
  header: z
    .string()
    .regex(/^[-a-z\d]{1,64}$/, 'must be a header name in lower case')
    .default('authorization'),
  /** By default `Bearer ` in the header `authorization`, and nothing in another. */
  prefix: z
    .string()
    .regex(/^[ -~]{0,64}$/, 'must be up to 64 ASCII characters')
    .optional(),
  /** Added to each request, beside the application's own. */
  request_headers: headersSchema().optional(),
  rewrite_links: z.boolean().optional(),
  /** By default the CAs of Envoy's machine or image. */
  ca: z.string().includes('-----BEGIN CERTIFICATE-----', 'must be certificates in PEM').optional(),
};

export interface OutsideApi extends z.output<z.ZodObject<typeof apiHostFields>> {
  readonly name: string;
  /** The port on 127.0.0.1. */
  readonly port: number;
}
