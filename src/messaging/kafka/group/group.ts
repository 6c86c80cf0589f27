/**
 * A sans-IO consumer group for Kafka's classic protocol. All members join (PreparingRebalance), the
 * leader computes the assignment and sends it with SyncGroup (CompletingRebalance), and then
 * members send heartbeats (Stable). A new generation starts when a member joins, leaves or changes.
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

/** The member that a request claims to come from. */
export type Identity = { readonly memberId: string; readonly groupInstanceId: string | null }
type Claim = Identity & { readonly generationId: number }

/**
 * An input to `step`. Each request gets exactly one reply with its ticket, possibly in a later
 * step.
 */
export type GroupInput = { readonly kind: 'tick' } | (GroupRequest & { readonly ticket: number })

export type GroupRequest =
  | Join
  | { readonly kind: 'sync'; readonly request: Request<'SyncGroup'> }
  | { readonly kind: 'heartbeat'; readonly claim: Claim }
  | { readonly kind: 'leave'; readonly identity: Identity }
  /** Checks whether the sender may commit offsets. */
  | { readonly kind: 'commit'; readonly claim: Claim }

type Join = {
  readonly kind: 'join'
  /** The joining member. If `isNew` is set, it has a newly generated id. */
  readonly member: GroupMember
  readonly isNew: boolean
  readonly protocolType: string
  /** The version of the JoinGroup request. */
  readonly version: number
}

export type GroupReply = Response<'JoinGroup'> & Response<'SyncGroup'> & { errorCode: number }

export type GroupEffect =
  | { readonly kind: 'reply'; readonly ticket: number; readonly reply: GroupReply }
  /** Saves the membership. Undefined means that the group has become empty. */
  | { readonly kind: 'save'; readonly membership: Membership | undefined }

/**
 * Time for which an empty group waits after the first join, so that consumers that start together
 * share a rebalance.
 */
export const INITIAL_DELAY_MS = 300

/** Kafka's defaults for `group.min.session.timeout.ms` and `group.max.session.timeout.ms`. */
export const SESSION_TIMEOUT_MS = { min: 6_000, max: SESSION_MS_MAX }

/**
 * First JoinGroup version in which a new member must fetch its id first, so that a retried join
 * does not add a second member (KIP-394).
 */
const MEMBER_ID_REQUIRED_FROM = 4

/** First JoinGroup version whose response can tell the leader to skip the assignment. */
const SKIP_ASSIGNMENT_FROM = 9

type MemberSession = {
  member: GroupMember
  expiresAtMs: number
  /**
   * Ticket of the member's pending JoinGroup or SyncGroup. No heartbeats are needed while it is
   * set.
   */
  ticket: number | undefined
}

export class Group {
  state: GroupState = 'Empty'
  protocolType = ''
  protocolName = ''
  #generationId = 0
  #leader = ''
  readonly #sessions = new Map<string, MemberSession>()
  /** Member ids that were issued but have not joined yet, with their expiry times. */
  readonly #pendingIds = new Map<string, number>()
  /** Time at which the current rebalance phase stops waiting for members. */
  #phaseEndsAtMs = Infinity
  #isInitialDelay = false
  #nowMs = 0
  #effects: GroupEffect[] = []

  /** Members restored from `saved` get a full session timeout to find their new coordinator. */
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

  /** Approximate memory use. 0 means that the group can be dropped without losing state. */
  get sizeBytes(): number {
    const pendingBytes = this.#pendingIds.size * MEMBER_OVERHEAD_BYTES
    return this.members.reduce((sum, member) => sum + memberBytes(member), pendingBytes)
  }

  /** Time at which the next `tick` is due. */
  get deadlineMs(): number {
    let earliest = this.#phaseEndsAtMs
    for (const atMs of this.#pendingIds.values()) earliest = Math.min(earliest, atMs)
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

  /** Handles a request. Returns undefined if the reply is deferred. */
  #handle(input: GroupRequest, ticket: number): GroupReply | undefined {
    switch (input.kind) {
      case 'join':
        return this.#join(input, ticket)
      case 'sync':
        return this.#sync(input.request, ticket)
      case 'heartbeat':
        return { errorCode: this.#renewSession(input.claim, 'PreparingRebalance') }
      case 'leave':
        return { errorCode: this.#leave(input.identity) }
      case 'commit': {
        // Admin tools and consumers with manually assigned partitions have no generation.
        const isStandalone = input.claim.generationId < 0 && this.state === 'Empty'
        if (isStandalone) return { errorCode: ERROR.none }
        return { errorCode: this.#renewSession(input.claim, 'CompletingRebalance') }
      }
    }
  }

  #join(join: Join, ticket: number): GroupReply | undefined {
    const { member, isNew, protocolType, version } = join
    const { memberId, groupInstanceId } = member
    const existingSession = isNew
      ? this.#sessionOfInstance(groupInstanceId)
      : this.#sessions.get(memberId)
    if (!isNew && !this.#pendingIds.has(memberId)) {
      const errorCode = this.#checkIdentity(member)
      if (errorCode !== ERROR.none) return { errorCode, memberId }
    }
    const others = this.members.filter((other) => other !== existingSession?.member)
    const isOtherType = this.#sessions.size > 0 && protocolType !== this.protocolType
    if (protocolType === '' || isOtherType || sharedProtocols([member, ...others]).size === 0) {
      return { errorCode: ERROR.inconsistentGroupProtocol }
    }
    if (isNew && groupInstanceId === null && version >= MEMBER_ID_REQUIRED_FROM) {
      this.#pendingIds.set(memberId, this.#nowMs + member.sessionTimeoutMs)
      return { errorCode: ERROR.memberIdRequired, memberId }
    }
    this.#pendingIds.delete(memberId)
    this.protocolType = protocolType
    if (existingSession !== undefined) {
      const reply = isNew
        ? this.#replace(existingSession, join)
        : this.#rejoin(existingSession, member)
      if (reply !== undefined) return reply
    }
    this.#prepareRebalance()
    this.#addSession(member, ticket)
    return undefined
  }

  /**
   * Handles a known member's join. A member that only missed its response gets it again. Returns
   * undefined to rebalance, as when the leader rejoins a stable group.
   */
  #rejoin(session: MemberSession, member: GroupMember): GroupReply | undefined {
    this.#reply(session, { errorCode: ERROR.rebalanceInProgress })
    const isRetry =
      this.state === 'CompletingRebalance' ||
      (this.state === 'Stable' && member.memberId !== this.#leader)
    if (!isRetry || !haveSameProtocols(session.member, member)) return undefined
    return this.#joinReply(member)
  }

  /**
   * Replaces a restarted static member. In a stable group it keeps its partitions (KIP-345).
   * Returns undefined if the group must rebalance instead.
   */
  #replace(old: MemberSession, { member, version }: Join): GroupReply | undefined {
    const oldLeader = this.#leader
    this.#reply(old, { errorCode: ERROR.fencedInstanceId })
    this.#sessions.delete(old.member.memberId)
    if (oldLeader === old.member.memberId) this.#leader = member.memberId
    this.#addSession({ ...member, assignment: old.member.assignment }, undefined)
    if (this.state !== 'Stable' || electProtocol(this.members) !== this.protocolName) {
      return undefined
    }
    this.#save()
    // An older client cannot be told to skip the assignment. It gets the old leader id, so that it
    // does not act as the leader and compute an assignment that would be discarded.
    if (version < SKIP_ASSIGNMENT_FROM) {
      return { ...this.#joinReply(member), leader: oldLeader, members: [] }
    }
    return { ...this.#joinReply(member), skipAssignment: member.memberId === this.#leader }
  }

  #sync(request: Request<'SyncGroup'>, ticket: number): GroupReply | undefined {
    const errorCode = this.#renewSession(request, 'PreparingRebalance')
    const session = this.#sessions.get(request.memberId)
    if (errorCode !== ERROR.none || session === undefined) return { errorCode }
    const isConsistent =
      (request.protocolType ?? this.protocolType) === this.protocolType &&
      (request.protocolName ?? this.protocolName) === this.protocolName
    if (!isConsistent) return { errorCode: ERROR.inconsistentGroupProtocol }
    if (this.state === 'Stable') return this.#syncReply(session.member)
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
      this.#reply(session, this.#syncReply(session.member))
    }
    this.#save()
  }

  /**
   * Renews the session of a current-generation member, and returns its request's error code. The
   * code is `rebalanceInProgress` if the group is in `rejectedState`.
   */
  #renewSession(claim: Claim, rejectedState: GroupState): number {
    const errorCode = this.#checkIdentity(claim)
    const session = this.#sessions.get(claim.memberId)
    if (errorCode !== ERROR.none || session === undefined) return errorCode
    if (claim.generationId !== this.#generationId) return ERROR.illegalGeneration
    session.expiresAtMs = this.#nowMs + session.member.sessionTimeoutMs
    return this.state === rejectedState ? ERROR.rebalanceInProgress : ERROR.none
  }

  /** Returns `ERROR.none` if the identity belongs to a current member, or else an error code. */
  #checkIdentity({ memberId, groupInstanceId }: Identity): number {
    const session =
      groupInstanceId === null
        ? this.#sessions.get(memberId)
        : this.#sessionOfInstance(groupInstanceId)
    if (session === undefined) return ERROR.unknownMemberId
    return session.member.memberId === memberId ? ERROR.none : ERROR.fencedInstanceId
  }

  /** Removes a member. An administrator may identify a static member by its instance id alone. */
  #leave({ memberId, groupInstanceId }: Identity): number {
    if (this.#pendingIds.delete(memberId)) return ERROR.none
    const id = memberId || this.#sessionOfInstance(groupInstanceId)?.member.memberId || ''
    const errorCode = this.#checkIdentity({ memberId: id, groupInstanceId })
    if (errorCode === ERROR.none) this.#remove((session) => session.member.memberId === id)
    return errorCode
  }

  #expire(): void {
    for (const [id, untilMs] of this.#pendingIds) {
      if (untilMs <= this.#nowMs) this.#pendingIds.delete(id)
    }
    const isSyncOverdue = this.state === 'CompletingRebalance' && this.#phaseEndsAtMs <= this.#nowMs
    this.#remove((session) => {
      if (session.ticket !== undefined) return false
      return isSyncOverdue || session.expiresAtMs <= this.#nowMs
    })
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

  /** Ends the join phase once no member is awaited any more, or the phase's time is up. */
  #completeJoinIfDue(): void {
    const hasJoined = (session: MemberSession) => session.ticket !== undefined
    const expectsMoreMembers = this.#isInitialDelay || this.#pendingIds.size > 0
    const isIncomplete = expectsMoreMembers || ![...this.#sessions.values()].every(hasJoined)
    const canWait = this.#sessions.size > 0 && this.#nowMs < this.#phaseEndsAtMs
    if (isIncomplete && canWait) return
    // Remove the members that have not joined in time. Static members stay until their session
    // expires.
    this.#remove((session) => !hasJoined(session) && session.member.groupInstanceId === null)
    const joinedIds = [...this.#sessions]
      .filter(([, session]) => hasJoined(session))
      .map(([id]) => id)
    const leader = joinedIds.includes(this.#leader) ? this.#leader : joinedIds[0]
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
    for (const session of this.#sessions.values()) {
      this.#reply(session, this.#joinReply(session.member))
    }
  }

  #beginPhase(state: GroupState): void {
    const timeoutMs = this.members.reduce(
      (maxMs, member) => Math.max(maxMs, member.rebalanceTimeoutMs),
      0,
    )
    this.state = state
    this.#phaseEndsAtMs = this.#nowMs + timeoutMs
  }

  #joinReply({ memberId }: GroupMember): GroupReply {
    const describeMember = (member: GroupMember) => ({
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
      members: memberId === this.#leader ? this.members.map(describeMember) : [],
    }
  }

  #syncReply({ assignment }: GroupMember): GroupReply {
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

  /** Replies to the session's pending request, if there is one. */
  #reply(session: MemberSession, reply: GroupReply): void {
    if (session.ticket === undefined) return
    this.#effects.push({ kind: 'reply', ticket: session.ticket, reply })
    session.ticket = undefined
    session.expiresAtMs = this.#nowMs + session.member.sessionTimeoutMs
  }
}
