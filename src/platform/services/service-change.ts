/**
 * State transitions for upgrading an infrastructure service.
 *
 * Nodes switch to the next version one at a time, and it becomes the current version when all nodes
 * that are up run it. If it fails to start on a node, that node returns to the current version, and
 * the upgrade pauses until it is requested again. Each step is one write to the record, so an
 * interrupted upgrade resumes where it stopped.
 */

import type { Digest, NodeId } from '../../base/ids.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { InstanceHealth } from '../blueprint/index.ts'
import { hasStayedHealthy } from '../scheduler/rollout.ts'
import type { Jar, ServiceRecord, ServiceVersion } from '../state/records.ts'

/**
 * Returns the record after `version` has been requested. This also retries a failed upgrade, and
 * requesting the current version cancels an upgrade.
 */
export function withNext(record: ServiceRecord, version: ServiceVersion): ServiceRecord {
  const { failure: _, next, ...rest } = record
  const { isPinned } = version
  if (record.current.jar.digest === version.jar.digest) {
    return { ...rest, current: { ...record.current, isPinned } }
  }
  const isSame = next?.jar.digest === version.jar.digest
  return { ...rest, next: isSame ? { ...next, isPinned } : { ...version, nodes: [] } }
}

/** Returns the versions that a node runs. There are two while the next version is starting. */
export function versionsOn(node: NodeId, { current, next }: ServiceRecord): ServiceVersion[] {
  if (next?.nodes.includes(node)) return [next]
  return next?.trying === node ? [current, next] : [current]
}

/** Returns the record after the next version has started on `node`. */
export function withNodeUpgraded(record: ServiceRecord, node: NodeId): ServiceRecord {
  const { next, failure: _, ...rest } = record
  if (next === undefined || next.nodes.includes(node)) return record
  return { ...rest, next: { ...next, nodes: [...next.nodes, node], trying: undefined } }
}

/** Returns the record after the next version has failed to start on `node`. */
export function withNodeRolledBack(
  record: ServiceRecord,
  node: NodeId,
  reason: string,
): ServiceRecord {
  const { next, ...rest } = record
  if (next === undefined) return record
  const nodes = next.nodes.filter((id) => id !== node)
  const failure = { version: next.version, node, reason }
  const stopped = { ...rest, failure, left: abandonedWith(record, next.version) }
  if (nodes.length === 0) return stopped
  return { ...stopped, next: { ...next, nodes, trying: undefined } }
}

/**
 * Replaces the current version with another build of the same version, without a rolling upgrade.
 * Returns `record` unchanged if `build` is another version, or was abandoned before.
 */
export function withRebuild(record: ServiceRecord, build: ServiceVersion): ServiceRecord {
  const [version, digest] = build.version.split('+')
  const isSameVersion = digest !== undefined && record.current.version.startsWith(`${version}+`)
  if (!isSameVersion || record.left?.includes(build.version)) return record
  const { isPinned } = record.current
  return completeUpgrade({ ...record, next: { ...build, isPinned, nodes: [] } })
}

/**
 * Fills in the missing descriptor for the jar with this digest. Returns `record` if none is
 * missing.
 */
export function withDescriptor(
  record: ServiceRecord,
  digest: Digest,
  descriptor: ServiceDescriptor,
): ServiceRecord {
  const { current, next } = record
  const needsDescriptor = (it: ServiceVersion) =>
    it.jar.digest === digest && it.descriptor === undefined
  if (needsDescriptor(current)) return { ...record, current: { ...current, descriptor } }
  if (next === undefined || !needsDescriptor(next)) return record
  return { ...record, next: { ...next, descriptor } }
}

export type UpgradeContext = {
  readonly members: readonly { readonly id: NodeId; readonly isUp: boolean }[]
  /** Whether a blueprint requires the service. */
  readonly isRequired: boolean
  /** Returns the health of the service's process on a node, or undefined if it is unknown. */
  readonly healthOf: (node: NodeId, digest: Digest) => InstanceHealth | undefined
}

/** Returns the record after the next upgrade step, or undefined if no step is possible now. */
export function nextUpgradeStep(
  record: ServiceRecord,
  { members, isRequired, healthOf }: UpgradeContext,
): ServiceRecord | undefined {
  const { next, failure, isInside } = record
  // If no node is up, no node would test the next version before it becomes current.
  if (next === undefined || !members.some(({ isUp }) => isUp)) return undefined
  const notUpgraded = members.filter(({ id }) => !next.nodes.includes(id))
  // The in-process service is upgraded by node restarts, and always waits for all nodes. Other
  // services wait only where they run: on nodes that are up, while a blueprint requires them. A
  // node that is down starts whichever version is current when it returns.
  const pending = isInside ? notUpgraded : notUpgraded.filter(({ isUp }) => isUp && isRequired)
  if (pending.length === 0) return completeUpgrade(record)
  if (isInside || failure !== undefined) return undefined
  const trying = pending.find(({ id }) => id === next.trying)?.id
  if (trying === undefined) return { ...record, next: { ...next, trying: pending[0]?.id } }
  const health = healthOf(trying, next.jar.digest)
  if (health === undefined) return undefined
  if (hasStayedHealthy(health, MIN_HEALTHY_MS)) return withNodeUpgraded(record, trying)
  if (health.state === 'healthy') return undefined
  const hasFailed = ['failed', 'unhealthy'].includes(health.state) || health.restarts >= CRASHES_MAX
  if (!hasFailed) return undefined
  return withNodeRolledBack(record, trying, health.reason ?? 'it has crashed')
}

/** Returns the record after all nodes have started the next version. */
export function completeUpgrade(record: ServiceRecord): ServiceRecord {
  const { isInside, current, next = current } = record
  const { version, jar, descriptor, isPinned } = next
  const left = abandonedWith(record, current.version).filter((it) => it !== version)
  return { isInside, current: { version, jar, descriptor, isPinned }, left }
}

/** Returns the record's abandoned versions, with `version` as the most recent. */
function abandonedWith({ left = [] }: ServiceRecord, version: string): readonly string[] {
  return [...left.filter((it) => it !== version), version].slice(-ABANDONED_MAX)
}

/**
 * Time that a new version must stay healthy. Shorter than for applications, since nodes are
 * upgraded one at a time.
 */
const MIN_HEALTHY_MS = 3_000

/** Restarts that fail an upgrade. A single crash may be transient. */
const CRASHES_MAX = 2

/**
 * Number of abandoned versions to remember, so that they are not chosen again automatically. The
 * `infra` repository is unlikely to hold more of them that are newer than the current version.
 */
const ABANDONED_MAX = 20

/** Returns the jars of all versions that nodes may run. */
export function jarsIn({ current, next }: ServiceRecord): readonly Jar[] {
  return next === undefined ? [current.jar] : [current.jar, next.jar]
}
