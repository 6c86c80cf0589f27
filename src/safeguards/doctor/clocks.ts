import type { ClusterStatus } from '../../api-types/cluster.ts'
import { CLOCK_OFFSET_MAX_MS } from '../../base/deletion-clock.ts'
import { roughDuration } from '../../base/duration.ts'

/**
 * Returns a status line about clock skew, a clock jump or unknown clocks. Returns no line
 * otherwise.
 */
export function describeClocks(status: ClusterStatus): string[] {
  const found = clockProblemOf(status)
  return found === undefined ? [] : [`${found.label}: ${found.text}`]
}

type ClockProblem = { readonly label: string; readonly text: string }

export function clockProblemOf({ clocks, hasQuorum }: ClusterStatus): ClockProblem | undefined {
  if (clocks === undefined || !hasQuorum) return undefined
  const { isKnown, offsets, jump } = clocks
  if (!isKnown) {
    return {
      label: 'clocks',
      text: 'too few voters report their clock time, so this node cannot check its own clock. It has paused deleting data by age',
    }
  }
  if (jump !== undefined) {
    const jumped = `JUMPED ${roughDuration(Math.abs(jump.byMs))}`
    const description =
      jump.byMs > 0 ? `${jumped} forward (or the machine was off for that long)` : `${jumped} back`
    const wait = `for another ${roughDuration(jump.waitMs)}`
    return {
      label: 'clock',
      text: `${description}. Aether tracks the time both with and without the jump ${wait}. It uses the earlier time to decide which data has expired. Check the machine's date.`,
    }
  }
  const skewed = offsets
    .filter(({ aheadMs }) => Math.abs(aheadMs) > CLOCK_OFFSET_MAX_MS)
    .map(({ node, aheadMs }) => {
      return `${node} is ${roughDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`
    })
  if (skewed.length === 0) return undefined
  const next = 'Check time synchronization on each machine.'
  return {
    label: 'clocks',
    text: `out of sync (${skewed.join(', ')}). Age-based deletion uses the time that most nodes agree on. ${next}`,
  }
}
