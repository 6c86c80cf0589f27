import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { roughDuration } from '../../../base/duration.ts'
import { Card } from '../../components/page.tsx'
import { showBytes, showCount, showNumber } from '../../format.ts'
import { Figures } from '../components/figures.tsx'

/** Shows the partition moves and node drains in progress. Renders nothing if there are none. */
export function MovesCard({ status: { partitions, members } }: { readonly status: ClusterStatus }) {
  const moves = partitions?.moves
  const drains = members.filter(({ isDraining }) => isDraining)
  if (moves === undefined && drains.length === 0) return null
  const moveLines = (moves?.nodes ?? []).map(({ node, incoming, outgoing }) => {
    const transfers: string[] = []
    if (incoming > 0) transfers.push(`receives ${showCount(incoming, 'partition')}`)
    if (outgoing > 0) transfers.push(`hands over ${showCount(outgoing, 'partition')}`)
    return `${node} ${transfers.join(' and ')}`
  })
  const drainLines = drains.map(({ id, replicas, remaining = [] }) => {
    const remainingItems =
      replicas > 0 ? [showCount(replicas, 'partition'), ...remaining] : remaining
    const state =
      remainingItems.length > 0
        ? `it still has ${remainingItems.join(', ')}`
        : 'the node is about to leave the cluster'
    return `${id} is being drained: ${state}`
  })
  return (
    <Card title="Moves in progress">
      {moves && (
        <Figures
          figures={[
            { label: 'Partitions to move', value: showNumber(moves.partitions) },
            { label: 'Left to copy', value: showBytes(moves.bytesLeft) },
            { label: 'Speed', value: `${showBytes(moves.bytesPerSecond)}/s` },
            { label: 'Time left', value: showTimeLeft(moves.secondsLeft) },
          ]}
        />
      )}
      <ul class="faint">
        {[...drainLines, ...moveLines].map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </Card>
  )
}

function showTimeLeft(seconds: number | undefined): string {
  return seconds === undefined ? 'unknown' : roughDuration(seconds * 1_000)
}
