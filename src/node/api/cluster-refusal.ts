import type { NodeId } from '../../base/ids.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { shellWord } from '../../base/shell-word.ts'
import { showCount } from '../../base/text.ts'
import type {
  AddRefusal,
  DrainRefusal,
  MoveRefusal,
  RemoveRefusal,
} from '../../cluster/membership/index.ts'
import { RESTORE_QUORUM } from '../http/lease-gate.ts'
import { type ApiRefusal, clusterFailure, conflict, notFound } from './api-refusal.ts'
import type { OtherRestart, WouldNotStart } from './restart-requests.ts'

const ADD_A_NODE = 'Add another node first: aether cluster invite'

/**
 * Replaces the advice of a failed membership change if there is no quorum. The usual advice is to
 * run `remove --force`, `drain` or `add`, which would fail too.
 */
export function withQuorumAdvice(refusal: ApiRefusal, hasQuorum: boolean): ApiRefusal {
  if (hasQuorum || refusal.problem.kind === 'not-a-member') return refusal
  return { ...refusal, problem: { ...refusal.problem, next: RESTORE_QUORUM } }
}

/** Returns the error response for a failed attempt to add the node `id`. */
export function addRefusal(id: NodeId, refusal: AddRefusal): ApiRefusal {
  switch (refusal.kind) {
    case 'not-waiting': {
      const waiting = refusal.waiting.join(', ') || 'none'
      const next = `Start ${id} with join = true. Then choose a node that ${id} lists in [cluster.peers], and run aether cluster add against that node.`
      return conflict(
        refusal.kind,
        `${id} has not sent a join request to this node. Nodes that are waiting: ${waiting}.`,
        next,
      )
    }
    case 'already-member': {
      const next = `If ${id} has lost its disk, run aether cluster remove ${shellWord(id)}, then add it again.`
      return conflict(refusal.kind, `${id} is a member already.`, next)
    }
    default:
      return changeRefusal(refusal)
  }
}

/** Returns the error response for a failed attempt to remove the node `id`. */
export function removeRefusal(id: NodeId, refusal: RemoveRefusal, isUp: boolean): ApiRefusal {
  switch (refusal.kind) {
    case 'not-a-member':
      return notAMember(id, refusal.members)
    case 'last-voter': {
      const detail = `${id} is the last voter; the cluster cannot operate without it.`
      return conflict(refusal.kind, detail, ADD_A_NODE)
    }
    case 'would-lose-quorum': {
      const reachable = refusal.reachable.join(', ') || 'none'
      const detail = `Without ${id}, the reachable voters would not form a quorum. Remaining reachable voters: ${reachable}.`
      const next = 'Start the voters that are down, or add a node, and try again.'
      return conflict(refusal.kind, detail, next)
    }
    case 'would-lose-chunks': {
      const detail = `${id} may have the last copy of ${showCount(refusal.chunks, 'chunk')}.`
      const next =
        `Start ${id} if it is down. ` +
        'Keep it running until aether cluster status shows that its chunks have copies on other nodes. ' +
        `If its disk is permanently lost: aether cluster remove ${shellWord(id)} --force.`
      return conflict(refusal.kind, detail, next)
    }
    case 'would-lose-data': {
      const detail = `Without ${id}, ${showCount(refusal.partitions, 'partition')} would have too few good copies to stay available or be rebuilt.`
      const drain = `Or first move the data off the node that you want to remove: aether cluster drain ${shellWord(id)}. `
      const next =
        'Start the members that are down and let them catch up. ' +
        (isUp ? drain : '') +
        'If the members that are down have permanently lost their disks: ' +
        `aether cluster remove ${shellWord(id)} --force.`
      return conflict(refusal.kind, detail, next)
    }
    default:
      return changeRefusal(refusal)
  }
}

/** Returns the error response for a failed attempt to drain the node `id`. */
export function drainRefusal(id: NodeId, refusal: DrainRefusal): ApiRefusal {
  switch (refusal.kind) {
    case 'not-a-member':
      return notAMember(id, refusal.members)
    case 'last-member':
      return conflict(refusal.kind, `No other member could take the data of ${id}.`, ADD_A_NODE)
    default:
      return moveRefusal(refusal)
  }
}

/** Returns the error response for a failed change that would move partitions. */
export function moveRefusal(refusal: MoveRefusal): ApiRefusal {
  if (refusal.kind === 'single-node') {
    const detail = 'This node is not in a cluster, so it keeps one copy of its data.'
    return conflict(refusal.kind, detail, 'Create a cluster first: aether cluster init')
  }
  if (refusal.kind !== 'older-members') return changeRefusal(refusal)
  const detail =
    'Partitions cannot move until the upgrade is complete, which requires all members to be up and running this release.'
  const next = 'Start the members that are down. To see them, run: aether cluster status'
  return conflict(refusal.kind, detail, next)
}

/** Returns the error response for a failed attempt to restart the node `id`. */
export function restartRefusal(
  id: NodeId,
  refusal:
    | OtherRestart
    | WouldNotStart
    | Unavailable
    | OutcomeUnknown
    | { readonly kind: 'not-a-member'; readonly members: readonly NodeId[] }
    | { readonly kind: 'down' },
): ApiRefusal {
  switch (refusal.kind) {
    case 'not-a-member':
      return notAMember(id, refusal.members)
    case 'down':
      return conflict(refusal.kind, `${id} is down.`, 'Start it on its machine as usual.')
    case 'would-not-start': {
      const { kind, reason } = refusal
      const detail = `${id} was not restarted because it would fail to start: ${reason}`
      const next =
        'Fix the problem on that machine, verify with aether start --check, and try again.'
      // Not 409, which clients treat as temporary and wait out.
      return { problem: { status: 422, title: 'Unprocessable content', detail, kind, next } }
    }
    case 'other-restart': {
      const { kind, node } = refusal
      const next = `If ${node} stays down, start the node manually, or remove the node: aether cluster remove ${shellWord(node)}.`
      return conflict(kind, `${node} is restarting and is not back online yet.`, next)
    }
    default:
      return changeRefusal(refusal)
  }
}

function notAMember(id: NodeId, members: readonly NodeId[]): ApiRefusal {
  const { problem } = notFound(`${id} is not a member; members are ${members.join(', ')}.`)
  return { problem: { ...problem, kind: 'not-a-member' } }
}

function changeRefusal(
  refusal: Unavailable | OutcomeUnknown | { readonly kind: 'other-change' },
): ApiRefusal {
  const next = 'See the current state: aether cluster status.'
  if (refusal.kind !== 'other-change') return clusterFailure(refusal, next)
  return conflict(
    refusal.kind,
    'Someone else changed the cluster membership in the meantime.',
    next,
  )
}
