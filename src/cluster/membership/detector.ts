/**
 * The failure detector. Sans-IO: `step(input) → effects`. Time advances only with ticks, and only a
 * tick changes a member's state.
 *
 * 1. A node *hears* a peer while it receives the peer's frames. Every node reports which nodes it
 *    hears. Two nodes are in *contact* when each hears the other; a one-way link does not count.
 * 2. A member is *down* when a majority of the voters has no contact with it. Voters that this node
 *    does not hear are ignored. A broken link between two otherwise reachable nodes therefore marks
 *    neither as down, and an isolated node marks only itself as down.
 * 3. A late tick means that this node stalled, not that the others were silent. At most
 *    `TICK_TIME_MAX_MS` is counted between two ticks.
 * 4. A member is *steady* when this node and a majority of the voters have each seen it up for
 *    some time. That time doubles with each failure. A majority is required because a node that was
 *    cut off or has just started may have missed the failure.
 * 5. A node that withdraws because of a stalled disk reports that it hears no node. All nodes then
 *    see it as down, while its heartbeats still give the reason.
 * 6. A member with a slow disk stays up, but is not steady.
 * 7. A member that reports stalls may be silent for longer, unless a quorum of voters without
 *    stalls can take over. A failover among starved nodes only adds to their load.
 * 8. Right after a stall, this node marks no member as down that it hears, unless that member has
 *    withdrawn. The member's report that it does not hear this node may be due to the stall.
 * 9. A contact through a tunnel keeps a member from being suspected, but counts neither in rule 2
 *    nor for a vote or a relay. A node must not lead partitions through its only neighbor.
 */
import type { NodeId } from '../../base/ids.ts'
import { HARMFUL_STALL_MS, isStarved } from '../../base/stalls.ts'
import type { Progress } from '../partition/index.ts'
import { quorum } from '../rabia/index.ts'
import type { Heartbeat, Vitals } from '../wire/index.ts'
import type { DetectorEffect, DetectorInput } from './detector-step.ts'
import type { MemberHealth, MemberState } from './member-health.ts'
import {
  advanceSteadyWait,
  restartSteadyWait,
  type WatchedMember,
  watchMember,
} from './watched-member.ts'
import { type DiskWaits, Withdrawal } from './withdrawal.ts'

export class Detector {
  readonly #self: NodeId
  /** All members, including this node. */
  readonly #members = new Map<NodeId, WatchedMember>()
  readonly #withdrawal = new Withdrawal()
  #voters: readonly NodeId[] = []
  #isLeaving = false
  #progress: Progress = { tableVersion: 0, behind: '' }
  #vitals: Vitals | undefined
  #nowMs = 0
  #stalledAtMs = Number.NEGATIVE_INFINITY
  #lastHeartbeatJson = ''
  /** Time since this node sent its last heartbeat, including stalls. */
  #sinceHeartbeatMs = Number.POSITIVE_INFINITY

  constructor(self: NodeId) {
    this.#self = self
  }

  step(input: DetectorInput): readonly DetectorEffect[] {
    switch (input.kind) {
      case 'members':
        this.#setMembers(input.members, input.voters)
        return []
      case 'heard':
        this.#members.get(input.from)?.hearing.recordMessage(this.#nowMs)
        return []
      case 'heartbeat':
        this.#receiveHeartbeat(input.from, input.heartbeat, input.sinceTickMs)
        return []
      case 'refused':
        this.#members.get(input.peer)?.hearing.recordRefusal()
        return []
      case 'relieved': {
        const member = this.#members.get(input.member)
        if (member !== undefined) this.#recordFailure(input.member, member)
        return []
      }
      case 'connected':
        if (!this.#members.has(input.peer)) return []
        return [{ kind: 'send', to: [input.peer], heartbeat: this.#heartbeat() }]
      case 'accepted':
        this.#setRelay(input.peer, input.relay)
        return []
      case 'leave':
        this.#isLeaving = true
        return []
      case 'progress':
        this.#progress = input.progress
        return []
      case 'vitals':
        this.#setVitals(input.vitals)
        return []
      case 'tick':
        this.#nowMs += Math.min(input.elapsedMs, TICK_TIME_MAX_MS)
        this.#sinceHeartbeatMs += input.isBeat ? HEARTBEAT_MS : input.elapsedMs
        if (input.elapsedMs >= HARMFUL_STALL_MS) this.#stalledAtMs = this.#nowMs
        for (const { hearing } of this.#members.values()) hearing.tick(input.elapsedMs)
        this.#updateDisks(input.elapsedMs)
        return [...this.#sendHeartbeat(), ...this.#updateStates()]
    }
  }

  get isWithdrawn(): boolean {
    return this.#withdrawal.isWithdrawn
  }

  /** Returns the health of all members, including this node, sorted by id. */
  health(): readonly MemberHealth[] {
    const all = [...this.#members].map(([id, { hearing, state, lastHeartbeat, disk }]) => ({
      id,
      progress: id === this.#self ? this.#progress : lastHeartbeat?.progress,
      vitals: id === this.#self ? this.#vitals : lastHeartbeat?.vitals,
      state,
      isSteady: state === 'up' && this.#isSteady(id),
      isDiskSlow: disk.isSlow,
      silentMs: id === this.#self ? 0 : hearing.silentMs(this.#nowMs),
    }))
    return all.sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  /**
   * Returns how long the member has been continuously down, excluding stalls of this node. Returns
   * undefined for a node that is not a member.
   */
  downMs(id: NodeId): number | undefined {
    const member = this.#members.get(id)
    if (member === undefined) return undefined
    return member.state === 'down' ? this.#nowMs - member.stateSinceMs : 0
  }

  /** Reports whether this node is in contact with the member. New members start as in contact. */
  hasContactWith(id: NodeId): boolean {
    return this.#hasContact(this.#self, id) === true
  }

  /**
   * Reports whether the learner can become a voter: it is steady, and in contact with this node and
   * with enough voters to form a quorum that includes it. Voters that cannot reach each other could
   * not even agree to remove a voter.
   */
  isFitToVote(learner: NodeId): boolean {
    if (!this.#isHeardDirectlyBy(learner) || !this.#isSteady(learner)) return false
    const contacts = this.#voters.filter((voter) => this.#hasDirectContact(voter, learner))
    // Both counts include the learner.
    return contacts.length + 1 >= quorum(this.#voters.length + 1)
  }

  /**
   * Returns the members that can relay map calls to a `suspected` member. Empty for a member in any
   * other state.
   */
  relaysTo(id: NodeId): readonly NodeId[] {
    return this.#members.get(id)?.state === 'suspected' ? this.#neighborsOf(id) : NOBODY
  }

  /** Implements `TransportOptions.relaysFor`. A member that is down gets no tunnel. */
  tunnelRelaysTo(id: NodeId): readonly NodeId[] | undefined {
    const stateOf = (member: NodeId) => this.#members.get(member)?.state ?? 'down'
    if (stateOf(this.#self) === 'down' || stateOf(id) === 'down') return undefined
    if (stateOf(id) === 'leaving') return NOBODY
    return this.#neighborsOf(id).filter((relay) => stateOf(relay) === 'up')
  }

  /** Returns the relay through which `listener` has last reported to hear `sender`, if any. */
  relayOf(listener: NodeId, sender: NodeId): NodeId | undefined {
    if (listener === this.#self) return this.#members.get(sender)?.relay
    if (!this.#isHeard(listener)) return undefined
    const tunnels = this.#members.get(listener)?.lastHeartbeat?.vitals?.tunnels
    return tunnels?.find(({ from }) => from === sender)?.through
  }

  /** Reports whether `a` hears `b`. Returns undefined if `a` has not reported recently. */
  hears(a: NodeId, b: NodeId): boolean | undefined {
    if (a === this.#self) return !this.isWithdrawn && this.#isHeard(b)
    return this.#isHeard(a) ? this.#members.get(a)?.lastHeartbeat?.hears.has(b) : undefined
  }

  /** Returns the members that have confirmed direct contact with this node, and hear `id` directly. */
  #neighborsOf(id: NodeId): readonly NodeId[] {
    return [...this.#members.keys()].filter(
      (relay) =>
        this.#isHeardDirectlyBy(relay) && this.hears(relay, id) && !this.#isTunnelled(relay, id),
    )
  }

  #setMembers(members: readonly NodeId[], voters: readonly NodeId[]): void {
    this.#voters = voters
    for (const id of this.#members.keys()) {
      if (!members.includes(id)) this.#members.delete(id)
    }
    for (const id of members) {
      if (!this.#members.has(id)) this.#members.set(id, watchMember(this.#nowMs))
    }
  }

  #setVitals(vitals: Vitals): void {
    const all = [...this.#members].flatMap(([from, { relay }]) =>
      relay === undefined ? [] : { from, through: relay },
    )
    const tunnels = all.length === 0 ? undefined : all
    this.#vitals = { ...vitals, isWithdrawn: this.isWithdrawn, tunnels }
  }

  #setRelay(peer: NodeId, relay: NodeId | undefined): void {
    const member = this.#members.get(peer)
    if (member !== undefined) member.relay = relay
    if (this.#vitals !== undefined) this.#setVitals(this.#vitals)
  }

  #updateDisks(elapsedMs: number): void {
    if (this.#vitals === undefined) return
    this.#withdrawal.tick(elapsedMs, this.#diskWaits(this.#self))
    if (this.#vitals.isWithdrawn !== this.isWithdrawn) this.#setVitals(this.#vitals)
    for (const [id, member] of this.#members) {
      member.disk.tick(Math.min(elapsedMs, TICK_TIME_MAX_MS), this.#diskWaits(id))
      if (member.disk.isSlow) this.#recordFailure(id, member)
    }
  }

  #diskWaits(memberId: NodeId): DiskWaits {
    const others = this.#voters.filter((id) => id !== memberId)
    const othersMs = others.flatMap((id) => this.#diskWaitMs(id) ?? [])
    return { ownMs: this.#diskWaitMs(memberId) ?? 0, othersMs, voters: this.#voters.length }
  }

  /**
   * Returns a member's disk wait time; undefined for a peer that is down or has not reported yet.
   */
  #diskWaitMs(id: NodeId): number | undefined {
    const vitals = this.#vitalsOf(id)
    if (vitals === undefined) return undefined
    return vitals.diskWaitMs ?? 0
  }

  /** Returns a member's vitals; undefined for a peer that is down or has not reported yet. */
  #vitalsOf(id: NodeId): Vitals | undefined {
    if (id === this.#self) return this.#vitals
    const member = this.#members.get(id)
    return member?.state === 'down' ? undefined : member?.lastHeartbeat?.vitals
  }

  #hasQuorumWithoutStalls(): boolean {
    const present = this.#voters.filter((id) => id === this.#self || this.#isHeard(id))
    const reports = present.flatMap((id) => this.#vitalsOf(id) ?? [])
    const unstarved = reports.filter(({ stalls }) => !isStarved(stalls))
    return unstarved.length >= quorum(this.#voters.length)
  }

  #receiveHeartbeat(from: NodeId, { hears, steady, ...rest }: Heartbeat, sinceTickMs = 0): void {
    const member = this.#members.get(from)
    if (member === undefined) return
    member.hearing.recordMessage(this.#nowMs, Math.min(sinceTickMs, TICK_TIME_MAX_MS))
    member.lastHeartbeat = {
      atMs: this.#nowMs,
      hears: new Set(hears),
      steady: new Set(steady),
      ...rest,
    }
    const needsGrace = isStarved(rest.vitals?.stalls) && !this.#hasQuorumWithoutStalls()
    member.hearing.setGrace(needsGrace)
  }

  /**
   * Sends a heartbeat when one is due or its content has changed. After a stall of this node it is
   * sent immediately, because another stall may follow.
   */
  #sendHeartbeat(): readonly DetectorEffect[] {
    const peers = [...this.#members.keys()].filter((id) => id !== this.#self)
    const heartbeat = this.#heartbeat()
    const json = JSON.stringify(heartbeat)
    const isDue = this.#sinceHeartbeatMs >= HEARTBEAT_MS
    const hasChanged = json !== this.#lastHeartbeatJson
    if (peers.length === 0) return []
    if (!isDue && !hasChanged) return []
    this.#lastHeartbeatJson = json
    this.#sinceHeartbeatMs = 0
    return [{ kind: 'send', to: peers, heartbeat }]
  }

  #heartbeat(): Heartbeat {
    const steady = [...this.#members.keys()].filter((id) => this.#isSteadyLocally(id))
    return {
      hears: this.isWithdrawn ? NOBODY : this.#heardPeers(),
      steady,
      isLeaving: this.#isLeaving,
      progress: this.#progress,
      vitals: this.#vitals,
    }
  }

  #heardPeers(): readonly NodeId[] {
    return [...this.#members.keys()].filter((id) => id !== this.#self && this.#isHeard(id))
  }

  #isHeard(id: NodeId): boolean {
    return this.#members.get(id)?.hearing.isHeard(this.#nowMs) ?? false
  }

  #updateStates(): readonly DetectorEffect[] {
    const effects: DetectorEffect[] = []
    for (const [id, member] of this.#members) {
      const without = this.#voters.filter((voter) => this.#hasDirectContact(voter, id) === false)
      const state = this.#stateOf(id, without.length)
      if (state !== member.state) {
        const silentMs = id === this.#self ? 0 : member.hearing.silentMs(this.#nowMs)
        effects.push({ kind: 'changed', id, state, was: member.state, without, silentMs })
        if (state === 'down') this.#recordFailure(id, member)
        member.state = state
        member.stateSinceMs = this.#nowMs
      }
    }
    for (const member of this.#members.values()) advanceSteadyWait(member, this.#nowMs)
    return effects
  }

  #recordFailure(id: NodeId, member: WatchedMember): void {
    restartSteadyWait(member, this.#nowMs, this.#announcesStop(id))
  }

  #stateOf(id: NodeId, votersWithoutContact: number): MemberState {
    const isCutOff = this.#voters.length > 0 && votersWithoutContact >= quorum(this.#voters.length)
    if (isCutOff && !this.#awaitsNewReport(id)) return 'down'
    if (this.#hasContact(this.#self, id) === false) return 'suspected'
    return this.#announcesStop(id) ? 'leaving' : 'up'
  }

  /**
   * Reports whether this node has stalled so recently that the member's report may be outdated
   * (rule 8). That does not apply to a withdrawn member, which drops its contacts deliberately.
   */
  #awaitsNewReport(id: NodeId): boolean {
    if (id === this.#self || this.#nowMs - this.#stalledAtMs > CONTACT_PROOF_MS) return false
    const vitals = this.#vitalsOf(id)
    return vitals !== undefined && !vitals.isWithdrawn && this.#isHeard(id)
  }

  #announcesStop(id: NodeId): boolean {
    if (id === this.#self) return this.#isLeaving
    return this.#members.get(id)?.lastHeartbeat?.isLeaving ?? false
  }

  /**
   * Reports whether the member has stated within the last second that it hears this node, without
   * a tunnel. A member can be `up` without this proof, because new members start as heard.
   */
  #isHeardDirectlyBy(id: NodeId): boolean {
    const lastHeartbeat = this.#members.get(id)?.lastHeartbeat
    if (lastHeartbeat === undefined || this.#nowMs - lastHeartbeat.atMs > CONTACT_PROOF_MS)
      return false
    return lastHeartbeat.hears.has(this.#self) && !this.#isTunnelled(this.#self, id)
  }

  /**
   * Reports whether a voter and a member hear each other, as far as this node knows. Returns
   * undefined if this node has no recent report from the voter, unless the member is this node.
   */
  #hasContact(voter: NodeId, id: NodeId): boolean | undefined {
    if (voter === id) return true
    const voterHearsMember = this.hears(voter, id)
    const memberHearsVoter = this.hears(id, voter)
    const hasReport = voterHearsMember !== undefined || id === this.#self
    if (!hasReport) return undefined
    return voterHearsMember !== false && memberHearsVoter !== false
  }

  /** Like `#hasContact`, but a tunnel in either direction does not count. */
  #hasDirectContact(voter: NodeId, id: NodeId): boolean | undefined {
    return this.#hasContact(voter, id) && !this.#isTunnelled(voter, id)
  }

  #isTunnelled(a: NodeId, b: NodeId): boolean {
    return this.relayOf(a, b) !== undefined || this.relayOf(b, a) !== undefined
  }

  #isSteady(id: NodeId): boolean {
    const agreeing = this.#voters.filter((voter) => {
      if (voter === this.#self) return this.#isSteadyLocally(id)
      return this.#isHeard(voter) && this.#members.get(voter)?.lastHeartbeat?.steady.has(id)
    })
    // This node must agree too, because the other voters' reports may be slightly outdated.
    return this.#isSteadyLocally(id) && agreeing.length >= quorum(this.#voters.length)
  }

  /** Reports whether the member is steady according to this node's own observations. */
  #isSteadyLocally(id: NodeId): boolean {
    const { upSinceMs = 0, steadyAfterMs = 0 } = this.#members.get(id) ?? {}
    return this.#nowMs - upSinceMs >= steadyAfterMs
  }
}

const NOBODY: readonly NodeId[] = []

/** Heartbeat interval. Heartbeats are cheap, and many fit into the failure timeout. */
const HEARTBEAT_MS = 200

/**
 * Time for which a heartbeat proves contact. Five intervals tolerate delays on a busy node, while a
 * failed link still stops counting quickly.
 */
const CONTACT_PROOF_MS = 1_000

/**
 * Maximum time counted per tick, which is the longest rest between two ticks. A lower limit would slow
 * detection on a busy machine, and a higher limit would count this node's stalls as silence.
 */
const TICK_TIME_MAX_MS = 200
