/**
 * Tracks which revisions of a blueprint are in use. A revision in use keeps its routes and
 * services.
 */
import { utf8 } from '../../base/bytes.ts'
import { type Instance, routeKey } from '../blueprint/index.ts'
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  type RevisionOutline,
  sliceOf,
  versionsIn,
} from './records.ts'

/**
 * Size limit for the outlines, which share a record with two full revisions. An outline has about
 * 300 bytes.
 */
const OUTGOING_BYTES_MAX = 6 * 1_024

/** Returns the revision that remains if the current rollout or canary fails. */
export function stableRevisionOf({ desired, good, state }: BlueprintRecord): Deployment {
  return state === 'changing' ? (good ?? desired) : desired
}

/** Returns the revision of the latest rollout or canary, if it has failed and was undone. */
export function undoneRevisionOf(record: BlueprintRecord): number | undefined {
  const { desired, failure, undoneRevision } = record
  if (failure === undefined) return undoneRevision
  return failure.revision === desired.revision ? undefined : failure.revision
}

/**
 * Reports whether a slice is meant to have no instances, so that its draining instances take no new
 * requests. During a rollout they still do, since their routes may be moving to another slice.
 */
export function isPaused(record: BlueprintRecord | undefined, slice: string): boolean {
  if (record === undefined || record.state === 'changing') return false
  if (record.canary?.paused?.includes(slice)) return true
  return record.desired.slices.some(({ name, instances }) => name === slice && instances === 0)
}

/** Returns when the current rollout of a revision or canary began, or undefined if there is none. */
export function rolloutStartOf(record: BlueprintRecord): number | undefined {
  const { state, desired, canary, rolloutStartedMs } = record
  if (state !== 'changing' && canary?.hasStarted !== false) return undefined
  // Records stored by older releases have no start.
  return rolloutStartedMs ?? (canary?.version ?? desired).appliedMs
}

/** Records the start of a rollout. One that replaces an unfinished rollout keeps its start. */
export function withRolloutStart(
  before: BlueprintRecord | undefined,
  after: BlueprintRecord,
  nowMs: number,
): BlueprintRecord {
  if (rolloutStartOf(after) === undefined) return after
  return { ...after, rolloutStartedMs: (before && rolloutStartOf(before)) ?? nowMs }
}

/** Returns the revisions that have instances or can get some, the desired revision first. */
export function revisionsInUse(
  blueprint: string,
  { blueprints, assignments }: Pick<Records, 'blueprints' | 'assignments'>,
): readonly RevisionOutline[] {
  const record = blueprints.get(blueprint)?.record
  if (record === undefined) return []
  const instances = assignments.get(blueprint)?.record.instances ?? []
  return [...versionsIn(record), ...outgoingInUse(record, instances)]
}

/**
 * Returns the outgoing revisions that still have instances, reduced to the running slices that no
 * current version has.
 */
export function outgoingInUse(
  record: BlueprintRecord,
  instances: readonly Instance[],
): readonly RevisionOutline[] {
  return (record.outgoing ?? []).flatMap((outline) => {
    const slices = outline.slices.filter(
      ({ build }) => !sliceOf(record, build) && instances.some((it) => it.build === build),
    )
    return slices.length === 0 ? [] : { ...outline, slices }
  })
}

/**
 * Returns `after` with an outline of each revision in `before` that has a build which `after` does
 * not have. The oldest outlines are dropped to stay within `OUTGOING_BYTES_MAX`.
 */
export function withOutgoing(
  before: BlueprintRecord | undefined,
  after: BlueprintRecord,
): BlueprintRecord {
  if (before === undefined) return after
  const dropped = versionsIn(before).filter(({ slices }) =>
    slices.some(({ build }) => !sliceOf(after, build)),
  )
  const outgoing = [...dropped.map(outlineOf), ...(before.outgoing ?? [])]
  while (utf8(JSON.stringify(outgoing)).length > OUTGOING_BYTES_MAX) outgoing.pop()
  return outgoing.length === 0 ? after : { ...after, outgoing }
}

function outlineOf({ requires, routes, slices }: Deployment): RevisionOutline {
  const outlines = slices.map(({ name, build, isSingleton, hasData }) => {
    return { name, build, isSingleton, hasData }
  })
  return { requires, routes, slices: outlines }
}

/**
 * Returns the name that a slice of `from` has in `to`, or undefined if the slice was removed. A
 * slice counts as renamed when a new slice takes over one of its routes, or when exactly one slice
 * is removed and one is added.
 */
export function successorOf(
  slice: string,
  from: RevisionOutline,
  to: RevisionOutline,
): string | undefined {
  const removed = namesOnlyIn(from, to)
  if (!removed.includes(slice)) return slice
  const added = namesOnlyIn(to, from)
  if (removed.length === 1 && added.length === 1) return added[0]
  const keys = from.routes.filter((route) => route.slice === slice).map(routeKey)
  const takenOver = to.routes.find(
    (route) => added.includes(route.slice) && keys.includes(routeKey(route)),
  )
  return takenOver?.slice
}

function namesOnlyIn(revision: RevisionOutline, other: RevisionOutline): readonly string[] {
  const names = revision.slices.map(({ name }) => name)
  return names.filter((name) => other.slices.every((it) => it.name !== name))
}
