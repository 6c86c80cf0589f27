/**
 * The members of the cluster as a value, and the effect of each change. Pure and deterministic.
 *
 * 1. One change at a time: each names an epoch and is refused in another one, and every change
 *    begins the next epoch.
 * 2. A node joins as a learner, without a vote, and becomes a voter later.
 * 3. An incarnation is bound to its name for as long as the node is a member. A node that lost its
 *    disk is a new one.
 */
import type { NodeId } from '../../base/ids.ts'
import { type VoterSet, voterSet } from '../rabia/index.ts'

/**
 * A node of the cluster. A founder's `incarnation` is not known until it is bound. `address` is
 * where peers reach it.
 */
export type Member = {
  readonly id: NodeId
  readonly incarnation: string | undefined
  readonly address: string
  readonly role: 'voter' | 'learner'
}

/**
 * - `add`: a node joins as a learner.
 * - `promote`: a learner votes from the next slot on.
 * - `remove`: a node is no longer a member.
 * - `bind`: names the founder's disk. The first one counts; it needs no epoch, since all founders
 *   bind at once.
 * - `move`: a node has another address. It needs no epoch, since the node says so itself.
 */
export type MembershipChange =
  | {
      readonly kind: 'add'
      readonly epoch: number
      readonly node: NodeId
      readonly incarnation: string
      readonly address: string
    }
  | { readonly kind: 'promote'; readonly epoch: number; readonly node: NodeId }
  | { readonly kind: 'remove'; readonly epoch: number; readonly node: NodeId }
  | { readonly kind: 'bind'; readonly node: NodeId; readonly incarnation: string }
  | {
      readonly kind: 'move'
      readonly node: NodeId
      readonly incarnation: string
      readonly address: string
    }

/**
 * Why a change did not take place. Part of the digest of a slot: the same words in all versions.
 */
export type MembershipRefusal =
  | 'other-epoch'
  | 'already-member'
  | 'not-a-member'
  | 'not-a-learner'
  | 'too-many-voters'
  | 'last-voter'
  | 'other-incarnation'

/** The input of `restore`; plain JSON. */
export type MembershipSnapshot = { readonly epoch: number; readonly members: readonly Member[] }

/** More voters make agreement slower and not noticeably safer; further nodes stay learners. */
export const VOTERS_MAX = 5

export class Membership {
  #epoch: number
  /** Ascending by id. */
  #members: readonly Member[]
  #voterSet: VoterSet

  /** The founders of a new cluster, at epoch 1; empty and at epoch 0 until it is restored. */
  constructor(founders: readonly Member[] = []) {
    this.#epoch = founders.length > 0 ? 1 : 0
    this.#members = [...founders].sort((a, b) => (a.id < b.id ? -1 : 1))
    this.#voterSet = this.#voters()
  }

  get epoch(): number {
    return this.#epoch
  }

  /** Ascending by id. */
  get members(): readonly Member[] {
    return this.#members
  }

  /** The voters; the same object until the epoch changes. */
  get voterSet(): VoterSet {
    return this.#voterSet
  }

  find(id: NodeId): Member | undefined {
    return this.#members.find((member) => member.id === id)
  }

  /** Applies the change, or returns why not and changes nothing. */
  apply(change: MembershipChange): MembershipRefusal | undefined {
    if ('epoch' in change && change.epoch !== this.#epoch) return 'other-epoch'
    const member = this.find(change.node)
    if (change.kind === 'add') {
      if (member) return 'already-member'
      const { node: id, incarnation, address } = change
      return this.#change([...this.#members, { id, incarnation, address, role: 'learner' }])
    }
    if (!member) return 'not-a-member'
    const others = this.#members.filter(({ id }) => id !== member.id)
    switch (change.kind) {
      case 'promote':
        if (member.role === 'voter') return 'not-a-learner'
        if (this.#voterSet.members.length >= VOTERS_MAX) return 'too-many-voters'
        return this.#change([...others, { ...member, role: 'voter' }])
      case 'remove':
        if (!others.some(({ role }) => role === 'voter')) return 'last-voter'
        return this.#change(others)
      case 'bind':
        if (member.incarnation === change.incarnation) return undefined
        if (member.incarnation !== undefined) return 'other-incarnation'
        return this.#change([...others, { ...member, incarnation: change.incarnation }])
      case 'move':
        if (member.incarnation !== change.incarnation) return 'other-incarnation'
        if (member.address === change.address) return undefined
        return this.#change([...others, { ...member, address: change.address }])
    }
  }

  snapshot(): MembershipSnapshot {
    return { epoch: this.#epoch, members: this.#members }
  }

  restore({ epoch, members }: MembershipSnapshot): void {
    this.#epoch = epoch
    this.#members = members
    this.#voterSet = this.#voters()
  }

  #change(members: readonly Member[]): undefined {
    this.restore({
      epoch: this.#epoch + 1,
      members: [...members].sort((a, b) => (a.id < b.id ? -1 : 1)),
    })
  }

  #voters(): VoterSet {
    const voters = this.#members.filter(({ role }) => role === 'voter')
    return voterSet(
      this.#epoch,
      voters.map(({ id }) => id),
    )
  }
}
