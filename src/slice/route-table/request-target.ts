/** A request target, normalized for matching and forwarding. */
export type RequestTarget = {
  readonly path: string
  readonly query: string
  /** The host of an absolute target, which overrides the `Host` header (RFC 9112 §3.2.2). */
  readonly host: string | undefined
}

/**
 * Splits the target and resolves dot segments (RFC 3986 §5.2.4), so that the router and the program
 * see the same path. Empty segments are kept. Returns undefined for an invalid target.
 */
export function parseTarget(target: string): RequestTarget | undefined {
  const absolute = target.startsWith('/') ? null : ABSOLUTE.exec(target)
  const host = absolute?.[1]
  const relative = absolute?.[2] ?? target
  const questionMark = relative.indexOf('?')
  const pathEnd = questionMark < 0 ? relative.length : questionMark
  const defaultPath = host === undefined ? '' : '/'
  const path = relative.slice(0, pathEnd) || defaultPath
  if (!path.startsWith('/') || path.includes('\\') || path.includes('#')) return undefined
  const query = relative.slice(pathEnd)
  if (!LEADING_DOT.test(path)) return { path, query, host }
  return DOTS_WITH_PARAMETER.test(path) ? undefined : { path: resolveDots(path), query, host }
}

/** Collapses repeated slashes for route matching, because many programs treat them as one. */
export function withMergedSlashes(path: string): string {
  return path.includes('//') ? path.replace(/\/{2,}/g, '/') : path
}

/** Returns the part of `path` after the route's prefix. `path` may contain repeated slashes. */
export function pathAfter(prefix: string, path: string): string {
  if (path.startsWith(prefix)) return path.slice(prefix.length) || '/'
  let end = 0
  for (const segment of prefix.split('/').slice(1)) {
    while (path[end] === '/') end++
    end += segment.length
  }
  return path.slice(end) || '/'
}

/** An absolute target. The groups are the host, and the path with its query. */
const ABSOLUTE = /^https?:\/\/([^/?#@]+)(.*)$/i

/** A dot segment with a parameter. Java servers strip `;` and the rest before they resolve dots. */
const DOTS_WITH_PARAMETER = /\/(?:\.|%2e){1,2};/i

/** A literal or percent-encoded dot at the start of a segment. */
const LEADING_DOT = /\/(?:\.|%2e)/i

export function resolveDots(path: string): string {
  const segments: string[] = []
  const parts = path.split('/').slice(1)
  for (const [index, part] of parts.entries()) {
    const isLast = index === parts.length - 1
    const decoded = part.replace(/%2e/gi, '.')
    if (decoded === '..') segments.pop()
    const isDotSegment = decoded === '.' || decoded === '..'
    if (!isDotSegment) segments.push(part)
    else if (isLast) segments.push('')
  }
  return `/${segments.join('/')}`
}
