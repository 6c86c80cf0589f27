/** Recognizes requests for a slice's metrics, however its web framework may read their paths. */
import { pathAfter, resolveDots, withMergedSlashes } from './request-target.ts'
import type { Match } from './route-table.ts'

/** Reports whether a request with this path would reach the metrics of the route's slice. */
export function reachesMetrics({ route, prefix }: Match, path: string): boolean {
  if (route.metricsPaths === undefined) return false
  const readings = readingsOf(pathAfter(prefix, path))
  return route.metricsPaths.some((declared) => {
    const metrics = normalize(declared.replace(/[?#].*/, ''))
    // Everything is below the root, so only the root itself counts.
    if (metrics === '') return readings.includes('')
    return readings.some((it) => it.startsWith(metrics) && SUFFIX.test(it.slice(metrics.length)))
  })
}

/**
 * What frameworks ignore after a path: further segments of a mounted handler, a format such as
 * `.json`, and whatever ends or pads a decoded path.
 */
const SUFFIX = /^(?:$|[/.;?#\s\0])/

/** Returns the normalized paths that a program may take `path` for. */
function readingsOf(path: string): readonly string[] {
  // A URL parser takes the first segment of `//x/metrics` for a host.
  const paths = [path, path.replace(/^\/{2,}[^/]*/, '')]
  // Java servers drop each segment's parameters, as in `/actuator;a=b/prometheus`.
  const variants = new Set([...paths, ...paths.map((it) => it.replace(/;[^/]*/g, ''))])
  // Decoding can reveal dot segments, as in `/x%2F..%2Fmetrics`, which only some programs resolve.
  return [...variants].map(normalize).flatMap((it) => [it, resolveDots(it)])
}

/** Decodes a path, and removes differences in case and in slashes, including a trailing one. */
function normalize(path: string): string {
  const decoded = path.replace(/(?:%[\da-f]{2})+/gi, decodeEscapes).replaceAll('\\', '/')
  return withMergedSlashes(decoded).replace(/\/$/, '').toUpperCase()
}

/** Unlike `decodeURIComponent`, accepts invalid UTF-8, as some programs do. */
function decodeEscapes(escapes: string): string {
  return LENIENT_DECODER.decode(Uint8Array.fromHex(escapes.replaceAll('%', '')))
}

const LENIENT_DECODER = new TextDecoder('utf-8')
