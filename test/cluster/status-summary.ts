import { expect } from 'vitest'
import type { ClusterStatus } from '../../src/api-types/cluster.ts'
import { describeWeakness } from '../../src/api-types/cluster-strength.ts'

const PATIENCE = { timeout: 200_000, interval: 250 }

/** Matches the summary of a cluster at full strength. */
export const FULL = { weakness: null }

/** Adds the verdicts that `aether cluster status` prints to the JSON that they are derived from. */
export function summarize(status: ClusterStatus) {
  const { hasQuorum, members, partitions } = status
  const voters = members.filter(({ role }) => role === 'voter')
  const connected = voters.filter(({ isConnected }) => isConnected)
  const { underReplicated, lost, stranded, withoutMajority } = partitions ?? {}
  return {
    ...status,
    weakness: describeWeakness(status) ?? null,
    quorum: hasQuorum ? `${connected.length} of ${voters.length}` : null,
    isMoving: Boolean(partitions?.moves || partitions?.awaitsUpgrade),
    isReplicated: hasQuorum && underReplicated === 0 && !(lost || stranded || withoutMajority),
  }
}

/** Waits until the summary of the status that `admin` gets matches `expected`. */
export async function untilStatus(admin, expected: object) {
  const summary = async () => summarize(await admin.json('cluster', 'status'))
  await expect.poll(summary, PATIENCE).toMatchObject(expected)
}

/** Matches an array in which some element has these fields. */
export const including = (fields: object) =>
  expect.arrayContaining([expect.objectContaining(fields)])
