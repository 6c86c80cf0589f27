import * as z from 'zod'

/** With such a prefix, direct requests for the node's own paths would be ambiguous. */
const OWN_PATH = /^\/(?:api|health|metrics|repository|service)(?:\/|$)/

/** Only characters that no client, proxy or page encodes differently, and no dot segments. */
const PATH = /^(?:\/(?!\.{1,2}(?:\/|$))[\w.~-]+)*$/

/** As a setting. Has a slash in front and none behind, however it is written; empty for none. */
export const PathPrefix = z
  .string()
  .transform((path) => path.replace(/^\/*(?=[^/])/, '/').replace(/\/+$/, ''))
  .refine(
    (path) => PATH.test(path),
    'must be a path such as /maven, using letters, digits and . _ ~ -',
  )
  .refine((path) => !OWN_PATH.test(path), 'conflicts with a built-in path; choose another prefix')
  .default('')
