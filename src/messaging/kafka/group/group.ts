/**
 * A consumer group of Kafka's classic protocol, without I/O. All members join (PreparingRebalance);
 * their leader computes the assignment and sends it with SyncGroup (CompletingRebalance); then they
 * send heartbeats (Stable). A member that comes, goes or changes begins the next generation.
 */
import { SESSION_MS_MAX } from '../../offset-expiry.ts'
import { ERROR } from '../errors.ts'
import type { Request, Response } from '../messages.ts'
import {
  electProtocol,
  type GroupMember,
  haveSameProtocols,
  MEMBER_OVERHEAD_BYTES,
  type Membership,
  memberBytes,
  metadataOf,
  sharedProtocols,
} from './member.ts'

export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable'

/** Who a request claims to be from. */
export type Identity = { readonly memberId: string; readonly groupInstanceId: string | null }
type Claim = Identity & { readonly generationId: number }

/** Each input but `tick` gets exactly one reply with its ticket, perhaps in a later step. */
export type GroupInput = { readonly kind: 'tick' } | (GroupRequest & { readonly ticket: number })

export type GroupRequest =
  | Join
  | { readonly kind: 'sync'; readonly request: Request<'SyncGroup'> }
  | { readonly kind: 'heartbeat'; readonly claim: Claim }
  | { readonly kind: 'leave'; readonly identity: Identity }
  /** Asks whether offsets may be committed. */
  | { readonly kind: 'commit'; readonly claim: Claim }

type Join = {
  readonly kind: 'join'
  /** If `isNew`, its id is one that no member has had. */
  readonly member: GroupMember
  readonly isNew: boolean
  readonly protocolType: string
  /** The version of the JoinGroup request. */
  readonly version: number
}

export type GroupReply = Response<'JoinGroup'> & Response<'SyncGroup'> & { errorCode: number }

export type GroupEffect =
  | { readonly kind: 'reply'; readonly ticket: number; readonly reply: GroupReply }
  /** Without a membership the group has become empty. */
  | { readonly kind: 'save'; readonly membership: Membership | undefined }

/** The consumers of one application start together, and so need one rebalance, not one each. */
export const INITIAL_DELAY_MS = 300

/** Kafka's defaults for `group.min.session.timeout.ms` and its maximum. */
export const SESSION_TIMEOUT_MS = { min: 6_000, max: SESSION_MS_MAX }

/** A new member first fetches its id, so that a repeated join adds no second member (KIP-394). */
const MEMBER_ID_REQUIRED_FROM = 4
const SKIP_ASSIGNMENT_FROM = 9

type MemberSession = {
  member: GroupMember
  expiresAtMs: number
  /** The ticket of its JoinGroup or SyncGroup that waits. Meanwhile it needs no heartbeats. */
  ticket: number | undefined
}

export class Group {
  state: GroupState = 'Empty'
  protocolType = ''
  protocolName = ''
  #generationId = 0
  #leader = ''
  readonly #sessions = new Map<string, MemberSession>()
  /** Ids that were handed out and have not joined yet, with the time until which they may. */
  readonly #promisedIds = new Map<string, number>()
  /** When the present phase of a rebalance stops waiting for members. */
  #phaseEndsAtMs = Infinity
  #isInitialDelay = false
  #nowMs = 0
  #effects: GroupEffect[] = []

  /** The members of a `saved` group get a whole session to find their new coordinator. */
  constructor(saved: Membership | undefined, nowMs: number) {
    if (saved === undefined) return
    this.state = 'Stable'
    this.protocolType = saved.protocolType
    this.protocolName = saved.protocolName
    this.#generationId = saved.generationId
    this.#leader = saved.leader
    this.#nowMs = nowMs
    for (const member of saved.members) this.#addSession(member, undefined)
  }

  get members(): GroupMember[] {
    return Array.from(this.#sessions.values(), ({ member }) => member)
  }

  /** About what the group takes in memory; 0 when nothing is lost by dropping it. */
  get sizeBytes(): number {
    const promisedBytes = this.#promisedIds.size * MEMBER_OVERHEAD_BYTES
    return this.members.reduce((sum, member) => sum + memberBytes(member), promisedBytes)
  }

  /** When the next `tick` is due. */
  get deadlineMs(): number {
    let earliest = this.#phaseEndsAtMs
    for (const atMs of this.#promisedIds.values()) earliest = Math.min(earliest, atMs)
    for (const { ticket, expiresAtMs } of this.#sessions.values()) {
      if (ticket === undefined) earliest = Math.min(earliest, expiresAtMs)
    }
    return earliest
  }

  step(input: GroupInput, nowMs: number): GroupEffect[] {
    this.#nowMs = nowMs
    this.#effects = []
    if (input.kind === 'tick') {
      this.#expire()
    } else {
      const reply = this.#handle(input, input.ticket)
      if (reply !== undefined) this.#effects.push({ kind: 'reply', ticket: input.ticket, reply })
    }
    if (this.state === 'PreparingRebalance') this.#completeJoinIfDue()
    return this.#effects
  }

  /** Undefined if the reply comes later. */
  #handle(input: GroupRequest, ticket: number): GroupReply | undefined {
    switch (input.kind) {
      case 'join':
        return this.#join(input, ticket)
      case 'sync':
        return this.#sync(input.request, ticket)
      case 'heartbeat':
        return { errorCode: this.#hear(input.claim, 'PreparingRebalance') }
      case 'leave':
        return { errorCode: this.#leave(input.identity) }
      case 'commit': {
        // Tools, and consumers that assign their partitions themselves, have no generation.
        const isFromOutside = input.claim.generationId < 0 && this.state === 'Empty'
        if (isFromOutside) return { errorCode: ERROR.none }
        return { errorCode: this.#hear(input.claim, 'CompletingRebalance') }
      }
    }
  }

  #join(join: Join, ticket: number): GroupReply | undefined {
    const { member, isNew, protocolType, version } = join
    const { memberId, groupInstanceId } = member
    const known = isNew ? this.#sessionOfInstance(groupInstanceId) : this.#sessions.get(memberId)
    if (!isNew && !this.#promisedIds.has(memberId)) {
      const errorCode = this.#identify(member)
      if (errorCode !== ERROR.none) return { errorCode, memberId }
    }
    const others = this.members.filter((other) => other !== known?.member)
    const isOtherType = this.#sessions.size > 0 && protocolType !== this.protocolType
    if (protocolType === '' || isOtherType || sharedProtocols([member, ...others]).size === 0) {
      return { errorCode: ERROR.inconsistentGroupProtocol }
    }
    if (isNew && groupInstanceId === null && version >= MEMBER_ID_REQUIRED_FROM) {
      this.#promisedIds.set(memberId, this.#nowMs + member.sessionTimeoutMs)
      return { errorCode: ERROR.memberIdRequired, memberId }
    }
    this.#promisedIds.delete(memberId)
    this.protocolType = protocolType
    if (known !== undefined) {
      const reply = isNew ? this.#replace(known, join) : this.#rejoin(known, member)
      if (reply !== undefined) return reply
    }
    this.#prepareRebalance()
    this.#addSession(member, ticket)
    return undefined
  }

  /** A follower that has only missed its answer gets it again. The leader wants to reassign. */
  #rejoin(session: MemberSession, member: GroupMember): GroupReply | undefined {
    this.#reply(session, { errorCode: ERROR.rebalanceInProgress })
    const isRepetition =
      this.state === 'CompletingRebalance' ||
      (this.state === 'Stable' && member.memberId !== this.#leader)
    return isRepetition && haveSameProtocols(session.member, member)
      ? this.#joined(member)
      : undefined
  }

  /** A static member has restarted. In a stable group it takes over its partitions (KIP-345). */
  #replace(old: MemberSession, { member, version }: Join): GroupReply | undefined {
    const oldLeader = this.#leader
    this.#reply(old, { errorCode: ERROR.fencedInstanceId })
    this.#sessions.delete(old.member.memberId)
    if (oldLeader === old.member.memberId) this.#leader = member.memberId
    this.#addSession({ ...member, assignment: old.member.assignment }, undefined)
    if (this.state !== 'Stable' || electProtocol(this.members) !== this.protocolName)
      return undefined
    this.#save()
    // A leader would compute an assignment that nobody gets, so older ones are not told that they
    // lead.
    if (version < SKIP_ASSIGNMENT_FROM) {
      return { ...this.#joined(member), leader: oldLeader, members: [] }
    }
    return { ...this.#joined(member), skipAssignment: member.memberId === this.#leader }
  }

  #sync(request: Request<'SyncGroup'>, ticket: number): GroupReply | undefined {
    const errorCode = this.#hear(request, 'PreparingRebalance')
    const session = this.#sessions.get(request.memberId)
    if (errorCode !== ERROR.none || session === undefined) return { errorCode }
    const isConsistent =
      (request.protocolType ?? this.protocolType) === this.protocolType &&
      (request.protocolName ?? this.protocolName) === this.protocolName
    if (!isConsistent) return { errorCode: ERROR.inconsistentGroupProtocol }
    if (this.state === 'Stable') return this.#synced(session.member)
    this.#reply(session, { errorCode: ERROR.rebalanceInProgress })
    session.ticket = ticket
    if (request.memberId === this.#leader) this.#assign(request.assignments)
    return undefined
  }

  #assign(assignments: Request<'SyncGroup'>['assignments']): void {
    const byMember = new Map(assignments.map(({ memberId, assignment }) => [memberId, assignment]))
    this.state = 'Stable'
    this.#phaseEndsAtMs = Infinity
    for (const [memberId, session] of this.#sessions) {
      session.member = {
        ...session.member,
        assignment: Uint8Array.from(byMember.get(memberId) ?? []),
      }
      this.#reply(session, this.#synced(session.member))
    }
    this.#save()
  }

  /** Renews the session of a member of this generation, and gives the error code of its request. */
  #hear(claim: Claim, refusedIn: GroupState): number {
    const errorCode = this.#identify(claim)
    const session = this.#sessions.get(claim.memberId)
    if (errorCode !== ERROR.none || session === undefined) return errorCode
    if (claim.generationId !== this.#generationId) return ERROR.illegalGeneration
    session.expiresAtMs = this.#nowMs + session.member.sessionTimeoutMs
    return this.state === refusedIn ? ERROR.rebalanceInProgress : ERROR.none
  }

  #identify({ memberId, groupInstanceId }: Identity): number {
    const session =
      groupInstanceId === null
        ? this.#sessions.get(memberId)
        : this.#sessionOfInstance(groupInstanceId)
    if (session === undefined) return ERROR.unknownMemberId
    return session.member.memberId === memberId ? ERROR.none : ERROR.fencedInstanceId
  }

  /** An administrator removes a static member by its instance id alone. */
  #leave({ memberId, groupInstanceId }: Identity): number {
    if (this.#promisedIds.delete(memberId)) return ERROR.none
    const id = memberId || (this.#sessionOfInstance(groupInstanceId)?.member.memberId ?? '')
    const errorCode = this.#identify({ memberId: id, groupInstanceId })
    if (errorCode === ERROR.none) this.#remove((session) => session.member.memberId === id)
    return errorCode
  }

  #expire(): void {
    for (const [id, untilMs] of this.#promisedIds) {
      if (untilMs <= this.#nowMs) this.#promisedIds.delete(id)
    }
    const isSyncOverdue = this.state === 'CompletingRebalance' && this.#phaseEndsAtMs <= this.#nowMs
    this.#remove(
      (session) =>
        session.ticket === undefined && (isSyncOverdue || session.expiresAtMs <= this.#nowMs),
    )
  }

  #remove(isGone: (session: MemberSession) => boolean): void {
    const gone = [...this.#sessions.values()].filter(isGone)
    for (const session of gone) {
      this.#reply(session, { errorCode: ERROR.unknownMemberId })
      this.#sessions.delete(session.member.memberId)
    }
    if (gone.length > 0) this.#prepareRebalance()
  }

  #prepareRebalance(): void {
    if (this.state === 'PreparingRebalance') return
    for (const session of this.#sessions.values()) {
      this.#reply(session, { errorCode: ERROR.rebalanceInProgress })
    }
    this.#isInitialDelay = this.state === 'Empty'
    this.#beginPhase('PreparingRebalance')
    if (this.#isInitialDelay) this.#phaseEndsAtMs = this.#nowMs + INITIAL_DELAY_MS
  }

  #completeJoinIfDue(): void {
    const isAbsent = (session: MemberSession) => session.ticket === undefined
    const isAwaited = this.#isInitialDelay || this.#promisedIds.size > 0
    const isComplete = !isAwaited && ![...this.#sessions.values()].some(isAbsent)
    if (!isComplete && this.#sessions.size > 0 && this.#nowMs < this.#phaseEndsAtMs) return
    // Static members stay until their session ends.
    this.#remove((session) => isAbsent(session) && session.member.groupInstanceId === null)
    const present = [...this.#sessions]
      .filter(([, session]) => !isAbsent(session))
      .map(([id]) => id)
    const leader = present.includes(this.#leader) ? this.#leader : present[0]
    this.#isInitialDelay = false
    if (leader !== undefined) {
      this.#beginGeneration(leader)
    } else if (this.#sessions.size > 0) {
      this.#beginPhase('PreparingRebalance')
    } else {
      this.state = 'Empty'
      this.#phaseEndsAtMs = Infinity
      this.#effects.push({ kind: 'save', membership: undefined })
    }
  }

  #beginGeneration(leader: string): void {
    this.#generationId++
    this.#leader = leader
    this.protocolName = electProtocol(this.members) ?? ''
    this.#beginPhase('CompletingRebalance')
    for (const session of this.#sessions.values())
      this.#reply(session, this.#joined(session.member))
  }

  #beginPhase(state: GroupState): void {
    const timeoutMs = this.members.reduce((ms, each) => Math.max(ms, each.rebalanceTimeoutMs), 0)
    this.state = state
    this.#phaseEndsAtMs = this.#nowMs + timeoutMs
  }

  #joined({ memberId }: GroupMember): GroupReply {
    const described = (member: GroupMember) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      metadata: metadataOf(member, this.protocolName),
    })
    return {
      errorCode: ERROR.none,
      generationId: this.#generationId,
      protocolType: this.protocolType,
      protocolName: this.protocolName,
      leader: this.#leader,
      memberId,
      members: memberId === this.#leader ? this.members.map(described) : [],
    }
  }

  #synced({ assignment }: GroupMember): GroupReply {
    const { protocolType, protocolName } = this
    return { errorCode: ERROR.none, protocolType, protocolName, assignment }
  }

  #save(): void {
    const { protocolType, protocolName, members } = this
    const generationId = this.#generationId
    const membership = { generationId, protocolType, protocolName, leader: this.#leader, members }
    this.#effects.push({ kind: 'save', membership })
  }

  #addSession(member: GroupMember, ticket: number | undefined): void {
    const expiresAtMs = this.#nowMs + member.sessionTimeoutMs
    this.#sessions.set(member.memberId, { member, expiresAtMs, ticket })
  }

  #sessionOfInstance(groupInstanceId: string | null): MemberSession | undefined {
    if (groupInstanceId === null) return undefined
    return [...this.#sessions.values()].find(
      ({ member }) => member.groupInstanceId === groupInstanceId,
    )
  }

  /** Answers the request of `session` that waits, if there is one. */
  #reply(session: MemberSession, reply: GroupReply): void {
    if (session.ticket === undefined) return
    this.#effects.push({ kind: 'reply', ticket: session.ticket, reply })
    session.ticket = undefined
    session.expiresAtMs = this.#nowMs + session.member.sessionTimeoutMs
  }
}
