/**
 * The interface between the node and the artifact repository that runs inside it, apart from the
 * ports to the stores.
 */

import type { IncomingMessage } from 'node:http'
import type { PublicProxies } from '../base/build-setup.ts'
import type { Digest } from '../base/ids.ts'
import type { OutcomeUnknown } from '../base/port.ts'
import type { Result } from '../base/result.ts'
import type { AdminRefusal } from './admin-method.ts'
import type { RunningBuild } from './hosting.ts'
import type { Principal } from './principal.ts'

type MethodResult<T> = Promise<Result<T, { readonly kind: string; readonly detail: string }>>

type Bytes = AsyncIterable<Uint8Array>

type OpenResult = MethodResult<{ readonly bytes: Bytes; readonly sha256: Digest }>

export type ClassPathQuery = {
  /** Coordinates of a jar in a hosted repository. */
  readonly artifact: string
  /** The POM inside the jar. It is used if the deployed POM is missing or declares nothing. */
  readonly embeddedPom: Uint8Array | undefined
  /** The file in the jar that lists its dependencies. Without it, they are read from the POM. */
  readonly list?: { readonly name: string; readonly bytes: Uint8Array } | undefined
  /** The Java version, and Node's names of the platform and CPU, for activating Maven profiles. */
  readonly java: number
  readonly platform: string
  readonly arch: string
  /** Dependencies are resolved only from repositories that this principal may read. */
  readonly caller: Principal
}

export type ResolvedClassPath = {
  /** The jars in Maven's order. `open` fetches a jar from an upstream if it is not cached. */
  readonly jars: readonly { readonly artifact: string; open(): OpenResult }[]
  readonly warnings: readonly string[]
}

/** The jars of a blueprint that is being applied. */
export type AdvisoryQuery = {
  readonly builds: readonly Pick<RunningBuild, 'jar' | 'classPath'>[]
  readonly caller: Principal
}

/** The repository's methods that the node calls. `artifact` holds coordinates such as `g:a:v`. */
export type RepositoryMethods = {
  /** Opens an artifact. Without a repository, it searches all hosted repositories. */
  resolve(input: { repository: string | undefined; artifact: string }): OpenResult
  /** Resolves the runtime dependencies of a thin jar. */
  classPath(input: ClassPathQuery): MethodResult<ResolvedClassPath>
  /** Resolves a query that has a `list`. */
  listedClassPath(input: ClassPathQuery): MethodResult<ResolvedClassPath>
  /** Returns advisory warnings for the user who applies the jars. */
  advisoryWarnings(input: AdvisoryQuery): MethodResult<readonly string[]>
  deploy(input: {
    repository: string
    artifact: string
    content: Bytes
    publisher: string
  }): MethodResult<unknown>
  /**
   * Lists the classifiers of the jars that hosted repositories have for the version of `artifact`.
   */
  classifiers(input: { artifact: string }): MethodResult<readonly string[]>
  artifacts(input: { repository: string; groupId: string }): MethodResult<readonly string[]>
  versions(input: {
    repository: string
    groupId: string
    artifactId: string
  }): MethodResult<readonly string[]>
  /** Handles a call from an application, with JSON input and output. */
  answer(input: { method: string; input: unknown; caller: Principal }): MethodResult<unknown>
  /** Returns this node's report for `upstreamReports`. */
  remotes(): MethodResult<unknown>
  /**
   * Indexes this node's latest deploys for a search, and returns its report for `indexerReports`.
   */
  indexer(input: object): MethodResult<IndexerReport>
  /** Returns this node's report for `recentFilesReports`. */
  recentFiles(input: RecentFilesQuery): MethodResult<RecentFilesReport>
  /** Receives the locations sent by `announceLocations`. */
  learnLocations(input: ArtifactLocations): MethodResult<unknown>
  /** Returns the public proxies, without a permission check. */
  publicProxies(input: object): MethodResult<PublicProxies>
}

/** The repositories that have releases of an artifact. */
export type ArtifactLocations = {
  readonly artifactDirectory: string
  readonly repositories: readonly string[]
}

/** The files of a release that its publisher wants to take back. */
export type RecentFilesQuery = {
  readonly files: readonly { readonly name: string; readonly timeMs: number }[]
  /** Makes the node check the records again before it hands out one of the files. */
  readonly areHeld: boolean
}

/** What one node's repository knows of these files since it started, `uptimeMs` ago. */
export type RecentFilesReport = {
  readonly isHandedOut: boolean
  readonly hasForgotten: boolean
  readonly uptimeMs: number
  readonly epoch: number | undefined
  /** The files that this node has accepted, each with the `membershipEpoch` at that time. */
  readonly uploads: readonly {
    readonly name: string
    readonly ageMs: number
    readonly epoch: number | undefined
  }[]
}

/** The indexer status of one node. `serverId` identifies one run of its repository. */
export type IndexerReport = { readonly serverId: string; readonly isIndexing: boolean }

/**
 * The responses of all nodes to `remotes`. `told` has the nodes that responded, and `silent` has
 * the nodes that are down or too slow.
 */
export type UpstreamReports = {
  readonly told: readonly { readonly node: string; readonly remotes: unknown }[]
  readonly silent: readonly string[]
}

/** A permission that names a repository, such as the `grant of read to anonymous`. */
export type RepositoryRight = { readonly description: string; readonly revokeCommand: string }

/** The part of the context that the repository's admin methods use. */
export type RepositoryHost = {
  readonly cluster: {
    /** Reports whether all nodes support a feature of `cluster/feature.ts`, after a brief wait. */
    supports(feature: string): Promise<boolean>
    upstreamReports(): Promise<UpstreamReports>
    /** Returns the responses of all nodes to `indexer`, including this node. */
    indexerReports(): Promise<{
      readonly reports: readonly IndexerReport[]
      readonly hasSilentNodes: boolean
    }>
    /** Returns the responses of all nodes to `recentFiles`. Needs the feature `take-back`. */
    recentFilesReports(query: RecentFilesQuery): Promise<{
      readonly reports: readonly RecentFilesReport[]
      readonly hasSilentNodes: boolean
    }>
    /** Returns a number that changes when a node joins or leaves. */
    readonly membershipEpoch?: () => number
    /** Sends the locations to all reachable nodes, and waits for them. */
    readonly announceLocations: (locations: ArtifactLocations) => Promise<void>
    /**
     * Resolves once no node answers from a state before the committed writes to these partition
     * keys, or to any, or before a control write that this node has seen.
     */
    readonly withdraw: (
      space: string,
      partitionKeys?: Iterable<string>,
    ) => Promise<Result<void, OutcomeUnknown>>
  }
  /** Returns the server's root URL as the request's sender sees it, without a trailing slash. */
  readonly rootUrlOf: (request: IncomingMessage) => string
  /** Returns the permissions that name a repository. */
  readonly rightsOn: (repository: string) => MethodResult<readonly RepositoryRight[]>
  /**
   * Manages the read-only tokens that record downloads for a site. It cannot affect other tokens.
   */
  readonly recordings: {
    /** Creates a token, and resolves with its secret text. */
    createToken(name: string, site: string): Promise<Result<string, AdminRefusal>>
    /** Revokes a token, and resolves with its site. */
    revokeToken(name: string): Promise<Result<string, AdminRefusal>>
  }
  /** The `[mirror]` section of aether.toml: the bundle signing key file and trusted public keys. */
  readonly bundleKeys: {
    readonly signingKey?: string | undefined
    readonly trustedKeys: readonly string[]
  }
}
