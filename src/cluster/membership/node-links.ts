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
  /** See `Detector.relayOf`. */
  readonly relayOf: (listener: NodeId, sender: NodeId) => NodeId | undefined
  /** Returns this node's own link to a member. */
  readonly linkTo: (to: NodeId, address: string) => NodeLink
}

/**
 * Returns the links between members. Omits members that are leaving, withdrawn, or both down and
 * silent, because their state already explains why they are unreachable.
 */
export function nodeLinks(observations: LinkObservations): NodeLink[] {
  const { self, members, health, hears, linkTo } = observations
  const endpoints = members.flatMap(({ id, address }): Endpoint | [] => {
    const { state, vitals } = health.find((member) => member.id === id) ?? {}
    const isDownAndSilent = id !== self && state === 'down' && !hears(self, id)
    if (isDownAndSilent || state === 'leaving' || vitals?.isWithdrawn) return []
    return { id, address, linkFromSelf: id === self ? undefined : linkTo(id, address) }
  })
  return endpoints.flatMap((from) =>
    endpoints.flatMap((to): NodeLink | [] => {
      if (to.id === from.id) return []
      if (from.id === self) return to.linkFromSelf ?? []
      return inferLink(from, to, observations)
    }),
  )
}

type Endpoint = {
  readonly id: NodeId
  readonly address: string
  /** This node's link to the member; undefined if the member is this node. */
  readonly linkFromSelf: NodeLink | undefined
}

/** Derives the state of a link that starts at another node from the heartbeats. */
function inferLink(from: Endpoint, to: Endpoint, observations: LinkObservations): NodeLink {
  const { health, hears, relayOf } = observations
  // Links are unencrypted only if one end cannot encrypt, which then affects all its links.
  const canEncrypt = ({ linkFromSelf }: Endpoint) => linkFromSelf?.isEncrypted ?? true
  const isEncrypted = canEncrypt(from) && canEncrypt(to)
  const link = { from: from.id, to: to.id, address: to.address, isEncrypted }
  const isHeard = hears(to.id, from.id)
  if (isHeard === undefined) return { ...link, state: 'unchecked' }
  const through = relayOf(to.id, from.id)
  if (isHeard && through) return { ...link, state: 'failing', failure: NO_DIRECT_LINK, through }
  if (isHeard) return { ...link, state: 'up' }
  const ends = health.filter(({ id }) => id === from.id || id === to.id)
  const stalled = ends.find(({ vitals }) => isStarved(vitals?.stalls))
  const failure = stalled ? lateAfterStalls(stalled.id) : 'messages are not arriving'
  return { ...link, state: 'failing', failure }
}

export const NO_DIRECT_LINK = 'direct connections fail'

/** Explains a missing contact by the stalls of one end of the link. */
export function lateAfterStalls(stalled: NodeId): string {
  return `messages are late, and ${stalled} has stalled recently; check its CPU`
}
