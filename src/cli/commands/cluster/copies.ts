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
  if (partitions.length > 0) lines.push(`records: ${formatCopyCounts(partitions, 'partition')}`)
  if (chunks.length > 0) {
    lines.push(`chunks: ${formatCopyCounts(chunks, 'chunk')}${describeCountAge(status)}`)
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
function formatCopyCounts(counts: Counts, noun: string): string {
  const parts = counts.toReversed().map(({ copies, count }, index) => {
    if (index > 0) return `${count} with ${spellNumber(copies)}`
    const countedNoun = count === 1 ? noun : `${noun}s`
    return `${count} ${countedNoun} with ${spellCopies(copies)}`
  })
  return parts.join(', ')
}

const NUMBER_WORDS = ['NONE', 'one', 'two', 'three', 'four']

function spellNumber(count: number): string {
  return NUMBER_WORDS[count] ?? `${count}`
}

function spellCopies(count: number): string {
  if (count === 0) return 'NO copy'
  if (count === 1) return 'one copy'
  return `${spellNumber(count)} copies`
}
