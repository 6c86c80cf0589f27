/** The data that a node and a running service process exchange. All of it is JSON. */
import type { Principal } from './admin.js'
import type { Result, Unavailable } from './ports.js'
import type { PreSharedKey } from './pre-shared-key-types.js'

/**
 * The type of `context.feed`, which delivers the service's view of the cluster, and sends its
 * reports to the node.
 */
export type Feed = {
  /**
   * Calls `listener` with the current view and after each change. Resolves after the first call.
   * The last view stays valid while the node restarts.
   */
  watch(listener: (view: ServiceView) => void): Promise<void>
  /** Sends a report immediately, and resends it after a node restart. */
  report(report: ServiceReport): void
  /**
   * Returns the owner of a token, using the latest view from `watch`. Returns undefined for an
   * unknown token, and for any token with an expiry time. It sends no request, so applications can
   * connect while the node restarts.
   */
  identify(token: string): TokenOwner | undefined
  /**
   * Verifies any kind of token with the node, including those of users and CI jobs, and returns its
   * principal. Returns undefined for an unknown or expired token. Verify it again after
   * `validUntilMs`, a Unix time in milliseconds.
   */
  verify(token: string): Promise<Result<Credential | undefined, Unavailable>>
  /**
   * Time since the connection to the node was lost, or 0 while connected. Tokens may have been
   * revoked during that time.
   */
  readonly disconnectedMs: number
}

export type Credential = { readonly principal: Principal; readonly validUntilMs: number }

/** The owner of a token. Administrator and release tokens require `subscribe = ["tokens"]`. */
export type TokenOwner =
  | { readonly kind: 'application'; readonly blueprint: string }
  | { readonly kind: 'release'; readonly name: string; readonly blueprint: string }
  | { readonly kind: 'administrator'; readonly name: string }

/** A metric for autoscaling a blueprint, such as the lag of its consumers. */
export type LoadFigure = {
  readonly blueprint: string
  /**
   * A snake_case name that ends in its unit, such as `lag_messages`. It may have a suffix after a
   * colon, such as `lag_messages:orders`.
   */
  readonly name: string
  readonly value: number
}

/** The content of the variable `AETHER_SERVICE`. The process is restarted when it changes. */
export type ServiceEnvironment = {
  /** The name of the node that runs the process. */
  readonly node: string
  /** True if the node serves only its own machine. */
  readonly isLocal: boolean
  /** The name or address at which other machines reach the public listeners. */
  readonly host: string
  /** The host name of a load balancer in front of the public listeners, for displayed URLs. */
  readonly publicHost?: string | undefined
  /** The private address for other nodes, if a router's `host` does not include it. */
  readonly peerHost?: string | undefined
  readonly listeners: Readonly<Record<string, BoundListener>>
}

export type BoundListener = {
  /** The addresses to bind. Pass each to `server.listen`. */
  readonly bind: readonly (
    | { readonly host: string; readonly port: number }
    | { readonly fd: number }
  )[]
  /** The port of a fixed listener. */
  readonly port?: number | undefined
  /** The `host:port` at which processes on other nodes reach a fixed listener, in a cluster. */
  readonly address?: string | undefined
}

/** A service's view of the cluster. The listener receives the whole view after each change. */
export type ServiceView = {
  /** The name of this node. */
  readonly self: string
  /** True on a single node, which never has peers. */
  readonly isAlone: boolean
  readonly members: readonly ServiceMember[]
  /** A secret that only the processes of this service know. */
  readonly peerSecret: string
  /** Encryption settings for `aether/slice/service`. Absent on a single node. */
  readonly links?: LinkSettings | undefined
  /** The settings declared with `reload`. A `certificates` setting is a list of `Certificate`. */
  readonly settings: SettingValues
  /** The blueprints that require the service, by name. */
  readonly blueprints: Readonly<Record<string, ServiceClient>>
  /** The tokens that never expire. Requires `subscribe = ["tokens"]`. */
  readonly tokens?: readonly ServiceToken[] | undefined
  /**
   * The tokens that expire. They are listed separately, so that a service that does not check
   * `expiresMs` never accepts them.
   */
  readonly expiringTokens?: readonly ServiceToken[] | undefined
  /** The committed placement. Requires `placement = true` and a cluster. */
  readonly placement?: Placement | undefined
  /** The route table. Requires `subscribe = ["routes"]`. */
  readonly routes?: object | undefined
  /** The responses to open ACME challenges, by token. It comes with `routes` if ACME is on. */
  readonly challenges?: Readonly<Record<string, string>> | undefined
  /** The node's certificates for other nodes and for clients. Requires `subscribe = ["tls"]`. */
  readonly tls?: NodeTls | undefined
}

/** The encryption settings for connections between the processes of a service. */
export type LinkSettings = {
  /**
   * This service's keys, derived from the cluster secret. During a rotation there are two keys,
   * with the new key first.
   */
  readonly keys: readonly PreSharedKey[]
  /** Nodes that may run a version without keys. If there are none, all traffic is encrypted. */
  readonly olderNodes: readonly string[]
}

/** The state of the link to a process on another node, as measured by heartbeats. */
export type LinkReport = {
  readonly node: string
  readonly address: string
  /** The reason why the process is unreachable, in up to 300 characters. */
  readonly failure?: string | undefined
  /** The node through which connections go while the link fails. */
  readonly through?: string | undefined
}

/** The node's certificates and keys, in PEM format. */
export type NodeTls = {
  readonly cluster?: (KeyPair & { readonly authority: string }) | undefined
  readonly http?: KeyPair | undefined
  /** Whether the node has `auto_https`, whose certificate services do not get. */
  readonly hasAutoHttps?: boolean | undefined
}

export type KeyPair = { readonly certificate: string; readonly key: string }

export type ServiceMember = {
  readonly node: string
  readonly zone?: string | undefined
  readonly isUp: boolean
  /** The latest status that the process on that node has reported. */
  readonly status?: ServiceStatus | undefined
}

/** A blueprint that requires the service. */
export type ServiceClient = {
  /** The hex SHA-256 of the `{token}` in the blueprint's variables. */
  readonly tokenSha256: string
  /** The `{secret}` in the blueprint's variables, for protocols that sign with a shared key. */
  readonly secret: string
  /** The previous secret during a rotation. Accept it too. */
  readonly previousSecret?: string | undefined
  /** The blueprint's settings for this service. */
  readonly settings: SettingValues
}

/** An administrator token, or a release token of a blueprint. */
export type ServiceToken = {
  /** The hex SHA-256 of the token. The token itself is never stored. */
  readonly sha256: string
  readonly name: string
  /** The blueprint of a release token. Undefined for an administrator token. */
  readonly blueprint?: string | undefined
  /** Expiry as a Unix time in milliseconds. Reject the token from then on. */
  readonly expiresMs?: number | undefined
}

/** The status that a process publishes to its peers and to the placement. */
export type ServiceStatus = {
  /** The `host:port` at which peers reach the process. */
  readonly address?: string | undefined
  /** A random id for each start. Only a process that reports it takes part in the placement. */
  readonly boot?: string | undefined
  /**
   * The latest placement epoch for which the process has copied all data that it owns to the other
   * holders of its rows.
   */
  readonly settled?: number | undefined
  /** The nodes whose processes this process can reach. */
  readonly reached?: readonly string[] | undefined
  /** Capabilities that older versions of the service do not have. See `Placement.features`. */
  readonly features?: readonly string[] | undefined
  /**
   * The reason why the running process is not serving, in up to 300 characters. It is shown by
   * `aether cluster status` and `infra list`. Unlike a failed health check, it causes no restart.
   */
  readonly problem?: string | undefined
  /** The link states, which the node copies from `ServiceReport.links`. */
  readonly links?: readonly LinkReport[] | undefined
}

/** A report from a process to its node. An omitted field keeps its previous value. */
export type ServiceReport = {
  readonly status?: ServiceStatus | undefined
  /** The link states, reported by `PeerLinks`. */
  readonly links?: readonly LinkReport[] | undefined
  /** The routing status of a service that subscribes to the routes and serves them. */
  readonly routing?: RoutingStatus | undefined
  /** Up to 100 job statuses for `/metrics` and the console. */
  readonly jobs?: readonly JobStatus[] | undefined
}

/** The status of a background job. Times are Unix times in milliseconds at the end of a run. */
export type JobStatus = {
  readonly name: string
  readonly lastRunMs?: number | undefined
  readonly lastSuccessMs?: number | undefined
  /** The number of failures since the process started. */
  readonly failures: number
  readonly consecutiveFailures: number
  /** The error of the last failed run, even if later runs succeeded. At most 300 characters. */
  readonly lastError?: string | undefined
}

export type RoutingStatus = {
  /** The URL at which clients and the processes on other nodes reach the router. */
  readonly url: string
  /** The URL for clients, if it differs from `url`. */
  readonly publicUrl?: string | undefined
  /** The port of the TLS listener, if the router has one. */
  readonly httpsPort?: number | undefined
  /** The version of the route table in use. */
  readonly version: string
  /** The instances with requests in flight. An instance is not stopped until they complete. */
  readonly busy: readonly string[]
  /** The tokens of the view's `challenges`, once the router answers them. */
  readonly challenges?: readonly string[] | undefined
}

/** A certificate and its key, which the node has read from files or ordered. */
export type Certificate = {
  /** The lowercase host names. The `*` in `*.shop.example` matches one label. */
  readonly names: readonly string[]
  /** The key type, such as `ec` or `rsa`. A host can have a certificate of each type. */
  readonly kind: string
  readonly untilMs: number
  /** The PEM certificate, followed by its intermediate certificates. */
  readonly chain: string
  /** The PEM private key, without a passphrase. */
  readonly key: string
}

/** Validated settings by camelCase name, with defaults. Sizes are bytes, and durations are ms. */
export type SettingValues = Readonly<Record<string, unknown>>

/**
 * The committed assignment of keys to the processes of a service. Use `holdersOf` to look up a key.
 */
export type Placement = {
  /** Increases with every change. A row has exactly one owner in each epoch. */
  readonly epoch: number
  readonly members: readonly PlacedProcess[]
  /** Each row has one character per holder, owner first: the index in `members`, in base 36. */
  readonly rows: readonly string[]
  /**
   * The rows after the rebalance in progress. They replace `rows` once all members have settled.
   */
  readonly target?: readonly string[] | undefined
  /** The features that all members have reported. */
  readonly features?: readonly string[] | undefined
}

/** A process in a placement. A different `boot` is a new process, without the old one's memory. */
export type PlacedProcess = {
  readonly node: string
  readonly boot: string
  /** Set while the node is being drained. The process stays a member, and hands over its rows. */
  readonly isDraining?: true | undefined
}
