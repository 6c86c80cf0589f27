import * as z from 'zod'

/** Built-in paths. Using one as the prefix would make unprefixed requests ambiguous. */
const BUILT_IN_PATH = /^\/(?:api|health|metrics|repository|service)(?:\/|$)/

/**
 * A valid prefix: no dot segments, and only characters that all clients and proxies encode alike.
 */
const PATH = /^(?:\/(?!\.{1,2}(?:\/|$))[\w.~-]+)*$/

/**
 * The setting `path_prefix`, normalized to a leading slash and no trailing slash. Empty if unset.
 */
export const PathPrefix = z
  .string()
  .transform(normalizeSlashes)
  .refine(
    (path) => PATH.test(path),
    'must be a path such as /maven, using letters, digits and . _ ~ -',
  )
  .refine(
    (path) => !BUILT_IN_PATH.test(path),
    'conflicts with a built-in path; choose another prefix',
  )
  .default('')

function normalizeSlashes(path: string): string {
  const trimmed = path.replace(/^\/+|\/+$/g, '')
  return trimmed === '' ? '' : `/${trimmed}`
}
