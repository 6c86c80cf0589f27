/**
 * The cluster's member list, and the effect of each change. Pure and deterministic.
 *
 * 1. Changes happen one at a time. A change that specifies an epoch is rejected in any other epoch,
 *    and every change starts a new epoch.
 * 2. A node joins as a learner without a vote, and becomes a voter later.
 * 3. A node id is bound to one incarnation for as long as the node is a member. A node that has
 *    lost its disk counts as a new node.
 */

import { VOTERS_MAX } from '../../base/cluster-limits.ts'
import type { NodeId } from '../../base/ids.ts'
import { type VoterSet, voterSet } from '../rabia/index.ts'

/**
 * A node of the cluster. A founder's `incarnation` is undefined until its `bind`. `address` is
 * where peers connect to the node.
 */
export type Member = {
  readonly id: NodeId
  readonly incarnation: string | undefined
  readonly address: string
  readonly role: 'voter' | 'learner'
}

/**
 * A change to the member list.
 *
 * - `add`: a node joins as a learner.
 * - `promote`: a learner becomes a voter, starting with the next slot.
 * - `remove`: a node leaves the cluster.
 * - `bind`: sets a founder's incarnation. The first `bind` wins. It has no epoch, since all
 *   founders bind concurrently.
 * - `move`: changes a node's address. It has no epoch, since the node itself proposes it.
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
 * The reason why a change was rejected. These strings are part of a slot's digest, so they must be
 * the same in all versions.
 */
export type MembershipRefusal =
  | 'other-epoch'
  | 'already-member'
  | 'not-a-member'
  | 'not-a-learner'
  | 'too-many-voters'
  | 'last-voter'
  | 'other-incarnation'

/** The input of `restore`, as plain JSON. */
export type MembershipSnapshot = { readonly epoch: number; readonly members: readonly Member[] }

export class Membership {
  #epoch: number
  /** The members, sorted by id. */
  #members: readonly Member[]
  #voterSet: VoterSet

  /**
   * Creates a new cluster's membership at epoch 1. Without founders it stays at epoch 0 until
   * `restore`.
   */
  constructor(founders: readonly Member[] = []) {
    this.#epoch = founders.length > 0 ? 1 : 0
    this.#members = sortById(founders)
    this.#voterSet = this.#computeVoterSet()
  }

  get epoch(): number {
    return this.#epoch
  }

  /** The members, sorted by id. */
  get members(): readonly Member[] {
    return this.#members
  }

  /** The voters. The same object is returned until the epoch changes. */
  get voterSet(): VoterSet {
    return this.#voterSet
  }

  find(id: NodeId): Member | undefined {
    return this.#members.find((member) => member.id === id)
  }

  /** Applies the change, or changes nothing and returns the reason for rejecting it. */
  apply(change: MembershipChange): MembershipRefusal | undefined {
    if ('epoch' in change && change.epoch !== this.#epoch) return 'other-epoch'
    const member = this.find(change.node)
    if (change.kind === 'add') {
      if (member) return 'already-member'
      const { node: id, incarnation, address } = change
      return this.#startNextEpoch([...this.#members, { id, incarnation, address, role: 'learner' }])
    }
    if (!member) return 'not-a-member'
    const others = this.#members.filter(({ id }) => id !== member.id)
    switch (change.kind) {
      case 'promote':
        if (member.role === 'voter') return 'not-a-learner'
        if (this.#voterSet.members.length >= VOTERS_MAX) return 'too-many-voters'
        return this.#startNextEpoch([...others, { ...member, role: 'voter' }])
      case 'remove':
        if (!others.some(({ role }) => role === 'voter')) return 'last-voter'
        return this.#startNextEpoch(others)
      case 'bind':
        if (member.incarnation === change.incarnation) return undefined
        if (member.incarnation !== undefined) return 'other-incarnation'
        return this.#startNextEpoch([...others, { ...member, incarnation: change.incarnation }])
      case 'move':
        if (member.incarnation !== change.incarnation) return 'other-incarnation'
        if (member.address === change.address) return undefined
        return this.#startNextEpoch([...others, { ...member, address: change.address }])
    }
  }

  snapshot(): MembershipSnapshot {
    return { epoch: this.#epoch, members: this.#members }
  }

  restore({ epoch, members }: MembershipSnapshot): void {
    this.#epoch = epoch
    this.#members = members
    this.#voterSet = this.#computeVoterSet()
  }

  /** Replaces the members. Returns undefined, the result of `apply` for an accepted change. */
  #startNextEpoch(members: readonly Member[]): undefined {
    this.restore({ epoch: this.#epoch + 1, members: sortById(members) })
  }

  #computeVoterSet(): VoterSet {
    const voters = this.#members.filter(({ role }) => role === 'voter')
    return voterSet(
      this.#epoch,
      voters.map(({ id }) => id),
    )
  }
}

function sortById(members: readonly Member[]): readonly Member[] {
  return members.toSorted((a, b) => (a.id < b.id ? -1 : 1))
}
