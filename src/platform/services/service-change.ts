/**
 * How an infrastructure service changes its version: the next one is taken by one node after the
 * other, and becomes the current one when all have it. A node where it does not start returns to
 * the current one, and the change stops there until somebody asks again. Pure: every step is one
 * write to the record, so that a change goes on wherever it was interrupted.
 */

import type { Digest, NodeId } from '../../base/ids.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { InstanceHealth } from '../blueprint/index.ts'
import { hasStayedHealthy } from '../scheduler/rollout.ts'
import type { Jar, ServiceRecord, ServiceVersion } from '../state/records.ts'

/**
 * The record after somebody has asked for `version`: again after a failure, or to return to the
 * current one.
 */
export function withNext(record: ServiceRecord, version: ServiceVersion): ServiceRecord {
  const { failure: _, next, ...rest } = record
  if (record.current.jar.digest === version.jar.digest) return rest
  const isSame = next?.jar.digest === version.jar.digest
  return { ...rest, next: isSame ? next : { ...version, nodes: [] } }
}

/** The versions that a node runs: two while it takes the next one. */
export function versionsOn(node: NodeId, { current, next }: ServiceRecord): ServiceVersion[] {
  if (next?.nodes.includes(node)) return [next]
  return next?.trying === node ? [current, next] : [current]
}

/** The record after the next version has started on `node`. */
export function taken(record: ServiceRecord, node: NodeId): ServiceRecord {
  const { next, failure: _, ...rest } = record
  if (next === undefined || next.nodes.includes(node)) return record
  return { ...rest, next: { ...next, nodes: [...next.nodes, node], trying: undefined } }
}

/** The record after the next version did not start on `node`. */
export function takenBack(record: ServiceRecord, node: NodeId, reason: string): ServiceRecord {
  const { next, ...rest } = record
  if (next === undefined) return record
  const nodes = next.nodes.filter((id) => id !== node)
  const failure = { version: next.version, node, reason }
  const stopped = { ...rest, failure, left: leftWith(record, next.version) }
  if (nodes.length === 0) return stopped
  return { ...stopped, next: { ...next, nodes, trying: undefined } }
}

/**
 * The record after another build of the same version has taken its place, which is no upgrade; the
 * record itself where that is another version.
 */
export function rebuilt(record: ServiceRecord, build: ServiceVersion): ServiceRecord {
  const [version, digest] = build.version.split('+')
  const isBuild = digest !== undefined && record.current.version.startsWith(`${version}+`)
  if (!isBuild || record.left?.includes(build.version)) return record
  return completed({ ...record, next: { ...build, nodes: [] } })
}

/** The record with the descriptor of a jar that lacked it; the record itself if none did. */
export function withDescriptor(
  record: ServiceRecord,
  digest: Digest,
  descriptor: ServiceDescriptor,
): ServiceRecord {
  const { current, next } = record
  const lacks = (it: ServiceVersion) => it.jar.digest === digest && it.descriptor === undefined
  if (lacks(current)) return { ...record, current: { ...current, descriptor } }
  return next !== undefined && lacks(next) ? { ...record, next: { ...next, descriptor } } : record
}

export type Surroundings = {
  readonly members: readonly { readonly id: NodeId; readonly isUp: boolean }[]
  /** Whether a blueprint needs it. */
  readonly isRequired: boolean
  /** The health of its process on a node; undefined while that is unknown. */
  readonly healthOf: (node: NodeId, digest: Digest) => InstanceHealth | undefined
}

/** The record after the next step of a change; undefined when there is none now. */
export function advanced(
  record: ServiceRecord,
  { members, isRequired, healthOf }: Surroundings,
): ServiceRecord | undefined {
  const { next, failure, isInside } = record
  // With no node up, none would be waited for, and a version that never ran would become current.
  if (next === undefined || !members.some(({ isUp }) => isUp)) return undefined
  const others = members.filter(({ id }) => !next.nodes.includes(id))
  // A node that is down takes the current version when it is back. What runs inside is taken by
  // restarts, and never without all nodes.
  const waiting = isInside ? others : others.filter(({ isUp }) => isUp && isRequired)
  if (waiting.length === 0) return completed(record)
  if (isInside || failure !== undefined) return undefined
  const trying = waiting.find(({ id }) => id === next.trying)?.id
  if (trying === undefined) return { ...record, next: { ...next, trying: waiting[0]?.id } }
  const health = healthOf(trying, next.jar.digest)
  if (health === undefined) return undefined
  if (hasStayedHealthy(health, MIN_HEALTHY_MS)) return taken(record, trying)
  if (health.state === 'healthy') return undefined
  const isHopeless =
    ['failed', 'unhealthy'].includes(health.state) || health.restarts >= CRASHES_MAX
  return isHopeless ? takenBack(record, trying, health.reason ?? 'it has crashed') : undefined
}

function completed(record: ServiceRecord): ServiceRecord {
  const { isInside, current, next = current } = record
  const { version, jar, descriptor } = next
  const left = leftWith(record, current.version).filter((it) => it !== version)
  return { isInside, current: { version, jar, descriptor }, left }
}

function leftWith({ left = [] }: ServiceRecord, version: string): readonly string[] {
  return [...left.filter((it) => it !== version), version].slice(-LEFT_MAX)
}

/** Shorter than for applications, since the nodes take it one after the other. */
const MIN_HEALTHY_MS = 3_000

/** A single crash may have a passing cause. */
const CRASHES_MAX = 2

/** Nobody keeps more old versions in the repository `infra` that are newer than the current one. */
const LEFT_MAX = 20

/** The jars of all versions that nodes may run. */
export function jarsIn({ current, next }: ServiceRecord): readonly Jar[] {
  return next === undefined ? [current.jar] : [current.jar, next.jar]
}
