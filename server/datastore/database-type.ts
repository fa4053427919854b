import { z } from 'zod';

/** SPIRE's `database_type`: a name, or for the AWS types a block with that name as its label. Yields the name. */
export const databaseTypeSchema = z
  .union([z.string(), z.record(z.string(), z.unknown())])
  .transform((type) => (typeof type === 'string' ? type : Object.keys(type).join()));
