/** Manages the connections for all outbound HTTP requests of a node or the command line. */
import { lookup } from 'node:dns'
import http, { type AgentOptions, type ClientRequest, type RequestOptions } from 'node:http'
import https from 'node:https'
import type { LookupFunction } from 'node:net'
import type { SecureContext } from 'node:tls'
import { isUnknownAuthority } from './authority.ts'
import { type Client, type ProxyRules, selectProxy, type Variables } from './proxy-selection.ts'
import { createTunnelAgent } from './tunnel-agent.ts'

/** DNS timeout. glibc waits five seconds per name server, so this allows for two failed servers. */
export const LOOKUP_TIMEOUT_MS = 12_000

/** Timeout for connecting to the proxy, the CONNECT request, and the server's TLS handshake. */
const TUNNEL_TIMEOUT_MS = 15_000

export type TransportOptions = {
  readonly env?: Variables
  readonly httpProxy?: string | undefined
  readonly authority?: SecureContext | undefined
  readonly tunnelTimeoutMs?: number
  /** Connection pool settings. Without them, each request opens its own connection. */
  readonly pool?: Pick<AgentOptions, 'maxSockets' | 'timeout'>
  /**
   * A server on this machine. Its requests go to `address`, without a proxy. They never leave the
   * machine, so any certificate is accepted.
   */
  readonly ownServer?: { readonly origin: string; readonly address: string } | undefined
}

export type Agents = { readonly http: http.Agent; readonly https: https.Agent }

type ConnectionError = { readonly code?: string | undefined; readonly message: string }

function describeConnectionError({ code, message }: ConnectionError): string {
  if (isUnknownAuthority(code)) {
    return `its certificate is signed by an unknown CA (${code}); add that CA to NODE_EXTRA_CA_CERTS`
  }
  return message || code || 'the connection failed'
}

export class Transport {
  readonly rules: ProxyRules
  readonly #options: TransportOptions
  readonly #agentsByProxy = new Map<string | undefined, Agents>()
  #ownAgents: Agents | undefined

  constructor(client: Client, options: TransportOptions = {}) {
    this.rules = { client, env: options.env ?? process.env, httpProxy: options.httpProxy }
    this.#options = options
  }

  /** Returns the proxy to use for a URL, if any. Throws if the proxy setting is invalid. */
  proxyFor(target: URL): string | undefined {
    const choice = selectProxy(this.rules, target)
    if (choice.kind === 'invalid') throw new Error(choice.reason)
    return choice.kind === 'proxy' ? choice.url.href : undefined
  }

  agentsFor(target: URL): Agents {
    const { ownServer } = this.#options
    if (target.origin === ownServer?.origin) {
      this.#ownAgents ??= this.#createOwnAgents(ownServer.address)
      return this.#ownAgents
    }
    const proxy = this.proxyFor(target)
    const agents = this.#agentsByProxy.get(proxy) ?? this.#createAgents(proxy)
    this.#agentsByProxy.set(proxy, agents)
    return agents
  }

  /** Selects the agents for each request and redirect, as a `beforeRequest` hook of got. */
  readonly assignAgents = (options: { url: string | URL | undefined; agent: unknown }): void => {
    const target = new URL(options.url ?? '')
    const agents = this.agentsFor(target)
    options.agent = target.protocol === 'https:' ? { https: agents.https } : { http: agents.http }
  }

  request(url: string | URL, options: RequestOptions): ClientRequest {
    const target = new URL(url)
    const agents = this.agentsFor(target)
    return target.protocol === 'https:'
      ? https.request(target, { ...options, agent: agents.https })
      : http.request(target, { ...options, agent: agents.http })
  }

  /** Describes a failed connection, with the CA or proxy setting that may fix it. */
  explain(url: string | URL, error: ConnectionError): string {
    const reason = describeConnectionError(error)
    const hint = describeRoute(this.rules, url)
    return hint === undefined ? reason : `${reason}. ${hint}`
  }

  /** Closes all idle connections. A firewall that has dropped one has usually dropped them all. */
  closeIdle(): void {
    for (const agent of this.#allAgents()) {
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy()
    }
  }

  close(): void {
    for (const agent of this.#allAgents()) agent.destroy()
  }

  #allAgents(): http.Agent[] {
    const all = [...this.#agentsByProxy.values(), this.#ownAgents]
    return all.flatMap((agents) => (agents === undefined ? [] : [agents.http, agents.https]))
  }

  #createOwnAgents(address: string): Agents {
    const { pool } = this.#options
    const toAddress: LookupFunction = (_name, options, done) => lookup(address, options, done)
    const plain = { ...pool, keepAlive: pool !== undefined, lookup: toAddress }
    return agentsOf(plain, () => new https.Agent({ ...plain, rejectUnauthorized: false }))
  }

  #createAgents(proxy: string | undefined): Agents {
    const { pool, authority, tunnelTimeoutMs = TUNNEL_TIMEOUT_MS } = this.#options
    // NO_PROXY is not passed to Node, which interprets it differently from curl.
    const proxyEnv = proxy === undefined ? undefined : { HTTP_PROXY: proxy, HTTPS_PROXY: proxy }
    const plain = { ...pool, keepAlive: pool !== undefined, proxyEnv }
    const secure = { ...plain, secureContext: authority }
    return agentsOf(plain, () =>
      proxy === undefined ? new https.Agent(secure) : createTunnelAgent(secure, tunnelTimeoutMs),
    )
  }
}

/** Creates the HTTPS agent on its first use, because loading TLS delays a command. */
function agentsOf(plain: AgentOptions, createSecure: () => https.Agent): Agents {
  let secure: https.Agent | undefined
  return {
    http: new http.Agent(plain),
    get https() {
      secure ??= createSecure()
      return secure
    },
  }
}

/** Describes which proxy a request used, or why it ignored a proxy, without a final period. */
export function describeRoute(rules: ProxyRules, url: string | URL): string | undefined {
  const choice = selectProxy(rules, new URL(url))
  if (choice.kind === 'proxy') return `The request used the HTTP proxy ${choice.url.host}`
  return choice.kind === 'direct' ? choice.hint : undefined
}
