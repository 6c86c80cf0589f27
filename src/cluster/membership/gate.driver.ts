import type { NodeId } from '../../base/ids.ts'
import type { Membership } from '../control/index.ts'
import type { Admission, Hello } from '../wire/index.ts'
import { admission, type OwnView } from './admission.ts'
import type { IdentityFile } from './identity.disk.ts'
import { type Latest, ownEpoch } from './view.ts'
import { type Applicant, WaitingList } from './waiting-list.ts'

/**
 * Applies the rules of admission to what this node knows, and keeps its pins and its waiting list.
 */
export class Gate {
  readonly #options: GateOptions
  readonly #waiting = new WaitingList()
  #latest: Latest | undefined

  constructor(options: GateOptions) {
    this.#options = options
  }

  /** Whether the disk of this node was there when the cluster was formed. */
  get isFounder(): boolean {
    return this.#options.identity.identity?.roster !== undefined
  }

  /** 0 unless this node knows itself to be a member. */
  get ownEpoch(): number {
    const { self, incarnation, members } = this.#options
    return ownEpoch(members, { self, incarnation, isFounder: this.isFounder })
  }

  /**
   * A node with a later epoch of the members that this node does not know, if there is one. The two
   * do not talk to each other until a known member has sent this node the later membership.
   */
  get latest(): Latest | undefined {
    const { ownEpoch } = this
    return ownEpoch > 0 && (this.#latest?.epoch ?? 0) > ownEpoch ? this.#latest : undefined
  }

  hello(): Hello {
    const { cluster, self: node, address, identity, incarnation, contacts } = this.#options
    const roster = identity.identity?.roster
    const isJoining = contacts.size > 0 && !identity.hasJoined
    return { cluster, roster, node, incarnation, address, epoch: this.ownEpoch, isJoining }
  }

  /** Whether the node that says `hello` at `tick` is to be admitted. */
  async admit(hello: Hello, tick: number): Promise<Admission> {
    const first = admission(hello, this.#view())
    if (first.admit && first.pin !== undefined) {
      // If the disk fails here, the node stops; if it is full, nobody is admitted yet.
      await this.#options.identity.pin(hello.node, first.pin).catch(() => false)
    }
    const verdict = admission(hello, this.#view())
    if (verdict.admit) {
      this.#waiting.forget(hello.node, hello.incarnation)
      return verdict.pin === undefined ? verdict : { admit: false, reason: 'not-a-member' }
    }
    const { node: id, incarnation, address, epoch } = hello
    const isUnknown = verdict.reason === 'not-a-member' || verdict.reason === 'other-incarnation'
    if (isUnknown && epoch >= (this.#latest?.epoch ?? 0)) this.#latest = { node: id, epoch }
    if (verdict.waits) this.#waiting.note({ id, incarnation, address }, tick)
    return { admit: false, reason: verdict.reason }
  }

  /** The nodes that ask to join, without those that were added meanwhile and do not know it yet. */
  applicants(tick: number): readonly Applicant[] {
    const { members } = this.#options
    return this.#waiting
      .list(tick)
      .filter(({ id, incarnation }) => members.find(id)?.incarnation !== incarnation)
  }

  #view(): OwnView {
    const { cluster, self, members, identity } = this.#options
    const { pins } = identity
    const contacts = this.ownEpoch > 0 ? NOBODY : this.#options.contacts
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
  /** As this node has applied them: it changes. */
  readonly members: Membership
  /** The nodes to ask, if this one is configured to join. */
  readonly contacts: ReadonlySet<NodeId>
}

const NOBODY: ReadonlySet<NodeId> = new Set()
