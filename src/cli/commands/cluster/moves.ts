/** Formats the progress of partition moves and drains. */
import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { roughDuration } from '../../../base/duration.ts'
import { showBytes } from '../../../base/quantity.ts'

type Member = ClusterStatus['members'][number]
type Moves = NonNullable<NonNullable<ClusterStatus['partitions']>['moves']>

/**
 * Returns the status lines about moves and drains that are in progress, or a line saying that moves
 * are suspended until all members are upgraded.
 */
export function describeMoves(status: ClusterStatus): readonly string[] {
  const { partitions, members } = status
  if (partitions?.awaitsUpgrade) {
    return ['moves: no data is rebalanced until all members are upgraded to the same release']
  }
  const drainingMembers = members.filter(({ isDraining }) => isDraining)
  const drainLines = drainingMembers.map((member) => describeRemaining(member))
  const moves = partitions?.moves
  if (moves === undefined) return drainLines
  const changes = moves.nodes.map(({ node, incoming, outgoing }) => {
    const parts: string[] = []
    if (incoming > 0) parts.push(`receives ${incoming}`)
    if (outgoing > 0) parts.push(`hands over ${outgoing}`)
    return `${node} ${parts.join(' and ')}`
  })
  const summary = `moves: ${moves.partitions} partitions, ${describeTransfer(status, moves)}`
  return [summary, ...(changes.length > 0 ? [`  ${changes.join(', ')}`] : []), ...drainLines]
}

/** Returns a one-line progress report for the drain of `member`. */
export function describeDrain(status: ClusterStatus, member: Member): string {
  const moves = status.partitions?.moves
  const remainingText = describeRemaining(member)
  return moves === undefined
    ? remainingText
    : `${remainingText}; ${describeTransfer(status, moves)}`
}

function describeRemaining({ id, replicas, remaining = [] }: Member): string {
  const items = [...(replicas > 0 ? [`${replicas} partitions`] : []), ...remaining]
  const state =
    items.length > 0 ? `it still has ${items.join(', ')}` : 'the node is about to leave the cluster'
  return `draining ${id}: ${state}`
}

function describeTransfer(status: ClusterStatus, moves: Moves): string {
  const { members, partitions, hasQuorum } = status
  const { bytesLeft, bytesPerSecond, secondsLeft } = moves
  if (!hasQuorum) return `${showBytes(bytesLeft)} to copy, waiting for a quorum`
  if (partitions?.lost !== undefined && bytesPerSecond === 0) {
    return `${showBytes(bytesLeft)} to copy, waiting until you accept the loss: aether cluster accept-loss`
  }
  const transferText = `${showBytes(bytesLeft)} to copy at ${showBytes(bytesPerSecond)}/s`
  if (secondsLeft !== undefined) {
    return `${transferText}, about ${roughDuration(secondsLeft * 1_000)} left`
  }
  const down = members.filter(({ state }) => state === 'down').map(({ id }) => id)
  if (down.length === 0) return `${transferText}, time left unknown`
  return `${transferText}, waiting for ${down.join(' and ')} to be started or removed`
}
