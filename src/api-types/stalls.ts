import { isStarved } from '../base/stalls.ts'
import { showCount } from '../base/text.ts'
import type { ClusterStatus } from './cluster.ts'

/** Describes the members that are starved of CPU, each as `n2 has stalled 5 times …`. */
export function describeStalls({ members }: ClusterStatus): string[] {
  return members.flatMap(({ id, state, vitals }) => {
    const stalls = vitals?.stalls
    if (!isStarved(stalls)) return []
    const when = state === 'down' ? 'in the minute before it went down' : 'in the last minute'
    const longest = (stalls.longestMs / 1_000).toFixed(1)
    return `${id} has stalled ${showCount(stalls.count, 'time')} ${when}, for up to ${longest} s`
  })
}

export const STALL_ADVICE = 'give the node more CPU, unless its machine was paused or is swapping'
