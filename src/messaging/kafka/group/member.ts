/** Consumer group members, and the group state that is saved for the next coordinator. */
import { compareBytes } from '../../../base/bytes.ts'
import { MalformedError, WireReader, WireWriter } from '../../records/index.ts'
import { decodeMessage, encodeMessage } from '../codec.ts'
import type { Fields } from '../messages.ts'

/** An assignment strategy that a member supports, with the member's subscription. */
export type Protocol = { readonly name: string; readonly metadata: Uint8Array }

export type GroupMember = {
  readonly memberId: string
  /** The id of a static member, which keeps its partitions while it restarts. */
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** Supported protocols, in order of preference. */
  readonly protocols: readonly Protocol[]
  readonly assignment: Uint8Array
}

/** The saved state of a stable group. */
export type Membership = {
  readonly generationId: number
  readonly protocolType: string
  readonly protocolName: string
  readonly leader: string
  readonly members: readonly GroupMember[]
}

/** Returns the protocol that most members prefer among the protocols that all members support. */
export function electProtocol(members: readonly GroupMember[]): string | undefined {
  const shared = sharedProtocols(members)
  const votes = members.map(({ protocols }) => protocols.find(({ name }) => shared.has(name))?.name)
  const tallies = Array.from(
    Map.groupBy(votes, (name) => name),
    ([name, sameVotes]) => ({ name, count: sameVotes.length }),
  )
  const [winner] = tallies.sort((a, b) => b.count - a.count)
  return winner?.name
}

export function sharedProtocols(members: readonly Pick<GroupMember, 'protocols'>[]): Set<string> {
  let shared: Set<string> | undefined
  for (const { protocols } of members) {
    const names = protocols.map(({ name }) => name)
    shared = new Set(names.filter((name) => shared?.has(name) ?? true))
  }
  return shared ?? new Set()
}

export function haveSameProtocols(a: GroupMember, b: GroupMember): boolean {
  const isSame = ({ name, metadata }: Protocol, other?: Protocol) =>
    name === other?.name && compareBytes(metadata, other.metadata) === 0
  return (
    a.protocols.length === b.protocols.length &&
    a.protocols.every((protocol, index) => isSame(protocol, b.protocols[index]))
  )
}

export function metadataOf(member: GroupMember, protocolName: string): Uint8Array {
  return member.protocols.find(({ name }) => name === protocolName)?.metadata ?? new Uint8Array()
}

/**
 * Returns the topics that the members subscribe to, or undefined if a subscription is malformed.
 */
export function subscribedTopics(members: readonly GroupMember[]): Set<string> | undefined {
  const decodeTopics = ({ metadata }: Protocol) => {
    const layout = { version: 0, isFlexible: false }
    const subscription = decodeMessage(new WireReader(metadata), SUBSCRIPTION_FIELDS, layout)
    return subscription['topics'] as string[]
  }
  try {
    return new Set(members.flatMap(({ protocols }) => protocols.flatMap(decodeTopics)))
  } catch (error) {
    if (error instanceof MalformedError) return undefined
    throw error
  }
}

/** The leading fields of a consumer subscription, which are the same in every version. */
const SUBSCRIPTION_FIELDS: Fields = {
  version: { type: 'int16' },
  topics: { type: 'string', array: true },
}

/** Estimates a member's memory use. */
export function memberBytes(member: GroupMember): number {
  const texts = [member.memberId, member.groupInstanceId ?? '', member.clientId]
  let size = MEMBER_OVERHEAD_BYTES + member.assignment.length
  for (const text of texts) size += text.length
  for (const { name, metadata } of member.protocols) {
    size += PROTOCOL_OVERHEAD_BYTES + name.length + metadata.length
  }
  return size
}

/** Approximate heap overhead of one member, and of each of its protocols. */
export const MEMBER_OVERHEAD_BYTES = 512
const PROTOCOL_OVERHEAD_BYTES = 256

export function encodeMembership(membership: Membership): Uint8Array {
  const writer = new WireWriter()
  encodeMessage(writer, MEMBERSHIP_FIELDS, membership, LAYOUT)
  return writer.toBytes()
}

export function decodeMembership(bytes: Uint8Array): Membership {
  return decodeMessage(new WireReader(bytes), MEMBERSHIP_FIELDS, LAYOUT) as Membership
}

/** The stored layout is flexible, so that later releases can add tagged fields. */
const LAYOUT = { version: 0, isFlexible: true }

const MEMBERSHIP_FIELDS: Fields = {
  generationId: { type: 'int32' },
  protocolType: { type: 'string' },
  protocolName: { type: 'string' },
  leader: { type: 'string' },
  members: {
    array: true,
    fields: {
      memberId: { type: 'string' },
      groupInstanceId: { type: 'string', nullableFrom: 0 },
      clientId: { type: 'string' },
      clientHost: { type: 'string' },
      sessionTimeoutMs: { type: 'int32' },
      rebalanceTimeoutMs: { type: 'int32' },
      protocols: { array: true, fields: { name: { type: 'string' }, metadata: { type: 'bytes' } } },
      assignment: { type: 'bytes' },
    },
  },
}
