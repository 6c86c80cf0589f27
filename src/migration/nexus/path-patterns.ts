/** Converts Nexus path patterns to groupIds. */

/**
 * The directories that a pattern matches, including their subdirectories, written as groupIds.
 * `fit` describes what else the pattern matches:
 * - `exact`: nothing else.
 * - `open-ended`: also directories whose last segment starts with the same text.
 * - `unknown`: possibly any other path.
 */
export type PathMatch = {
  readonly directories: readonly string[]
  readonly fit: 'exact' | 'open-ended' | 'unknown'
}

/** The root directory, which contains all others. */
export const ROOT = ''

export const UNKNOWN: PathMatch = { directories: [], fit: 'unknown' }

/** Converts a path prefix, such as `/com/acme/`. */
export function matchOfPrefix(prefix: string): PathMatch {
  if (prefix === '' || prefix === '/') return { directories: [ROOT], fit: 'exact' }
  const [, path, slash] = /^\/((?:[\w-]+\/)*[\w-]*[a-z0-9])(\/?)$/i.exec(prefix) ?? []
  if (path === undefined) return UNKNOWN
  return { directories: [path.replaceAll('/', '.')], fit: slash ? 'exact' : 'open-ended' }
}

/**
 * Converts an exact path. A directory path grants no files, since it only lets users browse there.
 */
export function matchOfPath(path: string): PathMatch {
  return /^(?:\/[\w-]*)*$/.test(path) ? { directories: [], fit: 'exact' } : UNKNOWN
}

/** Converts a regular expression that matches a whole path, such as `^/com/(acme|example)/.*`. */
export function matchOfRegex(regex: string): PathMatch {
  const matches = expandAlternatives(regex)?.map((alternative) => {
    const unanchored = alternative.replace(/^\^|\$$/g, '')
    const text = unanchored.replace(/\\([/-])/g, '$1')
    // A pattern that ends with `.*` or `.+` matches a prefix.
    const prefix = /^(.*?)\.[*+]$/.exec(text)?.[1]
    return prefix === undefined ? matchOfPath(text) : matchOfPrefix(prefix)
  })
  return matches === undefined ? UNKNOWN : anyOf(matches)
}

export function anyOf(matches: readonly PathMatch[]): PathMatch {
  const directories = [...new Set(matches.flatMap((match) => match.directories))]
  return { directories, fit: loosestOf(matches) }
}

export function bothOf(a: PathMatch, b: PathMatch): PathMatch {
  const inside = (inner: PathMatch, outer: PathMatch) =>
    inner.directories.filter((directory) =>
      outer.directories.some((parent) => isWithin(directory, parent)),
    )
  const isNothing = [a, b].some(
    ({ fit, directories }) => fit === 'exact' && directories.length === 0,
  )
  const directories = [...new Set([...inside(a, b), ...inside(b, a)])]
  return { directories, fit: isNothing ? 'exact' : loosestOf([a, b]) }
}

function isWithin(directory: string, outer: string): boolean {
  return outer === ROOT || `${directory}.`.startsWith(`${outer}.`)
}

function loosestOf(matches: readonly PathMatch[]): PathMatch['fit'] {
  const fits = matches.map(({ fit }) => fit)
  if (fits.includes('unknown')) return 'unknown'
  return fits.includes('open-ended') ? 'open-ended' : 'exact'
}

/**
 * Maximum alternatives to expand. Each regex group multiplies them, but no handwritten pattern has
 * this many.
 */
const ALTERNATIVES_MAX = 1_000

/** Matches lookarounds and flags, repeated groups, character classes, and most escapes. */
const UNSUPPORTED_SYNTAX = /\(\?(?!:)|\)(?:[*+{]|\?[?+])|\[|\\[^/.-]/

/**
 * Expands the groups of a regular expression into a list of alternatives. Returns undefined if it
 * uses anything beyond simple alternation, or has too many alternatives.
 */
function expandAlternatives(regex: string): readonly string[] | undefined {
  if (UNSUPPORTED_SYNTAX.test(regex)) return undefined
  const pending = [`(${regex})`]
  const expanded: string[] = []
  for (let text = pending.shift(); text !== undefined; text = pending.shift()) {
    const innermost = /\((?:\?:)?([^()]*)\)(\??)/.exec(text)
    if (innermost === null) expanded.push(text)
    else {
      const [whole, choices = '', isOptional] = innermost
      const before = text.slice(0, innermost.index)
      const after = text.slice(innermost.index + whole.length)
      const all = [...choices.split('|'), ...(isOptional ? [''] : [])]
      pending.push(...all.map((choice) => before + choice + after))
    }
    if (pending.length + expanded.length > ALTERNATIVES_MAX) return undefined
  }
  return expanded
}
