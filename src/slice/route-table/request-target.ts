/** The path and the query of a request's target, ready to be matched and passed on. */
export type RequestTarget = {
  readonly path: string
  readonly query: string
  /** Takes the place of the header `Host` (RFC 9112 §3.2.2). */
  readonly host: string | undefined
}

/**
 * Splits the target and resolves dot segments (RFC 3986 §5.2.4), so that the router and the program
 * read the same path. Empty segments stay. Undefined for an invalid target.
 */
export function parseTarget(target: string): RequestTarget | undefined {
  const [, host, rest] = target.startsWith('/') ? [] : (ABSOLUTE.exec(target) ?? [])
  const relative = rest ?? target
  const found = relative.indexOf('?')
  const at = found < 0 ? relative.length : found
  const path = relative.slice(0, at) || (host === undefined ? '' : '/')
  if (!path.startsWith('/') || path.includes('\\') || path.includes('#')) return undefined
  const query = relative.slice(at)
  if (!UNCLEAR.test(path)) return { path, query, host }
  return DOTS_WITH_PARAMETER.test(path) ? undefined : { path: resolveDots(path), query, host }
}

/** The path by which a route is chosen: many programs read slashes in a row as one. */
export function withMergedSlashes(path: string): string {
  return path.includes('//') ? path.replace(/\/{2,}/g, '/') : path
}

/** What follows the prefix of its route in `path`, where slashes may be repeated. */
export function pathAfter(prefix: string, path: string): string {
  if (path.startsWith(prefix)) return path.slice(prefix.length) || '/'
  let end = 0
  for (const segment of prefix.split('/').slice(1)) {
    while (path[end] === '/') end++
    end += segment.length
  }
  return path.slice(end) || '/'
}

const ABSOLUTE = /^https?:\/\/([^/?#@]+)(.*)$/i

/** Java's servers leave out what follows `;` before they resolve dots. */
const DOTS_WITH_PARAMETER = /\/(?:\.|%2e){1,2};/i

/** A dot at the beginning of a segment, as it is or encoded. */
const UNCLEAR = /\/(?:\.|%2e)/i

function resolveDots(path: string): string {
  const segments: string[] = []
  const parts = path.split('/').slice(1)
  for (const [at, part] of parts.entries()) {
    const isLast = at === parts.length - 1
    const plain = part.replace(/%2e/gi, '.')
    if (plain === '..') segments.pop()
    if (plain === '.' || plain === '..') {
      if (isLast) segments.push('')
    } else segments.push(part)
  }
  return `/${segments.join('/')}`
}
