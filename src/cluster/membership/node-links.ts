/** The links between all members, from this node's connections and the others' heartbeats. */
import type { NodeId } from '../../base/ids.ts'
import type { NodeLink } from './admin.ts'
import type { MemberHealth } from './member-health.ts'

export type LinkObservations = {
  readonly self: NodeId
  readonly members: readonly { readonly id: NodeId; readonly address: string }[]
  readonly health: readonly MemberHealth[]
  /** As `Detector.hears`. */
  readonly hears: (listener: NodeId, sender: NodeId) => boolean | undefined
  /** This node's own link to a member. */
  readonly linkTo: (to: NodeId, address: string) => NodeLink
}

/** A member that is off, stops or has withdrawn has no links: its state says all. */
export function nodeLinks({ self, members, health, hears, linkTo }: LinkObservations): NodeLink[] {
  const ends = members.flatMap(({ id, address }) => {
    const { state, vitals } = health.find((it) => it.id === id) ?? {}
    const isOff = id !== self && state === 'down' && !hears(self, id)
    if (isOff || state === 'leaving' || vitals?.isWithdrawn) return []
    return { id, address, own: id === self ? undefined : linkTo(id, address) }
  })
  return ends.flatMap((from) =>
    ends.flatMap(({ id: to, address, own }): NodeLink | [] => {
      if (to === from.id) return []
      if (from.id === self) return own ?? []
      // Only a node that cannot encrypt has links in the clear, and then all of them.
      const isEncrypted = from.own?.isEncrypted !== false && own?.isEncrypted !== false
      const link = { from: from.id, to, address, isEncrypted }
      const isHeard = hears(to, from.id)
      if (isHeard === false)
        return { ...link, state: 'failing', failure: 'messages are not arriving' }
      return { ...link, state: isHeard ? 'up' : 'unchecked' }
    }),
  )
}
