/** Finds text in settings that a shell would expand, and that is taken here as it is written. */
import { snakeCase } from './text.ts'

export type Unexpanded = {
  readonly path: readonly PropertyKey[]
  /** Without the value, which may be a secret. */
  readonly sentence: string
}

const VARIABLE = /\$\{(?:env\.)?[a-z_]\w*(?=[:}])|(?<![^\s/])\$[A-Z][A-Z0-9_]+(?![^\s/])/i

/** Searches a table of TOML, with all tables and lists in it. */
export function findUnexpanded(value: unknown, path: readonly PropertyKey[] = []): Unexpanded[] {
  if (typeof value === 'object' && value !== null) {
    return Object.entries(value).flatMap(([key, each]) => findUnexpanded(each, [...path, key]))
  }
  if (typeof value !== 'string') return []
  const name = snakeCase(String(path.findLast((key) => !/^\d+$/.test(String(key)))))
  const taken = `${name} is used literally`
  if (VARIABLE.test(value)) return [{ path, sentence: `${taken}: variables are not expanded` }]
  if (value.startsWith('~/'))
    return [{ path, sentence: `${taken}: ~ is not expanded to the home directory` }]
  return []
}
