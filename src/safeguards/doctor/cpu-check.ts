import { describeStalls, STALL_ADVICE } from '../../api-types/stalls.ts'
import type { Facts } from './facts.ts'
import { type Finding, warning } from './finding.ts'

/** Warns about members that stall. Never returns a good finding: a single node reports no stalls. */
export function checkCpu({ cluster }: Facts): Finding[] {
  const stalled = cluster.ok ? describeStalls(cluster.value) : []
  return stalled.map((summary) => warning(summary, STALL_ADVICE))
}
