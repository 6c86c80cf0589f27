/** What a program learns of the client. */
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
  /** Path and query, as the program is to see them. */
  readonly target: string
  /** As the client sent them, names and values in turn. */
  readonly rawHeaders: readonly string[]
  readonly client: ClientView
  /** Headers of the router's own: names and values in turn. */
  readonly added: readonly string[]
}

/**
 * The request's head for a program: the client's headers without those for a single connection,
 * plus those that proxies add. The client's own versions of the latter are replaced, since they
 * could be forged, and so is what only the platform may say (`Aether-`). Many programs take `_` in
 * a name for `-`.
 */
export function requestHead({ method, target, rawHeaders, client, added }: RequestHead): string {
  const named = namedByConnection(rawHeaders)
  let head = `${method} ${target} HTTP/1.1\r\nHost: ${client.host}\r\n`
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    const key = name.toLowerCase().replaceAll('_', '-')
    if (DROPPED.has(key) || key.startsWith('aether-') || named?.has(key)) continue
    const hasUnderscore = name.includes('_')
    if (hasUnderscore && FRAMING.has(key)) continue
    if ((hasUnderscore || !client.isProxied) && isOfProxy(key)) continue
    head += `${name}: ${rawHeaders[at + 1]}\r\n`
  }
  head += `X-Forwarded-For: ${client.forwardedFor}\r\nX-Forwarded-Proto: ${client.scheme}\r\n`
  head += `X-Forwarded-Host: ${client.publicHost}\r\nX-Forwarded-Port: ${client.publicPort}\r\n`
  head += `X-Real-IP: ${client.address}\r\nX-Request-Id: ${client.requestId}\r\n`
  for (let at = 0; at < added.length; at += 2) head += `${added[at]}: ${added[at + 1]}\r\n`
  return `${head}\r\n`
}

/** What only a trusted proxy may say, such as the `X-Forwarded-User` of a sign-on proxy. */
function isOfProxy(key: string): boolean {
  return key.startsWith('x-forwarded-') || key.startsWith('x-original-') || key === 'x-rewrite-url'
}

/** `Connection` may name further headers that are for this connection alone. */
function namedByConnection(rawHeaders: readonly string[]): ReadonlySet<string> | undefined {
  let named: Set<string> | undefined
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (name.length !== 10 || name.toLowerCase() !== 'connection') continue
    const value = (rawHeaders[at + 1] as string).toLowerCase()
    if (value === 'keep-alive' || value === 'close') continue
    named ??= new Set()
    for (const each of value.split(',')) named.add(each.trim())
  }
  // A client must not be able to remove the length, which would shift the beginning of the next
  // request.
  for (const framing of FRAMING) named?.delete(framing)
  return named
}

/** Without what describes the client's body. */
export function withoutBody(rawHeaders: readonly string[]): readonly string[] {
  return rawHeaders.filter((_, at) => !ABOUT_BODY.test(rawHeaders[at - (at % 2)] as string))
}

const ABOUT_BODY = /^(?:content-.*|transfer-encoding)$/i

const FRAMING = new Set(['content-length', 'transfer-encoding'])

const DROPPED = new Set([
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
  // Frameworks also read these, some before the above, and proxies pass on what clients put there.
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
