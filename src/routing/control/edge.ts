import type { Certificate, SettingValues } from 'aether/slice'
import { sha256Hex } from '../../base/hash.ts'

/** Router settings that the node's operator controls, as opposed to the routes. */
export type Edge = {
  /** Hash that changes whenever any other field changes. */
  readonly version: string
  /**
   * TLS certificates. The first is the default, for clients that send no host name or an unknown
   * one.
   */
  readonly certificates: readonly Certificate[]
  /** Whether plain HTTP requests are redirected to HTTPS if their host has a certificate. */
  readonly redirects: boolean
  /**
   * Port of the local ACME client. If undefined, ACME challenges are routed like other requests.
   */
  readonly acmePort?: number | undefined
  /** Addresses and networks of the front proxies whose forwarding headers are trusted. */
  readonly trustedProxies: readonly string[]
  readonly logsRequests: boolean
  /** Whether the TLS listener offers HTTP/2 to new connections. */
  readonly offersHttp2: boolean
}

/** Settings that apply until the node has sent its own. */
export const DEFAULT_EDGE: Edge = {
  version: '',
  certificates: [],
  redirects: false,
  trustedProxies: [],
  logsRequests: false,
  offersHttp2: false,
}

/** The reloadable settings, as declared in `service.toml`. */
type Settings = Pick<Edge, 'certificates' | 'acmePort' | 'trustedProxies'> & {
  readonly httpsRedirect: boolean
  readonly accessLog: boolean
  readonly http2: boolean
}

export function edgeOf(settings: SettingValues): Edge {
  const { certificates, acmePort, trustedProxies, httpsRedirect, accessLog, http2 } =
    settings as Settings
  return {
    version: sha256Hex(JSON.stringify(settings)),
    certificates,
    acmePort,
    trustedProxies,
    redirects: httpsRedirect,
    logsRequests: accessLog,
    offersHttp2: http2,
  }
}
