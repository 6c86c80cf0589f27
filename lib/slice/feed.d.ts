/** What a node and the process of a service tell each other while it runs. All of it is JSON. */
import type { Principal } from './admin.js'
import type { Result, Unavailable } from './ports.js'
import type { PreSharedKey } from './pre-shared-key-types.js'

/** `context.feed`: the cluster as a service sees it, and what the service reports back. */
export type Feed = {
  /**
   * Calls `listener` with the current view and after each change, and resolves after the first
   * call. While the node restarts, the last view stays valid.
   */
  watch(listener: (view: ServiceView) => void): Promise<void>
  /** Sent at once, and again to a node that has restarted. */
  report(report: ServiceReport): void
  /**
   * Whose token this is, by the latest view of `watch`; undefined for an unknown one, and for one
   * that expires. It needs no request, so applications can connect while the node restarts.
   */
  identify(token: string): TokenOwner | undefined
  /**
   * Asks the node about a token of any kind, those of users and CI jobs too, and gives its rights.
   * Undefined for an unknown or expired one. Ask again after `validUntilMs`, since 1970.
   */
  verify(token: string): Promise<Result<Credential | undefined, Unavailable>>
  /**
   * How long ago the node was lost; 0 while it is connected. Tokens may have been revoked since.
   */
  readonly disconnectedMs: number
}

export type Credential = { readonly principal: Principal; readonly validUntilMs: number }

/** Administrators and release tokens are known only with `subscribe = ["tokens"]`. */
export type TokenOwner =
  | { readonly kind: 'application'; readonly blueprint: string }
  | { readonly kind: 'release'; readonly name: string; readonly blueprint: string }
  | { readonly kind: 'administrator'; readonly name: string }

/** A figure by which a blueprint can be scaled, such as the lag of its consumers. */
export type LoadFigure = {
  readonly blueprint: string
  /** In snake_case, with its unit: `lag_messages`; of one part, `lag_messages:orders`. */
  readonly name: string
  readonly value: number
}

/** What the process finds in the variable `AETHER_SERVICE`. It restarts when this changes. */
export type ServiceEnvironment = {
  /** The name of its node. */
  readonly node: string
  /** Whether the node serves only its own machine. */
  readonly isLocal: boolean
  /** The name or address under which other machines reach its public listeners. */
  readonly host: string
  /** The name of a load balancer in front of those, for the URLs that are shown. */
  readonly publicHost?: string | undefined
  readonly listeners: Readonly<Record<string, BoundListener>>
}

export type BoundListener = {
  /** Each is an argument for `server.listen`. */
  readonly bind: readonly (
    | { readonly host: string; readonly port: number }
    | { readonly fd: number }
  )[]
  /** Of a fixed listener. */
  readonly port?: number | undefined
  /** `host:port` of a fixed listener for the processes of other nodes, if there are any. */
  readonly address?: string | undefined
}

/** The cluster as a service sees it. The node sends all of it again after each change. */
export type ServiceView = {
  /** The name of this node. */
  readonly self: string
  /** There never is another node. */
  readonly isAlone: boolean
  readonly members: readonly ServiceMember[]
  /** Known to the processes of this service alone. */
  readonly peerSecret: string
  /** For `aether/slice/service`. Absent on a single node, and on nodes up to 0.4.0. */
  readonly links?: LinkSettings | undefined
  /** The settings with `reload`. Those of the type `certificates` are lists of `Certificate`. */
  readonly settings: SettingValues
  /** The blueprints that require the service, by name. */
  readonly blueprints: Readonly<Record<string, ServiceClient>>
  /** With `subscribe = ["tokens"]`: those that never expire. */
  readonly tokens?: readonly ServiceToken[] | undefined
  /** The others, apart so that a service which does not look at `expiresMs` accepts none. */
  readonly expiringTokens?: readonly ServiceToken[] | undefined
  /** With `placement = true`, in a cluster, once it has been committed. */
  readonly placement?: Placement | undefined
  /** With `subscribe = ["routes"]`. */
  readonly routes?: object | undefined
  /** With `subscribe = ["tls"]`: what the node uses between nodes and for its own clients. */
  readonly tls?: NodeTls | undefined
}

/** How the processes of a service encrypt what they send each other. */
export type LinkSettings = {
  /** Derived from the cluster's secret for this service; two while that changes, the new one first. */
  readonly keys: readonly PreSharedKey[]
  /** Where a version may run that has no keys. While there is none, nothing goes in the clear. */
  readonly olderNodes: readonly string[]
}

/** What the heartbeats to the process of another node have shown. */
export type LinkReport = {
  readonly node: string
  readonly address: string
  /** Why it is not reached, in up to 300 characters. */
  readonly failure?: string | undefined
}

/** PEM texts. */
export type NodeTls = {
  readonly cluster?: (KeyPair & { readonly authority: string }) | undefined
  readonly http?: KeyPair | undefined
}

export type KeyPair = { readonly certificate: string; readonly key: string }

export type ServiceMember = {
  readonly node: string
  readonly zone?: string | undefined
  readonly isUp: boolean
  /** What the process on that node has reported last. */
  readonly status?: ServiceStatus | undefined
}

/** A blueprint that requires the service. */
export type ServiceClient = {
  /** Of `{token}` in its variables, in hex. */
  readonly tokenSha256: string
  /** `{secret}` in its variables, for protocols that sign with a shared key. */
  readonly secret: string
  /** While the secret changes: the old one, which is to be accepted too. */
  readonly previousSecret?: string | undefined
  /** What the blueprint sets for this service. */
  readonly settings: SettingValues
}

/** A token of an administrator, or one that releases a blueprint. */
export type ServiceToken = {
  /** In hex; the token itself is stored nowhere. */
  readonly sha256: string
  readonly name: string
  /** The blueprint to which it is bound; undefined for an administrator's. */
  readonly blueprint?: string | undefined
  /** Since 1970. Refuse the token from then on. */
  readonly expiresMs?: number | undefined
}

/** What a process tells the processes of other nodes, and the placement. */
export type ServiceStatus = {
  /** `host:port` at which they reach it. */
  readonly address?: string | undefined
  /** Random for each start. Only a process with one is placed. */
  readonly boot?: string | undefined
  /** The latest epoch for which all that it owns is complete on the other nodes of its rows. */
  readonly settled?: number | undefined
  /** The nodes whose processes it reaches. */
  readonly reached?: readonly string[] | undefined
  /** Abilities that older versions of the service lack; see `Placement.features`. */
  readonly features?: readonly string[] | undefined
  /**
   * Why it does not serve although it runs, in up to 300 characters. `aether cluster status` and
   * `infra list` show it. Unlike a failed health check, it restarts nothing.
   */
  readonly problem?: string | undefined
  /** The node adds them from `ServiceReport.links`. */
  readonly links?: readonly LinkReport[] | undefined
}

/** What a process tells its node. A part that is left out stays as it was. */
export type ServiceReport = {
  readonly status?: ServiceStatus | undefined
  /** `PeerLinks` reports them. Nodes up to 0.4.0 ignore them. */
  readonly links?: readonly LinkReport[] | undefined
  /** From a service that subscribes to the routes and serves them. */
  readonly routing?: RoutingStatus | undefined
  /** At most 100, for the node's `/metrics` and the console. Nodes up to 0.3.0 ignore them. */
  readonly jobs?: readonly JobStatus[] | undefined
}

/** A background job. Times are milliseconds since 1970, and those of the end of a run. */
export type JobStatus = {
  readonly name: string
  readonly lastRunMs?: number | undefined
  readonly lastSuccessMs?: number | undefined
  /** Since the process has started. */
  readonly failures: number
  readonly consecutiveFailures: number
  /** The reason of the last failure, also if runs have succeeded since. At most 300 characters. */
  readonly lastError?: string | undefined
}

export type RoutingStatus = {
  /** Where clients and the processes of other nodes reach it. */
  readonly url: string
  /** Of the routes that it uses. */
  readonly version: string
  /** The instances that have requests under way; one that leaves waits for them. */
  readonly busy: readonly string[]
}

/** A certificate with its key, as the node has read them from their files. */
export type Certificate = {
  /** The hosts that it is for, in lower case; `*.shop.example` stands for one more label. */
  readonly names: readonly string[]
  /** Of its key: clients choose between certificates of different kinds. */
  readonly kind: string
  readonly untilMs: number
  /** PEM: the certificate itself, then those that lead to its authority. */
  readonly chain: string
  /** PEM, without a passphrase. */
  readonly key: string
}

/** Checked values by name in camelCase: bytes and milliseconds as numbers, defaults filled in. */
export type SettingValues = Readonly<Record<string, unknown>>

/**
 * Which processes of a service own what, as committed. `holdersOf` finds the holders of a key in
 * it.
 */
export type Placement = {
  /** Grows with every change. An epoch and a row name one owner for good. */
  readonly epoch: number
  readonly members: readonly PlacedProcess[]
  /** Each row has a letter for each holder, the owner first: its index in `members`, in base 36. */
  readonly rows: readonly string[]
  /** The rows after the rebalance that is under way. They take over when all have settled. */
  readonly target?: readonly string[] | undefined
  /** The features that all members have reported. */
  readonly features?: readonly string[] | undefined
}

/** Another `boot` is another process, without what the one before had in memory. */
export type PlacedProcess = {
  readonly node: string
  readonly boot: string
  /** Its node is being drained: it stays a member, and hands over its rows. */
  readonly isDraining?: true | undefined
}
