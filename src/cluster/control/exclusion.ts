/**
 * Reasons why a node can no longer be a member, each with the commands that bring the machine back.
 */

import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'

const SALVAGE =
  'Writes made since the restore may exist only on this disk. To read them, run `aether salvage <new directory>`.'

/** Comes before `replacement`, since `cluster remove` is rejected without a quorum. */
const AFTER_SNAPSHOTS = [
  'If no node has a quorum, follow "Restore all machines from snapshots" in the manual\'s High availability page:',
  'stop the node that is still running, run `aether cluster recover` on its machine, and start it again.',
  'Then skip the next line, which needs a quorum.',
].join('\n')

/** The disk lacks promises that other nodes remember. */
export function rolledBack(self: NodeId): AetherError {
  return new AetherError(
    'membership-lost',
    "this node's disk is missing state that other nodes have seen: the data directory was restored from an older copy",
    `${SALVAGE}\n${AFTER_SNAPSHOTS}\n${replacement(self)}`,
  )
}

/** The cluster keeps this node out; `peer` is the node that has said so, if any. */
export function excluded(
  self: NodeId,
  reason: 'removed' | 'other-incarnation',
  peer?: NodeId,
): AetherError {
  const who = peer === undefined ? 'the cluster' : `the cluster (reported by ${peer})`
  if (reason === 'removed') {
    return new AetherError('membership-lost', `${who} has removed ${self}`, readdition(self))
  }
  const what = `${who} expects ${self} to use a different data directory: the one that ${self} joined with`
  return new AetherError('membership-lost', what, replacement(self))
}

/** This node has applied its own removal. */
export function removed(self: NodeId, cluster: string): AetherError {
  return new AetherError(
    'membership-lost',
    `${self} was removed from the cluster ${cluster}`,
    `The cluster can no longer use this node's data directory. To add the machine again:\n${readdition(self)}`,
  )
}

/** The planned end of a node, which is no failure. */
export function drained(self: NodeId, cluster: string): AetherError {
  const { message, next } = removed(self, cluster)
  return new AetherError('drained', `the drain is complete: ${message}`, next)
}

/** The commands for a member whose disk can no longer be used. */
export function replacement(self: NodeId): string {
  return `On another node run \`aether cluster remove ${shellWord(self)}\`.\n${readdition(self)}`
}

/** The commands for a node that is no longer a member. */
function readdition(self: NodeId): string {
  return [
    'On this machine, stop any remaining processes with `aether stop --data <directory>` and move the data directory aside.',
    'Do not delete it: its folder `instances` has the only copy of the data of applications with `data = true`.',
    'Then run `aether cluster invite` on another node. It prints a command. Run that command on this machine, and start this node.',
    'To join without an invitation, set `join = true` in [cluster] and start this node. Then, on another node, run',
    `\`aether cluster add ${shellWord(self)}\`. The other nodes copy the data to the added node.`,
    'If `auto_join` is set, you only need to move the data directory aside and start this node.',
  ].join('\n')
}
