/**
 * The platform's records in the control state. Each is a small JSON document with a format number.
 * A node ignores formats that it does not know. The keys under `platform/` are:
 *
 *     blueprint/<name>                   the applied blueprint, with resolved artifacts
 *     approval/<name>/<revision>         an approved revision that a `release` token has changed
 *     assignment/<name>                  a blueprint's instances and their nodes
 *     directories/<name>                 a blueprint's data directories, attached or not
 *     retained/<name>                    a deleted blueprint that left data or permissions
 *     generation/<name>                  how often a deleted blueprint's name has been reused
 *     task/<id>                          a task that is unfinished or recent, with its result
 *     service/<name>                     a service's current and next version
 *     secret/<name>                      a secret for the variables or files of instances
 *     old-secret/<name>/<version>        an earlier secret value that a revision still uses
 *     client-key/<service>/<blueprint>   a blueprint's key for a service, after a rotation
 *     placement/<name>                   which processes of a service hold which rows
 *     cleanup/<name>                     services that have yet to delete a blueprint's data
 *     route/<blueprint>/<slice>/<build>  the routes that a build's instances have registered
 *     routes                             rewritten whenever a route or slice name changes owner,
 *                                        so that concurrent changes conflict
 *
 * More keys hold plain values without a format number:
 *
 *     hold                               the backup that was restored, until the server takes over
 *     key                                the key from which instance tokens are derived
 *     min-version/<name>                 the oldest version of a service that may run
 */

import type { BlobReference, Digest, NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import type { Placement, ServiceDescriptor } from '../../slice/service/index.ts'
import type {
  Blueprint,
  Instance,
  RegisteredRoute,
  RoutePattern,
  SliceSpec,
} from '../blueprint/index.ts'
import type { TaskRecord } from './task-record.ts'

/**
 * A jar that may still run. It has its own blob reference, so it survives the artifact's deletion.
 */
export type Jar = {
  /** `groupId:artifactId:version`. For a SNAPSHOT, the version identifies the exact build. */
  readonly artifact: string
  readonly digest: Digest
  readonly reference: BlobReference
  readonly sizeBytes: number
}

/** The dependencies of a thin jar. Each has its own blob reference, like the jar itself. */
export type KeptClassPath = {
  /** The blob that lists the dependencies. See `class-path-list.ts`. */
  readonly list: Pick<Jar, 'digest' | 'reference'>
  /** Hash of the dependencies' names and contents, in class path order. */
  readonly fingerprint: string
}

/** A slice with its resolved jar. Instances with the same `build` are interchangeable. */
export type DeployedSlice = SliceSpec & {
  readonly jar: Jar
  readonly dependencies?: KeptClassPath | undefined
  /** Digest of everything that affects an instance. */
  readonly build: string
  /** The original values from the blueprint file, if `restart` or `scale` has changed them. */
  readonly applied?: { readonly build: string; readonly instances: number } | undefined
  /** Version of each secret that the slice uses. Absent if it was applied before 0.6.0. */
  readonly secretVersions?: Readonly<Record<string, number>> | undefined
  /** Minimum Java version for the slice's classes. Undefined if it does not need Java. */
  readonly javaLeast?: number | undefined
  /**
   * The Java version that was chosen because the blueprint sets none. Absent if the slice was applied
   * before 0.7.0, until the version that it runs on has been recorded.
   */
  readonly javaVersion?: number | undefined
  /**
   * Set if nothing is known to need the slice's port. The slice then becomes a worker if it opens
   * no port.
   */
  readonly mayBeWorker?: true | undefined
}

/** Returns the Java version that a slice must run on, if it has one. */
export function javaOf({ java, javaVersion }: DeployedSlice): number | undefined {
  return java ?? javaVersion
}

/** One applied version of a blueprint. */
export type Deployment = Omit<Blueprint, 'slices'> & {
  /** Revision number. It increases with every change, including a rollback. */
  readonly revision: number
  /**
   * The number under which the history has this version. Restarts and automatic rollbacks keep it,
   * since they add nothing to the history. Absent if it was applied by 0.7.0 or older.
   */
  readonly historyRevision?: number | undefined
  readonly slices: readonly DeployedSlice[]
  /** Rank of each slice name that another blueprint used first. See `calls/name-ranks.ts`. */
  readonly nameRanks?: readonly { readonly name: string; readonly rank: number }[] | undefined
  /** The task that must succeed before this revision's instances start. */
  readonly taskId?: string | undefined
  /** SHA-256 of the blueprint's text. Absent if it was applied by 0.8.0 or older. */
  readonly textDigest?: string | undefined
  /**
   * Set if only a `release` token has applied this revision, or one has applied a later revision.
   * Never set by 0.8.0 or older.
   */
  readonly isByReleaseToken?: true | undefined
  /**
   * Digest of the `[before_rollout]` that an administrator last applied. All versions of a record
   * carry it, since older nodes drop unknown fields of the record itself.
   */
  readonly approvedTask?: string | undefined
  /**
   * The approval under which a `release` token has applied this revision. Absent if the revision is
   * its own approval, as is every revision from before all nodes supported `approvals`.
   */
  readonly approvedRevision?: number | undefined
  readonly appliedMs: number
  readonly by: string
}

/** A revision that an administrator has applied, promoted or rolled back to. */
export type Approval = {
  /** Its number in the history. */
  readonly revision: number
  readonly blueprint: Blueprint
  /** The routes that its code has registered although they take another blueprint's requests. */
  readonly takeovers: readonly RoutePattern[]
}

/** A version that runs alongside the desired version, and gets a share of its requests. */
export type Canary = {
  readonly version: Deployment
  /** Share of the requests, an integer from 1 to 100. */
  readonly percent: number
  /** Whether all canary instances have been healthy at the same time. */
  readonly hasStarted: boolean
  /** The canary's slices whose stable slice was scaled to 0. */
  readonly paused?: readonly string[] | undefined
}

/** The parts of a revision that its running instances need. Not enough to start an instance. */
export type RevisionOutline = Pick<Deployment, 'requires' | 'routes'> & {
  readonly slices: readonly Pick<DeployedSlice, 'name' | 'build' | 'isSingleton' | 'hasData'>[]
}

export type BlueprintRecord = {
  readonly desired: Deployment
  /** The canary, which can exist only while the desired version is healthy. */
  readonly canary?: Canary | undefined
  /** The last healthy version. It is restored if the desired version does not become healthy. */
  readonly good?: Deployment | undefined
  /** Revisions that failed or were replaced during their rollout, newest first. */
  readonly outgoing?: readonly RevisionOutline[] | undefined
  readonly state: 'changing' | 'healthy' | 'failed'
  /** Start of the latest rollout. Use `rolloutStartOf`, since it may have ended. */
  readonly rolloutStartedMs?: number | undefined
  /** Reason why the latest change failed. */
  readonly failure?: Failure | undefined
  /** Keeps `undoneRevisionOf` once `scale` has cleared the failure. */
  readonly undoneRevision?: number | undefined
  /**
   * Recent revisions that never became healthy, or were aborted as canaries. They are not suitable
   * rollback targets.
   */
  readonly failed?: readonly number[] | undefined
  readonly scaled?: Scaled | undefined
}

/** The autoscaler's part of the desired state. It is kept across versions. */
export type Scaled = {
  readonly slices: readonly { readonly name: string; readonly instances: number }[]
  /** The most recent decisions, oldest first. */
  readonly decisions: readonly ScalingDecision[]
}

export type ScalingDecision = {
  /** Time of the decision, in milliseconds since 1970. */
  readonly atMs: number
  readonly slice: string
  readonly from: number
  /** New instance count. Equal to `from` if there was no room, or a load figure is missing. */
  readonly to: number
  /** Absent in the decisions of 0.6.0 and older. */
  readonly kind?: 'up' | 'down' | 'lack-of-memory' | 'unreported' | 'reported' | undefined
  /** Human-readable reason, including the load figures. */
  readonly reason: string
}

/** Returns all versions that may have instances. */
export function versionsIn({ desired, canary, good }: BlueprintRecord): readonly Deployment[] {
  return [desired, canary?.version, good].filter((version) => version !== undefined)
}

/** Returns the slice with this build, or undefined if no version in the record has it. */
export function sliceOf(
  record: BlueprintRecord | undefined,
  build: string,
): DeployedSlice | undefined {
  const versions = record === undefined ? [] : versionsIn(record)
  return versions.flatMap(({ slices }) => slices).find((slice) => slice.build === build)
}

export type Failure = {
  readonly revision: number
  readonly slice: string
  readonly instance?: string | undefined
  readonly reason: string
  /** The last lines of the instance's log. */
  readonly log: readonly string[]
}

export type Assignment = {
  /** Number for the next instance id. */
  readonly next: number
  readonly instances: readonly Instance[]
}

/**
 * The directory `instances/<id>/data` on a node, used by the instance with the same id and node.
 */
export type DataDirectory = {
  readonly id: string
  readonly slice: string
  readonly node: NodeId
  /**
   * Position from 0 to n - 1 in a slice with n instances. A directory that was discovered on disk
   * has no ordinal until it is used.
   */
  readonly ordinal?: number | undefined
  /** Set while the node has yet to remove the directory. It is never attached again. */
  readonly isDeleted?: true | undefined
  /**
   * Result of the node's last scan. Absent until the directory is created. A directory is created
   * only once.
   */
  readonly onDisk?: 'present' | 'missing' | undefined
  /** The latest copy for backups. `digest` is the piece that lists its files. */
  readonly copy?: { readonly digest: Digest; readonly startMs: number } | undefined
  /** Set from a restore until the directory exists. Only then is it created from its copy. */
  readonly isRestored?: true | undefined
}

/** A blueprint's data directories. The record outlives instances, revisions and the blueprint. */
export type DirectoriesRecord = { readonly directories: readonly DataDirectory[] }

/** One version of an infrastructure service. */
export type ServiceVersion = {
  readonly version: string
  readonly jar: Jar
  /** The descriptor from the jar, if the jar has one. */
  readonly descriptor?: ServiceDescriptor | undefined
  /** Whether an administrator has named or deployed the version. Absent up to 0.7.0. */
  readonly isPinned?: boolean | undefined
}

/** An infrastructure service, with its current version and any upgrade in progress. */
export type ServiceRecord = {
  /**
   * Whether the service runs inside each node's process, and is upgraded by a node restart. Other
   * services run as separate processes on each node, while a blueprint requires them.
   */
  readonly isInside: boolean
  /** The version that nodes run, and fall back to if the next version does not start. */
  readonly current: ServiceVersion
  readonly next?: ServiceChange | undefined
  /** Reason why the last upgrade stopped. */
  readonly failure?: ServiceFailure | undefined
  /** Versions that were replaced, failed to start, or were out of range. Used only on request. */
  readonly left?: readonly string[] | undefined
}

/** A version that is replacing the current version, node by node. */
export type ServiceChange = ServiceVersion & {
  /** The nodes that run this version. */
  readonly nodes: readonly NodeId[]
  /** The node that is starting this version, alongside the current version. */
  readonly trying?: NodeId | undefined
}

export type ServiceFailure = {
  readonly version: string
  readonly node: NodeId
  readonly reason: string
}

/** The routes registered by the instances of one build. */
export type RoutesRecord = {
  readonly routes: readonly RegisteredRoute[]
  /**
   * Keys of routes that the build may register although they take another blueprint's requests,
   * because it or its predecessor has had them.
   */
  readonly held?: readonly string[] | undefined
  /** The held routes that the build has had itself. Only these can become part of an approval. */
  readonly withdrawn?: readonly RoutePattern[] | undefined
  /** The approval under which the routes were registered, once all nodes support `approvals`. */
  readonly approvedRevision?: number | undefined
}

export type SecretRecord = {
  readonly value: string
  /**
   * The exact bytes, if they are not valid in an environment variable. Such a secret can only be
   * used as a file.
   */
  readonly base64?: string | undefined
  /**
   * Time of the last change, which is also the version. Unlike a key's revision, it survives a
   * restore.
   */
  readonly changedMs: number
}

/**
 * The salt for a blueprint's rotated service secret. The record outlives the blueprint, so that a
 * retired secret never becomes valid again.
 */
export type ClientKeyRecord = {
  readonly salt: string
  /** The previous salt, which is still accepted, and the builds whose instances may be using it. */
  readonly previous?: { readonly salt: string; readonly builds: readonly string[] } | undefined
}

/** The services that hold a deleted blueprint's data. Written together with the deletion. */
export type CleanupRecord = {
  readonly services: readonly string[]
  /** Set below `RETAINED` if the data was deleted, and only permissions were left. */
  readonly isDataDeleted?: true
}

/** The latest blueprint of a name. It outlives the blueprint. See `generations.ts`. */
export type GenerationRecord = { readonly number: number; readonly startedMs: number }

/** A record read from the control state, with its key's revision. */
export type Read<T> = { readonly record: T; readonly revision: Revision }

/** A snapshot of all platform records. Maps are keyed by name unless noted otherwise. */
export type Records = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  /** Keyed by `<name>/<revision>`. */
  readonly approvals: ReadonlyMap<string, Read<Approval>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly directories: ReadonlyMap<string, Read<DirectoriesRecord>>
  readonly retained: ReadonlyMap<string, Read<CleanupRecord>>
  readonly generations: ReadonlyMap<string, Read<GenerationRecord>>
  /** Keyed by task id. */
  readonly tasks: ReadonlyMap<string, Read<TaskRecord>>
  readonly services: ReadonlyMap<string, Read<ServiceRecord>>
  readonly placements: ReadonlyMap<string, Read<Placement>>
  readonly cleanups: ReadonlyMap<string, Read<CleanupRecord>>
  readonly secrets: ReadonlyMap<string, Read<SecretRecord>>
  /** Keyed by `<name>/<version>`. */
  readonly oldSecrets: ReadonlyMap<string, Read<SecretRecord>>
  /** Keyed by `<service>/<blueprint>`. */
  readonly clientKeys: ReadonlyMap<string, Read<ClientKeyRecord>>
  /** Keyed by `<blueprint>/<slice>/<build>`. */
  readonly routes: ReadonlyMap<string, Read<RoutesRecord>>
  /** Revision of the last change of route ownership. Undefined if there has been none. */
  readonly routeOwners: Revision | undefined
  /** Hex key from which instance tokens are derived. It is created with the first blueprint. */
  readonly key: string | undefined
  /** Whether the server was restored and may be a test copy, so that no application may start. */
  readonly isHeld?: boolean
}

/** Prefix of all platform keys. */
export const PLATFORM = 'platform/'
export const BLUEPRINTS = `${PLATFORM}blueprint/`
export const APPROVALS = `${PLATFORM}approval/`
export const ASSIGNMENTS = `${PLATFORM}assignment/`
export const DIRECTORIES = `${PLATFORM}directories/`
export const RETAINED = `${PLATFORM}retained/`
export const GENERATIONS = `${PLATFORM}generation/`
export const TASKS = `${PLATFORM}task/`
export const SERVICES = `${PLATFORM}service/`
export const SECRETS = `${PLATFORM}secret/`
export const OLD_SECRETS = `${PLATFORM}old-secret/`
export const CLIENT_KEYS = `${PLATFORM}client-key/`
export const CLEANUPS = `${PLATFORM}cleanup/`
export const ROUTES = `${PLATFORM}route/`
export const ROUTE_OWNERS = `${PLATFORM}routes`
export const INSTANCE_KEY = `${PLATFORM}key`
export const HOLD = `${PLATFORM}hold`

/** The key of the caches' placement is older than that of other services. */
export function placementKey(service: string): string {
  return service === 'caching' ? `${PLATFORM}caches` : `${PLATFORM}placement/${service}`
}

/**
 * Record format version. Increase it for a change that older releases would misread; they then
 * ignore the record.
 */
const FORMAT = 1

export function encodeRecord(record: object): string {
  return JSON.stringify({ format: FORMAT, ...record })
}

/** Encodes a blueprint record. `desired` is stored as `wish`, the name that released nodes read. */
export function encodeBlueprintRecord({ desired, ...rest }: BlueprintRecord): string {
  return encodeRecord({ wish: desired, ...rest })
}

export function decodeBlueprintRecord(value: string): BlueprintRecord | undefined {
  const stored = decodeRecord<Omit<BlueprintRecord, 'desired'> & { wish: Deployment }>(value)
  if (stored === undefined) return undefined
  const { wish: desired, ...rest } = stored
  return { desired, ...rest }
}

/**
 * Decodes the output of `encodeRecord`, without validation, since only the platform writes these
 * keys. Returns undefined for a newer format.
 */
export function decodeRecord<T extends object>(value: string): T | undefined {
  const { format, ...record } = JSON.parse(value) as { readonly format: number }
  return format === FORMAT ? (record as T) : undefined
}
