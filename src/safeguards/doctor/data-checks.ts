/** Checks where the data is stored: replicas, disks and the object store. */

import { describeWeakness } from '../../api-types/cluster-strength.ts'
import { showBytes } from '../../base/quantity.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  good,
  notChecked,
  orGood,
  problem,
  silentNodeFindings,
  warning,
  withResponse,
} from './finding.ts'
import { failuresOf } from './storage.ts'

const STATUS_COMMAND = 'aether cluster status'

/** Minimum replicas. With fewer, losing one node leaves no majority. */
const COPIES_MIN = 3

/** Free disk fraction below which to warn. It leaves days, not hours, to enlarge a disk. */
const FREE_SHARE_MIN = 0.15

export function checkCopies({ cluster }: Facts): Finding[] {
  return withResponse(cluster, (status) => {
    const reason = describeWeakness(status)
    if (reason !== undefined) return [problem(reason, STATUS_COMMAND)]
    const holders = status.members.filter(({ replicas }) => replicas > 0).length
    const copies = Math.min(holders, status.partitions?.replicas ?? COPIES_MIN)
    if (copies >= COPIES_MIN) return [good(`all data has ${copies} copies`)]
    const count = copies === 1 ? 'one copy' : `${copies} copies`
    const summary = `the data has only ${count}`
    return [warning(summary, 'for each additional node: aether cluster invite')]
  })
}

export function checkDisks({ cluster }: Facts): Finding[] {
  const next = 'increase the disk size, or see what takes the space: aether storage'
  return withResponse(cluster, ({ members }) => {
    const findings = members.flatMap(({ id, state, vitals }) => {
      if (state === 'down' || !vitals?.diskTotalBytes) return silentNodeFindings([id])
      const { diskFreeBytes, diskTotalBytes, isFull } = vitals
      const summary = `${id}: ${showBytes(diskFreeBytes)} of ${showBytes(diskTotalBytes)} are free`
      if (isFull) return problem(summary, next)
      return diskFreeBytes < diskTotalBytes * FREE_SHARE_MIN ? warning(summary, next) : []
    })
    return orGood(findings, `at least ${FREE_SHARE_MIN * 100}% of each disk is free`)
  })
}

export function checkObjectStore({ storage }: Facts): Finding[] {
  const next = 'aether storage'
  return withResponse(storage, ({ nodes, silent }) => {
    const failures = nodes.flatMap(failuresOf).map((failure) => problem(failure, next))
    if (nodes.every((node) => node.storage === undefined)) return failures
    const unchecked = nodes.flatMap(({ node, storage }) => (storage?.isChecked ? [] : node))
    const unknown = unchecked.map((node) =>
      notChecked(`${node} has not read from the object store yet`, next),
    )
    return orGood(
      [...failures, ...unknown, ...silentNodeFindings(silent)],
      'every node can read the object store',
    )
  })
}
