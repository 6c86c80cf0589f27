import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import { quorum } from '../rabia/index.ts'
import type { RefusalReason } from '../wire/index.ts'
import { missingQuorum } from './change-rules.ts'
import type { HistoryConflict } from './disk-clock.ts'
import type { Latest, Observations } from './view.ts'

/** Why a node does not serve control state, in words for its operator; undefined when it does. */
export function unavailableReason(view: MemberView): string | undefined {
  const { self, committed, refusals, stalled, unaware, latest } = view
  if (stalled !== undefined) return `a newer version of Aether is needed: ${stalled}`
  if (unaware !== undefined) {
    const when =
      unaware.length > 0
        ? `once enough of the other nodes (${listed(unaware)}) learn that this node was removed`
        : 'soon'
    return `was removed from the cluster, and stops ${when}`
  }
  if (view.isRolledBack)
    return 'the node is stopping: its disk was rolled back to an earlier state, for example by restoring a snapshot'
  if (view.isWithdrawn) return WITHDRAWN
  if (committed.epoch === 0) return explainJoining(view)
  const { awaitedFounders: awaited = [] } = view
  if (awaited.length > 0) {
    const waits = explainFormation(awaited, committed.members.length)
    return [waits, ...explainCauses(awaited, view)].join('; ')
  }
  const missing = missingQuorum(committed, view)
  if (missing === undefined) return undefined
  if ([...refusals.values()].includes('duplicate')) return explainDuplicate(self)
  const { absent, reached, voters, needed } = missing
  const waits = `is waiting for ${listed(absent)}: ${reached} of ${voters} voters can be reached, and ${needed} are needed`
  const stranded = latest === undefined ? [] : [explainStranding(view, latest, absent)]
  const causes = [...explainCauses(absent, view), ...stranded]
  if (causes.length > 0) return [waits, ...causes].join('; ')
  return `${waits}. Start ${listed(absent)}. Use \`aether cluster recover\` only if too many voters are permanently lost`
}

/** Why an empty founder waits for these of all `founders`, with the command if the rest is enough. */
export function explainFormation(awaited: readonly NodeId[], founders: number): string {
  const waits = `is waiting for ${listed(awaited)}: this node has an empty data directory, and forms a new cluster only after all founding nodes confirm that no cluster exists yet`
  if (founders - awaited.length < quorum(founders)) return waits
  const quotedFlags = awaited.map((id) => `--without ${shellWord(id)}`).join(' ')
  return `${waits}. If this node had data before, stop the node and mount the disk with that data. Only if this cluster has never run, you can form it without waiting: run \`aether cluster form ${quotedFlags} --config <this node's settings>\` on this machine`
}

export type MemberView = Pick<Observations, 'self' | 'connected'> & {
  readonly committed: MembershipSnapshot
  readonly contacts: readonly NodeId[]
  /** The setting `auto_join`. */
  readonly isAutoJoin?: boolean
  readonly refusals: ReadonlyMap<NodeId, RefusalReason>
  /** As `PeerLinks.causeOf`. */
  readonly causeOf?: (id: NodeId) => string | undefined
  readonly conflictWith?: (id: NodeId) => HistoryConflict | undefined
  readonly isRolledBack?: boolean
  /** The founders without whose answer this one forms no cluster. */
  readonly awaitedFounders?: readonly NodeId[]
  /** As `Withdrawal.isWithdrawn`. */
  readonly isWithdrawn?: boolean
  readonly stalled: string | undefined
  /** If this node was removed, the voters that do not know it yet. */
  readonly unaware: readonly NodeId[] | undefined
  readonly latest: Latest | undefined
}

/**
 * Why a member waits that was away while the others were replaced: it trusts only members that it
 * knows.
 */
function explainStranding(
  { self, committed }: MemberView,
  { node, epoch }: Latest,
  absent: readonly NodeId[],
): string {
  const known = `this node has missed membership changes. Its member list is at version ${committed.epoch} and does not include ${node}. The list on ${node} is at version ${epoch}`
  const way = `run \`aether cluster remove ${shellWord(self)}\` on ${node}. Then move this node's data directory aside and join with an invitation. To join without an invitation, set \`join = true\` in [cluster] and start this node. Then run \`aether cluster add ${shellWord(self)}\` on ${node}`
  return `${known}. If ${listed(absent, 'or')} does not come back with its original disk, ${way}`
}

function explainDuplicate(self: NodeId): string {
  return `two processes claim to be ${self}. This process cannot join as long as the other process responds. Stop whichever process runs on the copied data directory (the clone). To add the clone as a new node, give it an empty data directory, a different id and \`join = true\``
}

function explainCauses(nodes: readonly NodeId[], view: MemberView): string[] {
  const { refusals, causeOf, conflictWith } = view
  return nodes.flatMap((node) => {
    const conflict = conflictWith?.(node)
    if (conflict !== undefined) return [`${node} ${CONFLICTS[conflict]}`]
    const reason = refusals.get(node)
    if (reason !== undefined) return [`${node} ${REFUSALS[reason]}`]
    const cause = causeOf?.(node)
    return cause === undefined ? [] : [`${node} is running, but: ${cause}`]
  })
}

function explainJoining(view: MemberView): string {
  const { self, contacts, refusals, isAutoJoin } = view
  const reasons = [...refusals.values()]
  if (reasons.includes('other-incarnation') && isAutoJoin) {
    return `this node (${self}) is already a cluster member, but joined with a different disk: mount the original disk. If the disk is permanently lost, run \`aether cluster remove ${shellWord(self)}\` on another member. This node then rejoins automatically with its current disk`
  }
  if (reasons.includes('other-incarnation')) {
    return `the id ${self} belongs to a member that joined with a different disk: choose another id for this node. If the original disk is permanently lost, you can keep the id and replace the member: on another member, run \`aether cluster remove ${shellWord(self)}\`, then \`aether cluster add ${shellWord(self)}\``
  }
  if (reasons.includes('not-a-member')) {
    if (isAutoJoin)
      return 'is waiting to be added, which happens automatically once the members have a quorum and `auto_join` is set'
    return `is waiting to be added: run \`aether cluster add ${shellWord(self)}\` on ${listed([...refusals.keys()], 'or')}`
  }
  const [refused] = refusals
  if (refused !== undefined) return `${refused[0]} ${REFUSALS[refused[1]]}`
  const waits = `is waiting for a response from ${listed(contacts, 'or')}`
  return [waits, ...explainCauses(contacts, view)].join('; ')
}

const REFUSALS: Readonly<Record<RefusalReason, string>> = {
  'not-a-member': 'does not recognize this node as a member',
  'other-incarnation': 'expects this node to use a different data directory',
  removed: 'says that this node was removed',
  'foreign-cluster': 'belongs to a cluster with a different name',
  'foreign-roster': 'is forming a cluster with different [cluster.peers]',
  duplicate: 'is connected to another process that has the same id and data as this node',
}

const CONFLICTS: Readonly<Record<HistoryConflict, string>> = {
  'rolled-back': 'has a disk that was rolled back',
  diverged: 'and this node have diverged: their data histories conflict',
}

const WITHDRAWN =
  'the disk of this node has stalled; the node is excluded from the cluster until the disk recovers'

function listed(nodes: readonly NodeId[], word: 'and' | 'or' = 'and'): string {
  return nodes.length < 2
    ? nodes.join('')
    : `${nodes.slice(0, -1).join(', ')} ${word} ${nodes.at(-1)}`
}
