/** What the operator of a node has set for its router, beyond the routes. */
export type Edge = {
  /** Changes with any of the others. */
  readonly version: string
  /** Those for TLS; the first is for clients that name no host, or one without a certificate. */
  readonly certificates: readonly Certificate[]
  /** Whether requests without TLS are sent to the port with it, if their host has a certificate. */
  readonly redirects: boolean
  /** Where the program listens that asks for certificates; undefined: its requests have routes like others. */
  readonly acmePort?: number | undefined
  /** Addresses and networks of proxies in front of the router that may say who the client is. */
  readonly trustedProxies: readonly string[]
  readonly logsRequests: boolean
}

export type Certificate = {
  /** The hosts it is for, in lower case; `*.shop.example` stands for one more part before `.shop.example`. */
  readonly names: readonly string[]
  /** Of its key: clients choose between certificates of different kinds. */
  readonly kind: string
  readonly untilMs: number
  /** PEM: the certificate itself, then those that lead to its authority. */
  readonly chain: string
  /** PEM, without a passphrase. */
  readonly key: string
}

/** For a router whose node sends nothing of this. */
export const PLAIN: Edge = {
  version: '',
  certificates: [],
  redirects: false,
  trustedProxies: [],
  logsRequests: false,
}
