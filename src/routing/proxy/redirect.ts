import { CHALLENGES } from '../tls/acme-challenges.ts'

/** A request without TLS. */
type PlainRequest = {
  /** As the client knows them. */
  readonly publicHost: string
  readonly publicPort: string
  readonly prefix: string
  readonly path: string
  readonly query: string
}

/** The same with TLS; undefined for what has to work without it. `ports` are the router's own. */
export function redirectOf(
  { publicHost, publicPort, prefix, path, query }: PlainRequest,
  ports: { readonly http: number; readonly https: number },
): string | undefined {
  if (path.startsWith(CHALLENGES)) return undefined
  // A client that knows another port comes through one that leads here, and the same is done for
  // TLS.
  const port = Number(publicPort) === ports.http ? ports.https : 443
  return `https://${withoutPort(publicHost)}${port === 443 ? '' : `:${port}`}${prefix}${path}${query}`
}

/**
 * Whether a browser asks for a page at `/shop`, whose relative links work only from `/shop/`. The
 * program cannot redirect it: it sees `/` both times.
 */
export function lacksSlash(method: string, path: string, prefix: string, accept = ''): boolean {
  if (path !== prefix || (method !== 'GET' && method !== 'HEAD')) return false
  return /\btext\/html\b/i.test(accept) && !accept.startsWith(JAVA_ACCEPT)
}

/** The default `Accept` of `HttpURLConnection`. */
const JAVA_ACCEPT = 'text/html, image/gif, image/jpeg, *'

/** Without the port. */
export function withoutPort(host: string): string {
  return host.replace(/:\d+$/, '')
}
