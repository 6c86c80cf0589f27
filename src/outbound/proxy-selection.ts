/** Selects the HTTP proxy, if any, for an outbound request. */
import { isExemptFromProxy } from './no-proxy.ts'

/** Variable that enables the proxy variables for clients that connect directly by default. */
const OPT_IN = 'AETHER_USE_ENV_PROXY'

/**
 * Hosts to which the proxy variables never apply, because a proxy would connect to its own machine
 * instead of ours.
 */
const LOOPBACK = 'localhost, 127.0.0.0/8, 0.0.0.0, ::1, ::, ::ffff:127.0.0.0/104'

export type Variables = Readonly<Record<string, string | undefined>>

/** Kind of HTTP client. `upstream` includes advisory downloads and a migration's source server. */
export type Client = 'upstream' | 'webhook' | 'acme' | 'openid' | 'command-line' | 's3'

export type ProxyRules = {
  readonly client: Client
  readonly env: Variables
  /** A proxy that is configured for this destination. It overrides all variables. */
  readonly httpProxy?: string | undefined
}

export type ProxyChoice =
  | { readonly kind: 'proxy'; readonly url: URL }
  /** `hint` explains why a proxy variable that is set has no effect. */
  | { readonly kind: 'direct'; readonly hint?: string }
  | { readonly kind: 'invalid'; readonly reason: string }

export function selectProxy({ client, env, httpProxy }: ProxyRules, target: URL): ProxyChoice {
  if (httpProxy !== undefined) return parseProxy('http_proxy', httpProxy)
  const name = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = readVariable(env, name)
  if (value === '') return { kind: 'direct' }
  const noProxy = `${LOOPBACK},${readVariable(env, 'NO_PROXY')}`
  if (isExemptFromProxy(noProxy, target)) return { kind: 'direct' }
  if (usesVariables(client, env)) return parseProxy(name, value)
  return { kind: 'direct', hint: `To connect through ${name}, set ${OPT_IN}=1` }
}

/** Lists the hosts of the proxies that any request under these rules might use. */
export function listProxyHosts({ env, httpProxy }: ProxyRules): string[] {
  return ['HTTP_PROXY', 'HTTPS_PROXY'].flatMap((name) => {
    const choice = parseProxy(name, httpProxy ?? readVariable(env, name))
    return choice.kind === 'proxy' ? [choice.url.hostname] : []
  })
}

/**
 * Reports whether a client honors the proxy variables. Each client keeps its default from earlier
 * releases, so that an upgrade does not reroute traffic.
 */
function usesVariables(client: Client, env: Variables): boolean {
  if (client === 'upstream' || client === 'webhook' || client === 'acme') return true
  if (/^(1|true)$/i.test(env[OPT_IN]?.trim() ?? '')) return true
  const hasNodeSwitch =
    env['NODE_USE_ENV_PROXY'] === '1' || /(^|\s)--use-env-proxy\b/.test(env['NODE_OPTIONS'] ?? '')
  return hasNodeSwitch && client !== 's3'
}

/**
 * Parses a proxy URL. Accepts `proxy:3128`, as curl does. Errors omit the value, which may contain
 * a password.
 */
function parseProxy(source: string, value: string): ProxyChoice {
  if (value === '') return { kind: 'direct' }
  const url = URL.parse(value.includes('://') ? value : `http://${value}`)
  if (url === null)
    return { kind: 'invalid', reason: `${source} must be a URL such as http://proxy:3128` }
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    return { kind: 'direct', hint: `${source} is ignored: only HTTP proxies are supported` }
  }
  try {
    decodeURIComponent(`${url.username}:${url.password}`)
  } catch {
    return { kind: 'invalid', reason: `a % in the credentials of ${source} must be written as %25` }
  }
  return { kind: 'proxy', url }
}

function readVariable(env: Variables, name: string): string {
  return (env[name.toLowerCase()] || env[name] || '').trim()
}
