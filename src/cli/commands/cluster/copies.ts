import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { describeCountAge } from '../../../api-types/cluster-strength.ts'
import { showBytes } from '../../../base/quantity.ts'

type Counts = NonNullable<ClusterStatus['copies']>['chunks']

/** What lacks copies, a line each for records and chunks. Empty at full strength. */
export function describeCopies(status: ClusterStatus): string[] {
  const { copies, hasQuorum } = status
  if (copies === undefined || !hasQuorum) return []
  const { partitions, chunks, damagedRecords, unreferencedBytes } = copies
  const lines: string[] = []
  if (partitions.length > 0) lines.push(`records: ${byCopies(partitions, 'partitions')}`)
  if (chunks.length > 0)
    lines.push(`chunks: ${byCopies(chunks, 'chunks')}${describeCountAge(status)}`)
  if (damagedRecords > 0) lines.push(`damaged records: ${damagedRecords}; aether verify lists them`)
  if (unreferencedBytes > 0) {
    const size = showBytes(unreferencedBytes)
    lines.push(`old files: ${size} in an older storage format; deleting these files frees no space`)
  }
  return lines
}

/** Whether some file may have no readable copy. */
export function hasUnreadable({ copies }: ClusterStatus): boolean {
  if (copies === undefined) return false
  return copies.damagedRecords > 0 || copies.chunks.some((each) => each.copies === 0)
}

/** `45 chunks with two copies, 3 with one, 1 with NONE` */
function byCopies(counts: Counts, unit: string): string {
  const parts = counts.toReversed().map(({ copies, count }, at) => {
    const word = ['NONE', 'one', 'two', 'three', 'four'][copies] ?? `${copies}`
    if (at > 0) return `${count} with ${word}`
    const what = ['NO copy', 'one copy'][copies] ?? `${word} copies`
    return `${count} ${count === 1 ? unit.slice(0, -1) : unit} with ${what}`
  })
  return parts.join(', ')
}
