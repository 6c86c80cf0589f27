import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import { quorum } from '../rabia/index.ts'
import type { RefusalReason } from '../wire/index.ts'
import { missingQuorum } from './change-rules.ts'
import type { HistoryConflict } from './disk-clock.ts'
import type { Observations, PeerEpoch } from './view.ts'

/** Explains to the operator why this node cannot serve the control state. Undefined if it can. */
export function unavailableReason(view: MemberView): string | undefined {
  const { self, committed, refusals, stalled, unaware, latest } = view
  if (stalled !== undefined) return `a newer version of Aether is needed: ${stalled}`
  if (unaware !== undefined) {
    const when =
      unaware.length > 0
        ? `once enough of the other nodes (${formatList(unaware)}) learn that this node was removed`
        : 'soon'
    return `was removed from the cluster, and stops ${when}`
  }
  if (view.isRolledBack) {
    return 'the node is stopping: its disk was rolled back to an earlier state, for example by restoring a snapshot'
  }
  if (view.isWithdrawn) return WITHDRAWN_REASON
  if (committed.epoch === 0) return explainJoining(view)
  const { awaitedFounders: awaited = [] } = view
  if (awaited.length > 0) {
    const waitingText = explainFormation(awaited, committed.members.length)
    return [waitingText, ...explainCauses(awaited, view)].join('; ')
  }
  const missing = missingQuorum(committed, view)
  if (missing === undefined) return undefined
  if ([...refusals.values()].includes('duplicate')) return explainDuplicate(self)
  const { absent, reached, voters, needed } = missing
  const waitingText = `is waiting for ${formatList(absent)}: ${reached} of ${voters} voters can be reached, and ${needed} are needed`
  const outdated = latest === undefined ? [] : [explainOutdatedMembers(view, latest, absent)]
  const causes = [...explainCauses(absent, view), ...outdated]
  if (causes.length > 0) return [waitingText, ...causes].join('; ')
  return `${waitingText}. Start ${formatList(absent)}. Use \`aether cluster recover\` only if too many voters are permanently lost`
}

/**
 * Explains why a founder with an empty data directory waits for the `awaited` founders. If the
 * remaining founders, including this node, are a quorum, the text includes the command that forms
 * the cluster without waiting.
 */
export function explainFormation(awaited: readonly NodeId[], founderCount: number): string {
  const waitingText = `is waiting for ${formatList(awaited)}: this node has an empty data directory, and forms a new cluster only after all founding nodes confirm that no cluster exists yet`
  const presentCount = founderCount - awaited.length
  if (presentCount < quorum(founderCount)) return waitingText
  const quotedFlags = awaited.map((id) => `--without ${shellWord(id)}`).join(' ')
  return `${waitingText}. If this node had data before, stop the node and mount the disk with that data. Only if this cluster has never run, you can form it without waiting: run \`aether cluster form ${quotedFlags} --config <this node's settings>\` on this machine`
}

export type MemberView = Pick<Observations, 'self' | 'connected'> & {
  readonly committed: MembershipSnapshot
  readonly contacts: readonly NodeId[]
  /** Value of the setting `auto_join`. */
  readonly isAutoJoin?: boolean
  readonly refusals: ReadonlyMap<NodeId, RefusalReason>
  /** Returns why a running peer is unreachable. See `PeerLinks.causeOf`. */
  readonly causeOf?: (id: NodeId) => string | undefined
  readonly conflictWith?: (id: NodeId) => HistoryConflict | undefined
  readonly isRolledBack?: boolean
  /** Founders that must respond before this node forms the cluster. */
  readonly awaitedFounders?: readonly NodeId[]
  /** Whether this node has withdrawn because its disk has stalled. See `Withdrawal`. */
  readonly isWithdrawn?: boolean
  /** Reason why this version of Aether cannot apply the consensus log, if any. */
  readonly stalled: string | undefined
  /** Voters that have not yet learned of this node's removal. Undefined unless it was removed. */
  readonly unaware: readonly NodeId[] | undefined
  /** An unknown peer with a later membership epoch than this node, if any. See `Gate.latest`. */
  readonly latest: PeerEpoch | undefined
}

/**
 * Explains why a member waits after the other members were replaced while it was offline: it only
 * trusts the members in its own, outdated list.
 */
function explainOutdatedMembers(
  { self, committed }: MemberView,
  { node, epoch }: PeerEpoch,
  absent: readonly NodeId[],
): string {
  const problem = `this node has missed membership changes. Its member list is at version ${committed.epoch} and does not include ${node}. The list on ${node} is at version ${epoch}`
  const remedy = `run \`aether cluster remove ${shellWord(self)}\` on ${node}. Then move this node's data directory aside and join with an invitation. To join without an invitation, set \`join = true\` in [cluster], list ${node} in [cluster.peers], and start this node. Then run \`aether cluster add ${shellWord(self)}\` on ${node}`
  return `${problem}. If ${formatList(absent, 'or')} does not come back with its original disk, ${remedy}`
}

function explainDuplicate(self: NodeId): string {
  return `two processes claim to be ${self}. This process cannot join as long as the other process responds. Stop whichever process runs on the copied data directory (the clone). To add the clone as a new node, give it a new data directory, a different id and \`join = true\``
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
    return `this node (${self}) is already a cluster member, but joined with a different disk: mount the original disk. If the disk is permanently lost, run \`aether cluster remove ${shellWord(self)}\` on another member. This node then rejoins automatically with its current disk. ${REMOVAL_NEEDS_QUORUM}`
  }
  if (reasons.includes('other-incarnation')) {
    return `the id ${self} belongs to a member that joined with a different disk: choose another id for this node. If the original disk is permanently lost, you can keep the id and replace the member: on another member, run \`aether cluster remove ${shellWord(self)}\`, then \`aether cluster add ${shellWord(self)}\`. ${REMOVAL_NEEDS_QUORUM}`
  }
  if (reasons.includes('not-a-member')) {
    if (isAutoJoin) {
      return 'is waiting to be added, which happens automatically once the members have a quorum and `auto_join` is set'
    }
    return `is waiting to be added: run \`aether cluster add ${shellWord(self)}\` on ${formatList([...refusals.keys()], 'or')}`
  }
  const [firstRefusal] = refusals
  if (firstRefusal !== undefined) {
    const [node, reason] = firstRefusal
    return `${node} ${REFUSALS[reason]}`
  }
  const waitingText = `is waiting for a response from ${formatList(contacts, 'or')}`
  return [waitingText, ...explainCauses(contacts, view)].join('; ')
}

const REMOVAL_NEEDS_QUORUM =
  'The removal needs a quorum of the other members; if they have none, follow `aether cluster status` on one of them instead'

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

const WITHDRAWN_REASON =
  'the disk of this node has stalled; the node is excluded from the cluster until the disk recovers'

function formatList(nodes: readonly NodeId[], conjunction: 'and' | 'or' = 'and'): string {
  return nodes.length < 2
    ? nodes.join('')
    : `${nodes.slice(0, -1).join(', ')} ${conjunction} ${nodes.at(-1)}`
}
