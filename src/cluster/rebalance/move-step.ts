/**
 * Moves rows towards their target replicas, one step and one epoch at a time. Pure.
 *
 *     ABC  →  ABC, learner D  →  ABCD  →  ABD, former C  →  ABD
 *
 * 1. Replicas are added and removed one at a time, so the majorities of consecutive rows overlap.
 * 2. The replicas change only when a majority of them is ready in the row's epoch. From then on no
 *    earlier primary can get a quorum, and the next primary finds every acknowledged write.
 * 3. A learner becomes a replica when it is ready. A live replica is removed only when all
 *    remaining replicas are ready, so a move never reduces the number of good copies.
 * 4. A removed replica keeps its copy until the final row is complete.
 * 5. A row with two replicas needs both nodes. While a cluster has one voter, a row that has grown
 *    from that voter stays incomplete, and shrinks back if the joining node fails. This is the
 *    exception to rule 2. It is safe because the voter is in every quorum that can still form, so
 *    it has every acknowledged write.
 */
import type { NodeId } from '../../base/ids.ts'
import { LOST, type MemberCondition, type PartitionRow } from '../partition/index.ts'
import { majority } from '../rabia/index.ts'

/** The state of the nodes, relative to the table that is being changed. */
export type MoveFacts = {
  /** Returns the node's condition, which is `down` for a non-member. */
  readonly conditionOf: (node: NodeId) => MemberCondition
  /** Reports whether the node was removed, or has been down for longer than `replace_after`. */
  readonly isGone: (node: NodeId) => boolean
  /** Reports whether the node has all records up to the row's epoch, and their chunks. */
  readonly isReady: (partition: number, node: NodeId) => boolean
  /**
   * Reports whether the primary has confirmed that its followers have the row's partition for
   * eventually consistent spaces, if that partition is in use.
   */
  readonly isEventualCopied: (partition: number, primary: NodeId) => boolean
  /** The cluster's voter, if there is exactly one. */
  readonly soleVoter?: NodeId | undefined
}

/**
 * Maximum number of rows with a learner that is up. It limits the extra copies on the disks, and
 * lets the first moves finish before the last moves begin.
 */
export const COPYING_MAX = 128

/** Maximum rows changed per table, because each new epoch briefly interrupts its partition. */
const STEPS_MAX = 256

/**
 * Advances each row that can move by one step, within the limits `stepsMax`, `STEPS_MAX` and
 * `COPYING_MAX`. Returns all rows, or undefined if no step is possible.
 */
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
    const wasCopying = isCopying(row)
    const willCopy = isCopying(stepped)
    if (willCopy && !wasCopying) {
      if (copying >= COPYING_MAX) continue
      copying++
    }
    if (wasCopying && !willCopy) copying--
    next[partition] = stepped
    steps++
    if (steps === Math.min(stepsMax, STEPS_MAX)) break
  }
  return steps > 0 ? next : undefined
}

/**
 * Returns the partitions that have a target and are not lost, in order of urgency: first the rows
 * with learners, then the rows with the fewest live replicas.
 */
function byUrgency(rows: readonly PartitionRow[], { conditionOf }: MoveFacts): readonly number[] {
  const planned = rows.flatMap(({ target, primary, replicas, learners }, partition) => {
    if (target === undefined || primary === LOST) return []
    const live = replicas.filter((id) => conditionOf(id) !== 'down').length
    return [{ partition, rank: learners === undefined ? live : 0 }]
  })
  return planned.sort((a, b) => a.rank - b.rank).map(({ partition }) => partition)
}

/** Returns the row after the next step of its move, or undefined if the move must wait. */
function step(row: PartitionRow, partition: number, facts: MoveFacts): PartitionRow | undefined {
  const { replicas, primary, target = replicas, learners = [] } = row
  const missing = target.filter((id) => !replicas.includes(id))
  const isReady = (id: NodeId) => isUp(facts.conditionOf(id)) && facts.isReady(partition, id)
  // A row is settled when rule 2 allows its replicas to change.
  const isSettled =
    replicas.filter(isReady).length >= majority(replicas.length) &&
    facts.isEventualCopied(partition, primary)
  const joiner = joinerOf(row, facts)
  if (joiner !== undefined && !isUp(facts.conditionOf(joiner))) {
    return withoutJoiner(row, joiner, facts)
  }
  // A row that has shrunk to two replicas must keep `former` until it is settled. Otherwise rule 5
  // could be applied to it while its earlier replicas can still form a quorum.
  if (replicas.length === 2 && row.former !== undefined && !isSettled) return undefined
  const hasObsoleteLearner = learners.some((id) => !missing.includes(id))
  if (hasObsoleteLearner) return withLearners(row, missing, facts)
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
    // A row with two replicas needs both nodes. To keep that stage short, a row with one replica
    // waits until its other learners are ready too.
    const isFetching = (id: NodeId) => hasRoom(facts.conditionOf(id)) && !isReady(id)
    const shouldWait = replicas.length === 1 && learners.some(isFetching)
    return isSettled && !shouldWait ? withReplica(row, caughtUp) : undefined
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

/** Demotes the joining node to a learner, so that it keeps its copy. Drops it if it is gone. */
function withoutJoiner(row: PartitionRow, joiner: NodeId, { isGone }: MoveFacts): PartitionRow {
  const { primary, epoch, target = [], learners = [] } = row
  const shrunk = { ...row, epoch: epoch + 1, replicas: [primary] }
  if (isGone(joiner)) return { ...shrunk, target: target.filter((id) => id !== joiner) }
  return { ...shrunk, learners: [...learners, joiner] }
}

/**
 * Sets the row's learners. Returns undefined unless the primary and a majority have disk space,
 * because the new epoch serves nothing until its first write succeeds.
 */
function withLearners(
  row: PartitionRow,
  learners: readonly NodeId[],
  { conditionOf }: MoveFacts,
): PartitionRow | undefined {
  const { replicas, primary, former = [] } = row
  const replicasWithRoom = replicas.filter((id) => hasRoom(conditionOf(id)))
  if (!replicasWithRoom.includes(primary) || replicasWithRoom.length < majority(replicas.length))
    return undefined
  return {
    ...row,
    epoch: row.epoch + 1,
    learners: unlessEmpty(learners),
    former: unlessEmpty(former.filter((id) => !learners.includes(id))),
  }
}

/** Promotes a learner to a replica. A majority holds the data, so `origin` is cleared. */
function withReplica(row: PartitionRow, learner: NodeId): PartitionRow {
  return {
    ...row,
    epoch: row.epoch + 1,
    replicas: [...row.replicas, learner],
    learners: unlessEmpty((row.learners ?? []).filter((id) => id !== learner)),
    origin: undefined,
  }
}

/**
 * Removes one replica that is not in the target, preferably a replica that is down. Returns
 * undefined if too few of the remaining replicas are ready (rule 3).
 */
function withoutSurplus(
  row: PartitionRow,
  target: readonly NodeId[],
  isReady: (node: NodeId) => boolean,
  { conditionOf }: MoveFacts,
): PartitionRow | undefined {
  const surplus = row.replicas.filter((id) => !target.includes(id))
  const down = surplus.find((id) => conditionOf(id) === 'down')
  const unusable = down ?? surplus.find((id) => !isReady(id))
  const removed = unusable ?? (surplus.at(-1) as NodeId)
  const replicas = row.replicas.filter((id) => id !== removed)
  const ready = replicas.filter(isReady)
  const readyMin = down === undefined ? replicas.length : majority(replicas.length)
  if (ready.length < readyMin) return undefined
  const preferredPrimaries = [row.primary, ...target, ...ready]
  const primary = preferredPrimaries.find((id) => ready.includes(id)) as NodeId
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
