import { z } from 'zod';

/** A text for which, as in SPIRE, empty means the default. */
export function textOr(usual: string) {
  return z
    .string()
    .overwrite((text) => text || usual)
    .default(usual);
}

/** The base URL of a service, without a slash at its end. */
export function endpointSchema(usual = '') {
  return z
    .string()
    .overwrite((text) => (text || usual).replace(/\/+$/, ''))
    .refine(
      (text) => text === '' || (/^https?:\/\/[^?#@]+$/.test(text) && URL.canParse(text)),
      'must be an http or https URL without user or query',
    )
    .default(usual);
}
