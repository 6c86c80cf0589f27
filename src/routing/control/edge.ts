import type { Certificate, SettingValues } from 'aether/slice'
import { sha256Hex } from '../../base/hash.ts'

/** What the operator of a node has set for its router, beyond the routes. */
export type Edge = {
  /** Changes with any of the others. */
  readonly version: string
  /**
   * The TLS certificates; the first is for clients that name no host, or one without a certificate.
   */
  readonly certificates: readonly Certificate[]
  /** Whether requests without TLS are sent to the port with it, if their host has a certificate. */
  readonly redirects: boolean
  /**
   * Where the program listens that asks for certificates; undefined: its requests have routes like
   * others.
   */
  readonly acmePort?: number | undefined
  /** Addresses and networks of proxies in front of the router that may say who the client is. */
  readonly trustedProxies: readonly string[]
  readonly logsRequests: boolean
}

/** Before the node has sent any settings. */
export const PLAIN: Edge = {
  version: '',
  certificates: [],
  redirects: false,
  trustedProxies: [],
  logsRequests: false,
}

/** The settings with `reload`, as `service.toml` declares them. */
type Settings = Pick<Edge, 'certificates' | 'acmePort' | 'trustedProxies'> & {
  readonly httpsRedirect: boolean
  readonly accessLog: boolean
}

export function edgeOf(settings: SettingValues): Edge {
  const { certificates, acmePort, trustedProxies, httpsRedirect, accessLog } = settings as Settings
  return {
    version: sha256Hex(JSON.stringify(settings)),
    certificates,
    acmePort,
    trustedProxies,
    redirects: httpsRedirect,
    logsRequests: accessLog,
  }
}
