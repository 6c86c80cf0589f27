/**
 * Takes rows towards their targets, one step and one epoch at a time. Pure.
 *
 *     ABC  →  ABC, learner D  →  ABCD  →  ABD, former C  →  ABD
 *
 * 1. Replicas are added and removed one at a time, so majorities of consecutive rows overlap.
 * 2. The replicas change only when a majority of them is ready in the row's epoch. No primary of an
 *    earlier row can get a quorum then, and the next one finds everything acknowledged.
 * 3. A learner becomes a replica when it is ready. A live replica is removed when all that remain
 *    are, so a move never lowers the number of good copies.
 * 4. A removed replica keeps its copy until the last row is complete.
 * 5. A row of two needs both nodes. While a cluster has one voter, a row that has grown from that
 *    voter stays incomplete, and shrinks back if the joining node fails. This is the exception to
 *    rule 2: the voter is in every quorum that can still form, so it has every acknowledged write.
 */
import type { NodeId } from '../../base/ids.ts'
import { LOST, type MemberCondition, type PartitionRow } from '../partition/index.ts'
import { majority } from '../rabia/index.ts'

/** What is known of the nodes, for the table that is to be changed. */
export type MoveFacts = {
  /** `down` for a node that is no member. */
  readonly conditionOf: (node: NodeId) => MemberCondition
  /** The node was removed, or has been down for longer than `replace_after`. */
  readonly isGone: (node: NodeId) => boolean
  /** The node has all records up to the row's epoch, and their chunks. */
  readonly isReady: (partition: number, node: NodeId) => boolean
  /** The primary has confirmed that its followers have the row's eventual partition, if used. */
  readonly isEventualCopied: (partition: number, primary: NodeId) => boolean
  /** The voter of a cluster that has only one. */
  readonly soleVoter?: NodeId | undefined
}

/**
 * Rows with learners at a time. Bounds the extra copies on the disks, and lets the first moves end
 * before the last ones begin.
 */
export const COPYING_MAX = 128

/** Rows that one table changes: each new epoch interrupts its partition for a moment. */
const STEPS_MAX = 256

/** The rows after every step that is possible now; undefined when there is none. */
export function advanceMoves(
  rows: readonly PartitionRow[],
  facts: MoveFacts,
  stepsMax = STEPS_MAX,
): readonly PartitionRow[] | undefined {
  const next = [...rows]
  const isCopying = ({ learners }: PartitionRow) =>
    learners?.some((id) => isUp(facts.conditionOf(id))) === true
  let copying = rows.filter(isCopying).length
  let steps = 0
  for (const partition of byUrgency(rows, facts)) {
    const row = rows[partition] as PartitionRow
    const stepped = step(row, partition, facts)
    if (stepped === undefined) continue
    const change = Number(isCopying(stepped)) - Number(isCopying(row))
    if (change > 0 && copying >= COPYING_MAX) continue
    copying += change
    next[partition] = stepped
    if (++steps === Math.min(stepsMax, STEPS_MAX)) break
  }
  return steps > 0 ? next : undefined
}

/** The rows with a target: those under way first, then those with the fewest live replicas. */
function byUrgency(rows: readonly PartitionRow[], { conditionOf }: MoveFacts): readonly number[] {
  const planned = rows.flatMap(({ target, primary, replicas, learners }, partition) => {
    if (target === undefined || primary === LOST) return []
    const live = replicas.filter((id) => conditionOf(id) !== 'down').length
    return [{ partition, rank: learners === undefined ? live : 0 }]
  })
  return planned.sort((a, b) => a.rank - b.rank).map(({ partition }) => partition)
}

function step(row: PartitionRow, partition: number, facts: MoveFacts): PartitionRow | undefined {
  const { replicas, primary, target = replicas, learners = [] } = row
  const missing = target.filter((id) => !replicas.includes(id))
  const isReady = (id: NodeId) => isUp(facts.conditionOf(id)) && facts.isReady(partition, id)
  const isSettled =
    replicas.filter(isReady).length >= majority(replicas.length) &&
    facts.isEventualCopied(partition, primary)
  const joiner = joinerOf(row, facts)
  if (joiner !== undefined && !isUp(facts.conditionOf(joiner))) {
    return withoutJoiner(row, joiner, facts)
  }
  // Until the row is settled, `former` is the only sign that an earlier quorum may still form.
  if (replicas.length === 2 && row.former !== undefined && !isSettled) return undefined
  if (learners.some((id) => !missing.includes(id))) return withLearners(row, missing, facts)
  if (replicas.length > target.length) {
    return isSettled ? withoutSurplus(row, target, isReady, facts) : undefined
  }
  if (missing.length === 0) {
    if (joiner !== undefined) return undefined
    const isComplete = isSettled && replicas.every((id) => isReady(id) || facts.isGone(id))
    return isComplete ? { replicas: target, primary, epoch: row.epoch } : undefined
  }
  const caughtUp = learners.find(isReady)
  if (caughtUp !== undefined) {
    // A row of two needs both nodes, so it should last only until the next step.
    const isFetching = (id: NodeId) => hasRoom(facts.conditionOf(id)) && !isReady(id)
    const isEarly = replicas.length === 1 && learners.some(isFetching)
    return isSettled && !isEarly ? withReplica(row, caughtUp) : undefined
  }
  const canBegin = missing.some((id) => !learners.includes(id) && hasRoom(facts.conditionOf(id)))
  return canBegin ? withLearners(row, missing, facts) : undefined
}

/** Returns the second replica of a row to which rule 5 applies. */
function joinerOf(row: PartitionRow, { soleVoter }: MoveFacts): NodeId | undefined {
  const { replicas, primary, target = [], former, origin } = row
  const hasGrown = replicas.length === 2 && former === undefined && origin === undefined
  const isLedByVoter = primary === soleVoter && primary === replicas[0] && target.includes(primary)
  return hasGrown && isLedByVoter ? replicas[1] : undefined
}

/** Makes the joining node a learner again, so that it keeps its copy, unless it is gone. */
function withoutJoiner(row: PartitionRow, joiner: NodeId, { isGone }: MoveFacts): PartitionRow {
  const { primary, epoch, target = [], learners = [] } = row
  const shrunk = { ...row, epoch: epoch + 1, replicas: [primary] }
  if (isGone(joiner)) return { ...shrunk, target: target.filter((id) => id !== joiner) }
  return { ...shrunk, learners: [...learners, joiner] }
}

/** Not without room on a majority: the new epoch begins with a write, and serves nothing before. */
function withLearners(
  row: PartitionRow,
  learners: readonly NodeId[],
  { conditionOf }: MoveFacts,
): PartitionRow | undefined {
  const { replicas, primary, former = [] } = row
  const writers = replicas.filter((id) => hasRoom(conditionOf(id)))
  if (!writers.includes(primary) || writers.length < majority(replicas.length)) return undefined
  return {
    ...row,
    epoch: row.epoch + 1,
    learners: unlessEmpty(learners),
    former: unlessEmpty(former.filter((id) => !learners.includes(id))),
  }
}

/** A majority holds the data by now, so the row no longer needs its `origin`. */
function withReplica(row: PartitionRow, learner: NodeId): PartitionRow {
  return {
    ...row,
    epoch: row.epoch + 1,
    replicas: [...row.replicas, learner],
    learners: unlessEmpty((row.learners ?? []).filter((id) => id !== learner)),
    origin: undefined,
  }
}

/** Removes one replica that the target does not name, one that is down if possible. */
function withoutSurplus(
  row: PartitionRow,
  target: readonly NodeId[],
  isReady: (node: NodeId) => boolean,
  { conditionOf }: MoveFacts,
): PartitionRow | undefined {
  const surplus = row.replicas.filter((id) => !target.includes(id))
  const down = surplus.find((id) => conditionOf(id) === 'down')
  const removed = down ?? surplus.find((id) => !isReady(id)) ?? (surplus.at(-1) as NodeId)
  const replicas = row.replicas.filter((id) => id !== removed)
  const ready = replicas.filter(isReady)
  if (ready.length < (down === undefined ? replicas.length : majority(replicas.length))) {
    return undefined
  }
  const primary = [row.primary, ...target, ...ready].find((id) => ready.includes(id)) as NodeId
  const former = [...(row.former ?? []), removed]
  return { ...row, epoch: row.epoch + 1, replicas, primary, former, origin: undefined }
}

function isUp(condition: MemberCondition): boolean {
  return hasRoom(condition) || condition === 'full'
}

function hasRoom(condition: MemberCondition): boolean {
  return condition === 'steady' || condition === 'present' || condition === 'slow'
}

function unlessEmpty(ids: readonly NodeId[]): readonly NodeId[] | undefined {
  return ids.length > 0 ? ids : undefined
}
