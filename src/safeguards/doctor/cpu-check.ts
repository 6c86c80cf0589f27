import { describeStalls, STALL_ADVICE } from '../../api-types/stalls.ts'
import type { Facts } from './facts.ts'
import { type Finding, warning } from './finding.ts'

/** Warns of members that stall. It is never `ok`, since old and single nodes report no stalls. */
export function checkCpu({ cluster }: Facts): Finding[] {
  const stalled = cluster.ok ? describeStalls(cluster.value) : []
  return stalled.map((summary) => warning(summary, STALL_ADVICE))
}
