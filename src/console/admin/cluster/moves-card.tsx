import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { Card } from '../../components/page.tsx'
import { showBytes, showCount, showDuration, showNumber } from '../../format.ts'
import { Figures } from '../components/figures.tsx'

/** Moves of partitions and drains of nodes; nothing while there are none. */
export function MovesCard({ status: { partitions, members } }: { readonly status: ClusterStatus }) {
  const moves = partitions?.moves
  const drains = members.filter(({ isDraining }) => isDraining)
  if (moves === undefined && drains.length === 0) return null
  const changes = (moves?.nodes ?? []).map(({ node, incoming, outgoing }) => {
    const gets = incoming > 0 ? `receives ${showCount(incoming, 'partition')}` : []
    const gives = outgoing > 0 ? `hands over ${showCount(outgoing, 'partition')}` : []
    return `${node} ${[gets, gives].flat().join(' and ')}`
  })
  const remains = drains.map(({ id, replicas, remaining = [] }) => {
    const things = [replicas > 0 ? showCount(replicas, 'partition') : [], remaining].flat()
    const state =
      things.length > 0
        ? `it still has ${things.join(', ')}`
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
            { label: 'Time left', value: timeLeft(moves.secondsLeft) },
          ]}
        />
      )}
      <ul class="faint">
        {[...remains, ...changes].map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </Card>
  )
}

function timeLeft(seconds: number | undefined): string {
  return seconds === undefined ? 'unknown' : showDuration(Math.max(2, seconds) * 1_000)
}
