import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { describeCountAge } from '../../../api-types/cluster-strength.ts'
import { showBytes } from '../../../base/quantity.ts'

type Counts = NonNullable<ClusterStatus['copies']>['chunks']

/**
 * Returns status lines about missing copies, damaged records and files in an older storage format.
 */
export function describeCopies(status: ClusterStatus): string[] {
  const { copies, hasQuorum } = status
  if (copies === undefined || !hasQuorum) return []
  const { partitions, chunks, damagedRecords, unreferencedBytes } = copies
  const lines: string[] = []
  if (partitions.length > 0) lines.push(`records: ${formatCopyCounts(partitions, 'partitions')}`)
  if (chunks.length > 0) {
    lines.push(`chunks: ${formatCopyCounts(chunks, 'chunks')}${describeCountAge(status)}`)
  }
  if (damagedRecords > 0) lines.push(`damaged records: ${damagedRecords}; aether verify lists them`)
  if (unreferencedBytes > 0) {
    const size = showBytes(unreferencedBytes)
    lines.push(`old files: ${size} in an older storage format; deleting these files frees no space`)
  }
  return lines
}

/** Reports whether some file may have no readable copy. */
export function hasUnreadable({ copies }: ClusterStatus): boolean {
  if (copies === undefined) return false
  return copies.damagedRecords > 0 || copies.chunks.some((each) => each.copies === 0)
}

/** Formats counts such as `45 chunks with two copies, 3 with one, 1 with NONE`. */
function formatCopyCounts(counts: Counts, pluralNoun: string): string {
  const parts = counts.toReversed().map(({ copies, count }, index) => {
    const word = ['NONE', 'one', 'two', 'three', 'four'][copies] ?? `${copies}`
    if (index > 0) return `${count} with ${word}`
    const copiesText = ['NO copy', 'one copy'][copies] ?? `${word} copies`
    const noun = count === 1 ? pluralNoun.slice(0, -1) : pluralNoun
    return `${count} ${noun} with ${copiesText}`
  })
  return parts.join(', ')
}
