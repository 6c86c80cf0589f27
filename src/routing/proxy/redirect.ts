import { ACME_CHALLENGE_PREFIX } from '../tls/acme-challenges.ts'

/** A plain HTTP request. */
type PlainRequest = {
  /** Host and port as they appear in the client's URL. */
  readonly publicHost: string
  readonly publicPort: string
  readonly prefix: string
  readonly path: string
  readonly query: string
}

/**
 * Returns the HTTPS URL for a request, or undefined for ACME challenges, which must work without
 * TLS. `ports` are the router's own ports.
 */
export function httpsRedirectOf(
  { publicHost, publicPort, prefix, path, query }: PlainRequest,
  ports: { readonly http: number; readonly https: number },
): string | undefined {
  if (path.startsWith(ACME_CHALLENGE_PREFIX)) return undefined
  // If the client did not use the router's HTTP port, it came through port forwarding. Assume that
  // port 443 is forwarded too.
  const port = Number(publicPort) === ports.http ? ports.https : 443
  const portSuffix = port === 443 ? '' : `:${port}`
  return `https://${withoutPort(publicHost)}${portSuffix}${prefix}${path}${query}`
}

/**
 * Reports whether a browser requests a page at `/shop`, whose relative links work only from
 * `/shop/`. The program cannot redirect the browser, because it sees `/` in both cases.
 */
export function needsTrailingSlash(
  method: string,
  path: string,
  prefix: string,
  accept = '',
): boolean {
  if (path !== prefix) return false
  if (method !== 'GET' && method !== 'HEAD') return false
  return isBrowser(accept)
}

/** Reports whether an `Accept` header is that of a browser that loads a page. */
export function isBrowser(accept = ''): boolean {
  return /\btext\/html\b/i.test(accept) && !accept.startsWith(JAVA_ACCEPT)
}

/** Start of the default `Accept` header of Java's `HttpURLConnection`, which is not a browser. */
const JAVA_ACCEPT = 'text/html, image/gif, image/jpeg, *'

export function withoutPort(host: string): string {
  return host.replace(/:\d+$/, '')
}
