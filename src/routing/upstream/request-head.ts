/** The client details that are forwarded to a program. */
type ClientView = {
  readonly isProxied: boolean
  readonly address: string
  readonly forwardedFor: string
  readonly scheme: string
  readonly host: string
  readonly publicHost: string
  readonly publicPort: string
  readonly requestId: string
}

export type RequestHead = {
  readonly method: string
  /** Path and query to send to the program. */
  readonly target: string
  /** The client's headers, as alternating names and values. */
  readonly rawHeaders: readonly string[]
  readonly client: ClientView
  /** Headers added by the router, as alternating names and values. */
  readonly added: readonly string[]
}

/**
 * Builds the request head for a program: the client's headers without hop-by-hop headers, plus the
 * router's forwarding headers. Incoming `Aether-*` and forwarding headers are dropped, since they
 * could be forged, but a trusted proxy may add other headers such as `X-Forwarded-User`. Names are
 * compared with `_` read as `-`, as many programs do.
 */
export function requestHead({ method, target, rawHeaders, client, added }: RequestHead): string {
  const hopByHop = findHopByHopHeaders(rawHeaders)
  let head = `${method} ${target} HTTP/1.1\r\nHost: ${client.host}\r\n`
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    const key = name.toLowerCase().replaceAll('_', '-')
    if (DROPPED_HEADERS.has(key) || key.startsWith('aether-') || hopByHop?.has(key)) continue
    // A proxy does not recognize `Content_Length` or `X_Forwarded_User`, but a program may.
    const hasUnderscore = name.includes('_')
    if (hasUnderscore && FRAMING_HEADERS.has(key)) continue
    const isTrusted = client.isProxied && !hasUnderscore
    if (!isTrusted && isProxyOnly(key)) continue
    head += `${name}: ${rawHeaders[at + 1]}\r\n`
  }
  head += `X-Forwarded-For: ${client.forwardedFor}\r\nX-Forwarded-Proto: ${client.scheme}\r\n`
  head += `X-Forwarded-Host: ${client.publicHost}\r\nX-Forwarded-Port: ${client.publicPort}\r\n`
  head += `X-Real-IP: ${client.address}\r\nX-Request-Id: ${client.requestId}\r\n`
  for (let at = 0; at < added.length; at += 2) head += `${added[at]}: ${added[at + 1]}\r\n`
  return `${head}\r\n`
}

/** Reports whether only a trusted proxy may set the header, such as `X-Forwarded-User`. */
function isProxyOnly(key: string): boolean {
  return key.startsWith('x-forwarded-') || key.startsWith('x-original-') || key === 'x-rewrite-url'
}

/** Returns the additional hop-by-hop headers that the `Connection` header lists. */
function findHopByHopHeaders(rawHeaders: readonly string[]): ReadonlySet<string> | undefined {
  let hopByHop: Set<string> | undefined
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (name.length !== 'connection'.length || name.toLowerCase() !== 'connection') continue
    const value = (rawHeaders[at + 1] as string).toLowerCase()
    if (value === 'keep-alive' || value === 'close') continue
    hopByHop ??= new Set()
    for (const listedName of value.split(',')) hopByHop.add(listedName.trim())
  }
  // A client must not be able to remove the framing headers, which would allow request smuggling.
  for (const framing of FRAMING_HEADERS) hopByHop?.delete(framing)
  return hopByHop
}

/** Returns the headers without those that describe the request body. */
export function withoutBody(rawHeaders: readonly string[]): readonly string[] {
  const kept: string[] = []
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (!BODY_HEADER.test(name)) kept.push(name, rawHeaders[at + 1] as string)
  }
  return kept
}

const BODY_HEADER = /^(?:content-.*|transfer-encoding)$/i

const FRAMING_HEADERS = new Set(['content-length', 'transfer-encoding'])

const DROPPED_HEADERS = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'upgrade',
  'expect',
  'host',
  'forwarded',
  'x-forwarded-for',
  'x-forwarded-proto',
  'x-forwarded-host',
  'x-forwarded-prefix',
  'x-forwarded-port',
  'x-real-ip',
  'x-request-id',
  // Frameworks also read these headers, sometimes in preference to the ones above, and proxies pass
  // them on from clients unchecked.
  'x-forwarded',
  'forwarded-for',
  'x-original-forwarded-for',
  'x-client-ip',
  'client-ip',
  'true-client-ip',
  'cf-connecting-ip',
  'fastly-client-ip',
  'x-cluster-client-ip',
  'proxy-client-ip',
  'wl-proxy-client-ip',
  'x-envoy-external-address',
  'x-forwarded-ssl',
  'x-forwarded-scheme',
  'x-forwarded-protocol',
  'front-end-https',
  'x-url-scheme',
  'x-scheme',
  'x-proxied-https',
  'x-forwarded-server',
  'x-forwarded-path',
  'x-forwarded-context',
  'x-script-name',
])
