import type { NodeId } from '../../base/ids.ts'
import type { Membership } from '../control/index.ts'
import type { Admission, Hello } from '../wire/index.ts'
import { admission, type OwnView } from './admission.ts'
import type { IdentityFile } from './identity.disk.ts'
import { ownEpoch, type PeerEpoch } from './view.ts'
import { type Applicant, WaitingList } from './waiting-list.ts'

/**
 * Applies the admission rules to this node's state. Also records the first incarnation seen of each
 * founder (its pin), and the nodes that are waiting to join.
 */
export class Gate {
  readonly #options: GateOptions
  readonly #waiting = new WaitingList()
  /**
   * The peer with the highest membership epoch among the peers that were rejected as unknown,
   * because of their id or their incarnation.
   */
  #latestUnknownPeer: PeerEpoch | undefined

  constructor(options: GateOptions) {
    this.#options = options
  }

  /** Whether this node's disk took part in forming the cluster. */
  get isFounder(): boolean {
    return this.#options.identity.identity?.roster !== undefined
  }

  /** This node's membership epoch; 0 unless it knows that it is a member. */
  get ownEpoch(): number {
    const { self, incarnation, members } = this.#options
    return ownEpoch(members, { self, incarnation, isFounder: this.isFounder })
  }

  /**
   * An unknown peer that has a later membership epoch than this node, if any. The two nodes do not
   * communicate until a known member has sent this node the later membership.
   */
  get latest(): PeerEpoch | undefined {
    const { ownEpoch } = this
    const isBehind = ownEpoch > 0 && (this.#latestUnknownPeer?.epoch ?? 0) > ownEpoch
    return isBehind ? this.#latestUnknownPeer : undefined
  }

  hello(): Hello {
    const { cluster, self: node, address, identity, incarnation, contacts } = this.#options
    const roster = identity.identity?.roster
    const isJoining = contacts.size > 0 && !identity.hasJoined
    return { cluster, roster, node, incarnation, address, epoch: this.ownEpoch, isJoining }
  }

  /** Decides whether to admit the peer that sent `hello`. `tick` is the current time in ticks. */
  async admit(hello: Hello, tick: number): Promise<Admission> {
    const initialVerdict = admission(hello, this.#view())
    if (initialVerdict.admit && initialVerdict.pin !== undefined) {
      // The error is ignored, because a disk failure stops the node anyway. If the pin is not
      // saved, as on a full disk, the peer is rejected below.
      await this.#options.identity.pin(hello.node, initialVerdict.pin).catch(() => false)
    }
    const verdict = admission(hello, this.#view())
    if (verdict.admit) {
      this.#waiting.forget(hello.node, hello.incarnation)
      const isPinUnsaved = verdict.pin !== undefined
      return isPinUnsaved ? { admit: false, reason: 'not-a-member' } : verdict
    }
    const { node: id, incarnation, address, epoch } = hello
    const isUnknown = verdict.reason === 'not-a-member' || verdict.reason === 'other-incarnation'
    const latestEpoch = this.#latestUnknownPeer?.epoch ?? 0
    if (isUnknown && epoch >= latestEpoch) this.#latestUnknownPeer = { node: id, epoch }
    if (verdict.waits) this.#waiting.note({ id, incarnation, address }, tick)
    return { admit: false, reason: verdict.reason }
  }

  /**
   * Returns the nodes that are requesting to join. Omits nodes that were already added, but do not
   * know it yet.
   */
  applicants(tick: number): readonly Applicant[] {
    const { members } = this.#options
    return this.#waiting
      .list(tick)
      .filter(({ id, incarnation }) => members.find(id)?.incarnation !== incarnation)
  }

  #view(): OwnView {
    const { cluster, self, members, identity } = this.#options
    const { pins } = identity
    const contacts = this.ownEpoch > 0 ? NO_CONTACTS : this.#options.contacts
    const roster = identity.identity?.roster
    return { self, cluster, roster, committed: members, pins, contacts }
  }
}

export type GateOptions = {
  readonly cluster: string
  readonly self: NodeId
  readonly address: string
  readonly incarnation: string
  readonly identity: IdentityFile
  /** A live view of the membership that this node has applied. */
  readonly members: Membership
  /** The nodes to contact if this node is configured to join. */
  readonly contacts: ReadonlySet<NodeId>
}

const NO_CONTACTS: ReadonlySet<NodeId> = new Set()
