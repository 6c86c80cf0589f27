/** Finds values in settings that a shell would expand, but that Aether uses literally. */
import { snakeCase } from './text.ts'

export type UnexpandedValue = {
  readonly path: readonly PropertyKey[]
  /** The warning text. It omits the value, which may be a secret. */
  readonly sentence: string
}

/**
 * Matches `${NAME}`, `${NAME:…}` and `${env.NAME}`, and `$NAME` as a whole word or path segment.
 */
const VARIABLE = /\$\{(?:env\.)?[a-z_]\w*(?=[:}])|(?<![^\s/])\$[A-Z][A-Z0-9_]+(?![^\s/])/i

/** Searches a TOML value recursively, including all nested tables and arrays. */
export function findUnexpanded(
  value: unknown,
  path: readonly PropertyKey[] = [],
): UnexpandedValue[] {
  if (typeof value === 'object' && value !== null) {
    return Object.entries(value).flatMap(([key, item]) => findUnexpanded(item, [...path, key]))
  }
  if (typeof value !== 'string') return []
  const lastNamedKey = path.findLast((key) => !/^\d+$/.test(String(key)))
  const name = snakeCase(String(lastNamedKey))
  const prefix = `${name} is used literally`
  if (VARIABLE.test(value)) return [{ path, sentence: `${prefix}: variables are not expanded` }]
  if (value.startsWith('~/')) {
    return [{ path, sentence: `${prefix}: ~ is not expanded to the home directory` }]
  }
  return []
}
