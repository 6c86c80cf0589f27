/**
 * Errors for a node that has lost its membership. Each includes the commands that add the machine
 * again.
 */

import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'

const SALVAGE_ADVICE =
  'Writes made since the restore may exist only on this disk. To read them, run `aether salvage <new directory> --config <file>`.'

/**
 * Advice for a rolled-back node in a cluster without a quorum. It is printed before
 * `removalInstructions`, since `cluster remove` needs a quorum.
 */
const SNAPSHOT_RESTORE_ADVICE = [
  'If no node has a quorum, follow "Restore all machines from snapshots" in the manual\'s High availability page:',
  'stop the node that is still running, run `aether cluster recover --config <file>` on its machine, and start it again.',
  'Then skip the next line, which needs a quorum.',
].join('\n')

/**
 * Advice for replacing a node in a cluster without a quorum. It recommends starting the nodes that
 * are down first, since they may have writes that a recovery would lose.
 */
const NO_QUORUM_ADVICE = [
  'Replacing this node needs a quorum of the other nodes. If `aether cluster status` shows none, start those that are down.',
  'If too few of them still have their data, as in a two-node cluster, stop all nodes. On the intact node that ran last,',
  'run `aether cluster recover --config <file>`, start that node, and skip the next line.',
].join('\n')

/** Returns the error for a rolled-back disk, which is missing votes that other nodes have seen. */
export function rolledBack(self: NodeId): AetherError {
  return new AetherError(
    'membership-lost',
    "this node's disk is missing state that other nodes have seen: the data directory was restored from an older copy",
    `${SALVAGE_ADVICE}\n${SNAPSHOT_RESTORE_ADVICE}\n${removalInstructions(self)}`,
  )
}

/**
 * Returns the error for a node that the cluster rejects. `peer` is the node that reported it, if
 * any.
 */
export function excluded(
  self: NodeId,
  reason: 'removed' | 'other-incarnation',
  peer?: NodeId,
): AetherError {
  const source = peer === undefined ? 'the cluster' : `the cluster (reported by ${peer})`
  if (reason === 'removed') {
    return new AetherError(
      'membership-lost',
      `${source} has removed ${self}`,
      rejoinInstructions(self),
    )
  }
  const problem = `${source} expects ${self} to use a different data directory: the one that ${self} joined with`
  const next = `If that directory still exists, mount its disk or correct the setting \`data\`, and start this node. Otherwise, replace this node.\n${replacement(self)}`
  return new AetherError('membership-lost', problem, next)
}

/** Returns the error for a node that has applied its own removal. */
export function removed(self: NodeId, cluster: string): AetherError {
  return new AetherError(
    'membership-lost',
    `${self} was removed from the cluster ${cluster}`,
    `The cluster can no longer use this node's data directory. To add the machine again:\n${rejoinInstructions(self)}`,
  )
}

/** Returns the error that stops a drained node. This stop is planned, and is not a failure. */
export function drained(self: NodeId, cluster: string): AetherError {
  const { message, next } = removed(self, cluster)
  return new AetherError('drained', `the drain is complete: ${message}`, next)
}

/** Returns the instructions for replacing a member whose disk is unusable. */
export function replacement(self: NodeId): string {
  return `${NO_QUORUM_ADVICE}\n${removalInstructions(self)}`
}

/** Returns the instructions for removing a member and adding it again, given a quorum. */
function removalInstructions(self: NodeId): string {
  return `On another node run \`aether cluster remove ${shellWord(self)}\`.\n${rejoinInstructions(self)}`
}

/** Returns the instructions for adding a removed node again. */
function rejoinInstructions(self: NodeId): string {
  return [
    'On this machine, stop any remaining processes with `aether stop --data <directory>` and move the data directory aside.',
    'Do not delete it: its folder `instances` has the only copy of the data of applications with `data = true`.',
    'Then run `aether cluster invite` on another node. It prints a command. Run that command on this machine, and start this node.',
    'To join without an invitation, set `join = true` in [cluster], list a member in [cluster.peers], and start this node.',
    `Then run \`aether cluster add ${shellWord(self)}\` on that member. The other nodes copy the data to the added node.`,
    'If `auto_join` is set, this node needs neither step: it joins when you start it.',
  ].join('\n')
}
