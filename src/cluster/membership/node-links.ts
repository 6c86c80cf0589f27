/** Derives the links between all members from this node's connections and the peers' heartbeats. */
import type { NodeId } from '../../base/ids.ts'
import { isStarved } from '../../base/stalls.ts'
import type { NodeLink } from './admin.ts'
import type { MemberHealth } from './member-health.ts'

export type LinkObservations = {
  readonly self: NodeId
  readonly members: readonly { readonly id: NodeId; readonly address: string }[]
  readonly health: readonly MemberHealth[]
  /** See `Detector.hears`. */
  readonly hears: (listener: NodeId, sender: NodeId) => boolean | undefined
  /** Returns this node's own link to a member. */
  readonly linkTo: (to: NodeId, address: string) => NodeLink
}

/**
 * Returns the links between members. A member that is off, leaving or withdrawn is omitted, because
 * its state already explains why it is unreachable.
 */
export function nodeLinks({ self, members, health, hears, linkTo }: LinkObservations): NodeLink[] {
  const endpoints = members.flatMap(({ id, address }) => {
    const { state, vitals } = health.find((member) => member.id === id) ?? {}
    const isOff = id !== self && state === 'down' && !hears(self, id)
    if (isOff || state === 'leaving' || vitals?.isWithdrawn) return []
    return { id, address, own: id === self ? undefined : linkTo(id, address) }
  })
  return endpoints.flatMap((from) =>
    endpoints.flatMap(({ id: to, address, own }): NodeLink | [] => {
      if (to === from.id) return []
      if (from.id === self) return own ?? []
      // Links are unencrypted only if one end cannot encrypt, which then affects all its links.
      const isEncrypted = from.own?.isEncrypted !== false && own?.isEncrypted !== false
      const link = { from: from.id, to, address, isEncrypted }
      const isHeard = hears(to, from.id)
      if (isHeard !== false) return { ...link, state: isHeard ? 'up' : 'unchecked' }
      const stalled = health.find(
        ({ id, vitals }) => (id === from.id || id === to) && isStarved(vitals?.stalls),
      )
      const failure = stalled ? lateAfterStalls(stalled.id) : 'messages are not arriving'
      return { ...link, state: 'failing', failure }
    }),
  )
}

/** Explains a missing contact by the stalls of one end of the link. */
export function lateAfterStalls(stalled: NodeId): string {
  return `messages are late, and ${stalled} has stalled recently; check its CPU`
}
