/**
 * The records of blueprints in the control state: small JSON texts with a format number. A node
 * ignores formats that it does not know.
 *
 *     platform/blueprint/<name>     the applied blueprint, with resolved artifacts
 *     platform/assignment/<name>    its instances and their nodes
 *     platform/directories/<name>   its data directories, attached or not
 *     platform/retained/<name>      the services that keep data of a blueprint deleted without --data
 *     platform/service/<name>       an infrastructure service: which version runs, and which is to run
 *     platform/secret/<name>        a value for the variables or files of instances
 *     platform/old-secret/<name>/<version>   an earlier value that a revision still uses
 *     platform/client-key/<service>/<blueprint>   the blueprint's secret there, once it was changed
 *     platform/placement/<name>     which processes of a service hold which of its rows
 *     platform/cleanup/<name>       the services that have yet to delete a deleted blueprint's data
 *     platform/route/<blueprint>/<slice>/<build>   the routes that its instances have registered
 *     platform/routes               written with every change of who has which route or slice name, so that two at a time are noticed
 */

import type { BlobReference, Digest, NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import { placementKeyOf } from '../../compat/index.ts'
import type { Placement, ServiceDescriptor } from '../../slice/service/index.ts'
import type { Blueprint, Instance, RegisteredRoute, SliceSpec } from '../blueprint/index.ts'

/**
 * A jar that is kept for as long as it may run, with its own reference, even if the artifact is
 * deleted.
 */
export type Jar = {
  /** `groupId:artifactId:version`; of a SNAPSHOT, the build. */
  readonly artifact: string
  readonly digest: Digest
  readonly reference: BlobReference
  readonly sizeBytes: number
}

/** The dependencies of a thin jar. Each is kept like the jar, under a reference of its own. */
export type KeptClassPath = {
  /** The blob that lists them; see `class-path-list.ts`. */
  readonly list: Pick<Jar, 'digest' | 'reference'>
  /** A hash of their names and bytes in their order, so equal for equal class paths. */
  readonly fingerprint: string
}

/** A slice as it runs. Instances of equal `build` are interchangeable. */
export type DeployedSlice = SliceSpec & {
  readonly jar: Jar
  readonly dependencies?: KeptClassPath | undefined
  /** A digest of everything that an instance can notice. */
  readonly build: string
  /** The values that the blueprint's file gives, if `restart` or `scale` has changed them. */
  readonly applied?: { readonly build: string; readonly instances: number } | undefined
  /** The version of each secret that it uses. Absent if it was applied before 0.6.0. */
  readonly secretVersions?: Readonly<Record<string, number>> | undefined
  /** The least version of Java for its classes; undefined when it needs none. */
  readonly javaLeast?: number | undefined
  /** Nothing is known to need its port, so it counts as a worker if it opens none. */
  readonly mayBeWorker?: true | undefined
}

/** One version of a blueprint that was applied. */
export type Deployment = Omit<Blueprint, 'slices'> & {
  /** Grows with each change, a rollback included. */
  readonly revision: number
  readonly slices: readonly DeployedSlice[]
  /** The rank of each slice name that another blueprint had first; see `calls/name-ranks.ts`. */
  readonly nameRanks?: readonly { readonly name: string; readonly rank: number }[] | undefined
  readonly appliedMs: number
  readonly by: string
}

/** A version that runs beside the desired one and gets a share of its requests. */
export type Canary = {
  readonly version: Deployment
  /** A whole number from 1 to 100. */
  readonly percent: number
  /** Whether all its instances were healthy at one time. */
  readonly hasStarted: boolean
}

/** What the running instances of a revision need. It is not enough to start an instance. */
export type RevisionOutline = Pick<Deployment, 'requires' | 'routes'> & {
  readonly slices: readonly Pick<DeployedSlice, 'name' | 'build' | 'isSingleton' | 'hasData'>[]
}

export type BlueprintRecord = {
  readonly desired: Deployment
  /** Only while the desired version is healthy. */
  readonly canary?: Canary | undefined
  /** The last healthy version, which is restored when the desired one does not become healthy. */
  readonly good?: Deployment | undefined
  /** Revisions that failed or were replaced during their rollout, newest first. */
  readonly outgoing?: readonly RevisionOutline[] | undefined
  readonly state: 'changing' | 'healthy' | 'failed'
  /** Why the latest change has failed. */
  readonly failure?: Failure | undefined
  /**
   * The revisions that did not become healthy, and canaries that were ended, of those that may
   * still be kept: nobody wants to go back to one.
   */
  readonly failed?: readonly number[] | undefined
  readonly scaled?: Scaled | undefined
}

/** The autoscaler's part of the desired state. It outlasts versions. */
export type Scaled = {
  readonly slices: readonly { readonly name: string; readonly instances: number }[]
  /** The latest ones, oldest first. */
  readonly decisions: readonly ScalingDecision[]
}

export type ScalingDecision = {
  /** In milliseconds since 1970. */
  readonly atMs: number
  readonly slice: string
  readonly from: number
  /** The same as `from` when no further instance had room, or a figure is not reported. */
  readonly to: number
  /** In words, with the figures. */
  readonly reason: string
}

/** All versions that may have instances. */
export function versionsIn({ desired, canary, good }: BlueprintRecord): readonly Deployment[] {
  return [desired, canary?.version, good].filter((version) => version !== undefined)
}

/** The slice that instances of `build` run; undefined when no version has it any more. */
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
  /** The last lines of its log. */
  readonly log: readonly string[]
}

export type Assignment = {
  /** The number of the next instance. */
  readonly next: number
  readonly instances: readonly Instance[]
}

/** The directory `instances/<id>/data` on a node. An instance with the same id and node uses it. */
export type DataDirectory = {
  readonly id: string
  readonly slice: string
  readonly node: NodeId
  /** A slice with n instances uses 0 to n - 1. A directory found on a disk gets it with its use. */
  readonly ordinal?: number | undefined
  /** Its node has yet to remove it. It is never attached again. */
  readonly isDeleted?: true | undefined
  /** What its node found at the last scan. Absent until the directory is created, which is once. */
  readonly onDisk?: 'present' | 'missing' | undefined
}

/** It outlasts instances, revisions and the blueprint. */
export type DirectoriesRecord = { readonly directories: readonly DataDirectory[] }

/** One version of an infrastructure service. */
export type ServiceVersion = {
  readonly version: string
  readonly jar: Jar
  /** From the jar, if that has one. */
  readonly descriptor?: ServiceDescriptor | undefined
}

/** An infrastructure service: the version that runs, and the one that is to run. */
export type ServiceRecord = {
  /**
   * The service runs inside each node and changes when that restarts. All others are processes, on
   * each node while a blueprint requires them.
   */
  readonly isInside: boolean
  /** What nodes run, and where they return to when the next version does not start. */
  readonly current: ServiceVersion
  readonly next?: ServiceChange | undefined
  /** Why the last change has stopped. */
  readonly failure?: ServiceFailure | undefined
  /** Versions that were replaced, or did not start: nobody goes back to one unasked. */
  readonly left?: readonly string[] | undefined
}

/** A version that replaces the current one, node by node. */
export type ServiceChange = ServiceVersion & {
  /** The nodes that run this version. */
  readonly nodes: readonly NodeId[]
  /** The one that starts it now, beside the current version. */
  readonly trying?: NodeId | undefined
}

export type ServiceFailure = {
  readonly version: string
  readonly node: NodeId
  readonly reason: string
}

/** The routes of the instances of one build. */
export type RoutesRecord = { readonly routes: readonly RegisteredRoute[] }

export type SecretRecord = {
  readonly value: string
  /** The exact bytes, if they are no text that a variable can hold; then it can only be a file. */
  readonly base64?: string | undefined
  /** Also the version of the value: unlike a key's revision, it survives a restore. */
  readonly changedMs: number
}

/**
 * What makes a blueprint's secret for a service differ from its first one. It outlasts the
 * blueprint, so that a retired secret never becomes valid again.
 */
export type ClientKeyRecord = {
  readonly salt: string
  /** The secret that is still accepted, and the builds whose instances may have it. */
  readonly previous?: { readonly salt: string; readonly builds: readonly string[] } | undefined
}

/** Written together with the deletion of its blueprint. */
export type CleanupRecord = { readonly services: readonly string[] }

/** A record of the control state as it was read. */
export type Read<T> = { readonly record: T; readonly revision: Revision }

/** All records of the platform at one moment, each kind by its names. */
export type Records = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly directories: ReadonlyMap<string, Read<DirectoriesRecord>>
  readonly retained: ReadonlyMap<string, Read<CleanupRecord>>
  readonly services: ReadonlyMap<string, Read<ServiceRecord>>
  readonly placements: ReadonlyMap<string, Read<Placement>>
  readonly cleanups: ReadonlyMap<string, Read<CleanupRecord>>
  readonly secrets: ReadonlyMap<string, Read<SecretRecord>>
  /** By `<name>/<version>`. */
  readonly oldSecrets: ReadonlyMap<string, Read<SecretRecord>>
  /** By `<service>/<blueprint>`. */
  readonly clientKeys: ReadonlyMap<string, Read<ClientKeyRecord>>
  /** By `<blueprint>/<slice>/<build>`. */
  readonly routes: ReadonlyMap<string, Read<RoutesRecord>>
  /** When somebody last got or gave up a route; undefined until then. */
  readonly routeOwners: Revision | undefined
  /** From which the tokens of instances are made, in hex. The first blueprint brings it. */
  readonly key: string | undefined
}

/** What all keys of the platform begin with. */
export const PLATFORM = 'platform/'
export const BLUEPRINTS = `${PLATFORM}blueprint/`
export const ASSIGNMENTS = `${PLATFORM}assignment/`
export const DIRECTORIES = `${PLATFORM}directories/`
export const RETAINED = `${PLATFORM}retained/`
export const SERVICES = `${PLATFORM}service/`
export const SECRETS = `${PLATFORM}secret/`
export const OLD_SECRETS = `${PLATFORM}old-secret/`
export const CLIENT_KEYS = `${PLATFORM}client-key/`
export const CLEANUPS = `${PLATFORM}cleanup/`
export const ROUTES = `${PLATFORM}route/`
export const ROUTE_OWNERS = `${PLATFORM}routes`
export const INSTANCE_KEY = `${PLATFORM}key`

export function placementKey(service: string): string {
  return placementKeyOf(service, `${PLATFORM}placement/${service}`)
}

/**
 * Raised when a newer Aether writes something that this one would misread; then this one leaves it
 * alone.
 */
const FORMAT = 1

export function encodeRecord(record: object): string {
  return JSON.stringify({ format: FORMAT, ...record })
}

/** The desired state is stored under the name `wish`, which released nodes read. */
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
 * What `encodeRecord` wrote: nobody else writes below these keys. Undefined for what a newer Aether
 * wrote in another form.
 */
export function decodeRecord<T extends object>(value: string): T | undefined {
  const { format, ...record } = JSON.parse(value) as { readonly format: number }
  return format === FORMAT ? (record as T) : undefined
}
