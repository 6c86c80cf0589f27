/**
 * The failure detector. Sans-IO: `step(input) → effects`. Time passes only by ticks, and only a
 * tick changes a member's state.
 *
 * 1. Every node reports to the others which nodes it hears. Two nodes are in *contact* when each
 *    hears the other; a one-way link does not count.
 * 2. A member is *down* when a majority of the voters has no contact with it. Voters that this node
 *    does not hear are ignored. So a cut between two nodes that others reach is no failure of
 *    either, and an isolated node finds only itself down.
 * 3. A late tick is a stall of this node, not silence of the others: at most `STRIDE_MAX_MS` counts
 *    between two ticks.
 * 4. A member is *steady* when a majority of the voters, and this node, has not seen it down for a
 *    while, which doubles with each time it was. A majority, since a node that was cut off or has
 *    just started has not seen what happened.
 * 5. A node that withdraws for its stalled disk reports that it hears nobody. So it is down for
 *    all, also for nodes up to 0.3.0, while its heartbeats still say why.
 * 6. A member with a slow disk stays up, but is not steady.
 */
import type { NodeId } from '../../base/ids.ts'
import type { Progress } from '../partition/index.ts'
import { quorum } from '../rabia/index.ts'
import type { Heartbeat, Vitals } from '../wire/index.ts'
import type { MemberHealth, MemberState } from './member-health.ts'
import { SilenceLimit } from './silence-limit.ts'
import { SlowDisk } from './slow-disk.ts'
import { type DiskWaits, Withdrawal } from './withdrawal.ts'

export class Detector {
  readonly #self: NodeId
  /** This node itself is among them. */
  readonly #members = new Map<NodeId, Watched>()
  readonly #withdrawal = new Withdrawal()
  #voters: readonly NodeId[] = []
  #isLeaving = false
  #progress: Progress = { tableVersion: 0, behind: '' }
  #vitals: Vitals | undefined
  #nowMs = 0
  #lastSent = ''
  /** Time since the last heartbeat of this node, stalls included. */
  #mutedMs = Number.POSITIVE_INFINITY

  constructor(self: NodeId) {
    this.#self = self
  }

  step(input: DetectorInput): readonly DetectorEffect[] {
    switch (input.kind) {
      case 'members':
        this.#setMembers(input.members, input.voters)
        return []
      case 'heard':
        this.#members.get(input.from)?.hearing.heard(this.#nowMs)
        return []
      case 'heartbeat':
        this.#hear(input.from, input.heartbeat)
        return []
      case 'refused':
        this.#members.get(input.peer)?.hearing.refused()
        return []
      case 'relieved': {
        const member = this.#members.get(input.member)
        if (member !== undefined) this.#fall(input.member, member)
        return []
      }
      case 'connected':
        if (!this.#members.has(input.peer)) return []
        return [{ kind: 'send', to: [input.peer], heartbeat: this.#heartbeat() }]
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
        this.#nowMs += Math.min(input.elapsedMs, STRIDE_MAX_MS)
        this.#mutedMs += input.elapsedMs
        this.#reviewDisks(input.elapsedMs)
        return [...this.#sendHeartbeat(), ...this.#review()]
    }
  }

  get isWithdrawn(): boolean {
    return this.#withdrawal.isWithdrawn
  }

  /** All members as this node sees them, itself included; ascending by id. */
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
   * How long this node has seen the member down without a break, its own stalls left out. Undefined
   * for a node that is no member.
   */
  downMs(id: NodeId): number | undefined {
    const member = this.#members.get(id)
    if (member === undefined) return undefined
    return member.state === 'down' ? this.#nowMs - member.stateSinceMs : 0
  }

  /** Whether this node and the member hear each other. New members count as heard at first. */
  hasContactWith(id: NodeId): boolean {
    return this.#hasContact(this.#self, id) === true
  }

  /**
   * Whether the learner could get a vote: it is steady, and in contact with this node and with
   * enough voters for a quorum that includes it. Voters that do not reach each other could not even
   * decide to remove one.
   */
  isFitToVote(learner: NodeId): boolean {
    if (!this.#isHeardBy(learner) || !this.#isSteady(learner)) return false
    const contacts = this.#voters.filter((voter) => this.#hasContact(voter, learner) === true)
    return contacts.length + 1 >= quorum(this.#voters.length + 1)
  }

  /**
   * Members that can relay to a `suspected` one: each is provably in contact with this node and
   * hears the other. Empty for a member in any other state.
   */
  relaysTo(id: NodeId): readonly NodeId[] {
    if (this.#members.get(id)?.state !== 'suspected') return NOBODY
    return [...this.#members.keys()].filter(
      (relay) => this.#isHeardBy(relay) && this.hears(relay, id) === true,
    )
  }

  /** Whether `a` hears `b`; undefined when `a` has not reported lately. */
  hears(a: NodeId, b: NodeId): boolean | undefined {
    if (a === this.#self) return !this.isWithdrawn && this.#isHeard(b)
    return this.#isHeard(a) ? this.#members.get(a)?.lastHeartbeat?.hears.has(b) : undefined
  }

  #setMembers(members: readonly NodeId[], voters: readonly NodeId[]): void {
    this.#voters = voters
    for (const id of this.#members.keys()) if (!members.includes(id)) this.#members.delete(id)
    for (const id of members) {
      if (this.#members.has(id)) continue
      this.#members.set(id, {
        hearing: new SilenceLimit(this.#nowMs),
        lastHeartbeat: undefined,
        disk: new SlowDisk(),
        state: 'up',
        stateSinceMs: this.#nowMs,
        sinceMs: this.#nowMs,
        steadyMs: STEADY_MS,
      })
    }
  }

  #setVitals(vitals: Vitals): void {
    this.#vitals = { ...vitals, isWithdrawn: this.isWithdrawn }
  }

  #reviewDisks(elapsedMs: number): void {
    if (this.#vitals === undefined) return
    this.#withdrawal.tick(elapsedMs, this.#diskWaits(this.#self))
    if (this.#vitals.isWithdrawn !== this.isWithdrawn) this.#setVitals(this.#vitals)
    for (const [id, member] of this.#members) {
      member.disk.tick(Math.min(elapsedMs, STRIDE_MAX_MS), this.#diskWaits(id))
      if (member.disk.isSlow) this.#fall(id, member)
    }
  }

  #diskWaits(of: NodeId): DiskWaits {
    const others = this.#voters.filter((id) => id !== of)
    const othersMs = others.flatMap((id) => this.#diskWaitMs(id) ?? [])
    return { ownMs: this.#diskWaitMs(of) ?? 0, othersMs, voters: this.#voters.length }
  }

  /** Undefined for another member that is down, or has not reported yet. */
  #diskWaitMs(id: NodeId): number | undefined {
    const { state, lastHeartbeat } = this.#members.get(id) ?? {}
    const reported = state === 'down' ? undefined : lastHeartbeat?.vitals
    const vitals = id === this.#self ? this.#vitals : reported
    return vitals && (vitals.diskWaitMs ?? 0)
  }

  #hear(from: NodeId, { hears, steady, ...rest }: Heartbeat): void {
    const member = this.#members.get(from)
    if (member === undefined) return
    member.hearing.heard(this.#nowMs)
    member.lastHeartbeat = {
      atMs: this.#nowMs,
      hears: new Set(hears),
      steady: new Set(steady),
      ...rest,
    }
  }

  /**
   * Regularly, and at once after a change or a stall of this node, since another stall may follow.
   */
  #sendHeartbeat(): readonly DetectorEffect[] {
    const peers = [...this.#members.keys()].filter((id) => id !== this.#self)
    const heartbeat = this.#heartbeat()
    const text = JSON.stringify(heartbeat)
    const isDue = this.#mutedMs >= HEARTBEAT_MS
    if (peers.length === 0 || (!isDue && text === this.#lastSent)) return []
    this.#lastSent = text
    this.#mutedMs = 0
    return [{ kind: 'send', to: peers, heartbeat }]
  }

  #heartbeat(): Heartbeat {
    const steady = [...this.#members.keys()].filter((id) => this.#holdsSteady(id))
    return {
      hears: this.isWithdrawn ? NOBODY : this.#heard(),
      steady,
      isLeaving: this.#isLeaving,
      progress: this.#progress,
      vitals: this.#vitals,
    }
  }

  #heard(): readonly NodeId[] {
    return [...this.#members.keys()].filter((id) => id !== this.#self && this.#isHeard(id))
  }

  #isHeard(id: NodeId): boolean {
    return this.#members.get(id)?.hearing.isHeard(this.#nowMs) ?? false
  }

  #review(): readonly DetectorEffect[] {
    const effects: DetectorEffect[] = []
    for (const [id, member] of this.#members) {
      const without = this.#voters.filter((voter) => this.#hasContact(voter, id) === false)
      const state = this.#stateOf(id, without.length)
      if (state !== member.state) {
        const silentMs = id === this.#self ? 0 : member.hearing.silentMs(this.#nowMs)
        effects.push({ kind: 'changed', id, state, was: member.state, without, silentMs })
        if (state === 'down') this.#fall(id, member)
        member.state = state
        member.stateSinceMs = this.#nowMs
      }
    }
    for (const member of this.#members.values()) {
      const isUnsteady = member.state === 'down' || member.state === 'leaving'
      if (isUnsteady) member.sinceMs = this.#nowMs
      else if (this.#nowMs - member.sinceMs >= CALM_MS) member.steadyMs = STEADY_MS
    }
    return effects
  }

  /**
   * Restarts the wait until the member is steady. The wait doubles, unless this is still the same
   * failure (`FALL_MS`) or the member has stopped by plan.
   */
  #fall(id: NodeId, member: Watched): void {
    const isNew = this.#nowMs - member.sinceMs >= FALL_MS
    if (isNew && !this.#announcesStop(id))
      member.steadyMs = Math.min(2 * member.steadyMs, STEADY_MAX_MS)
    member.sinceMs = this.#nowMs
  }

  #stateOf(id: NodeId, withoutContact: number): MemberState {
    if (this.#voters.length > 0 && withoutContact >= quorum(this.#voters.length)) return 'down'
    if (this.#hasContact(this.#self, id) === false) return 'suspected'
    return this.#announcesStop(id) ? 'leaving' : 'up'
  }

  #announcesStop(id: NodeId): boolean {
    if (id === this.#self) return this.#isLeaving
    return this.#members.get(id)?.lastHeartbeat?.isLeaving ?? false
  }

  /**
   * Whether the member has reported within the last second that it hears this node, which proves
   * contact. A member can be `up` without it, since all count as heard at first.
   */
  #isHeardBy(id: NodeId): boolean {
    const lastHeartbeat = this.#members.get(id)?.lastHeartbeat
    if (lastHeartbeat === undefined || this.#nowMs - lastHeartbeat.atMs > PROOF_MS) return false
    return lastHeartbeat.hears.has(this.#self)
  }

  /**
   * Whether a voter and a member hear each other, as far as this node knows; undefined when the
   * voter is ignored.
   */
  #hasContact(voter: NodeId, id: NodeId): boolean | undefined {
    if (voter === id) return true
    const there = this.hears(voter, id)
    const back = this.hears(id, voter)
    const isKnown = there !== undefined || id === this.#self
    return isKnown ? there !== false && back !== false : undefined
  }

  #isSteady(id: NodeId): boolean {
    const holding = this.#voters.filter((voter) =>
      voter === this.#self
        ? this.#holdsSteady(id)
        : this.#isHeard(voter) && this.#members.get(voter)?.lastHeartbeat?.steady.has(id),
    )
    // Reports of others may be a moment old.
    return this.#holdsSteady(id) && holding.length >= quorum(this.#voters.length)
  }

  /** Whether the member is steady by this node's own observations. */
  #holdsSteady(id: NodeId): boolean {
    const { sinceMs = 0, steadyMs = 0 } = this.#members.get(id) ?? {}
    return this.#nowMs - sinceMs >= steadyMs
  }
}

/**
 * - `members`: the current members, and which of them vote. New ones count as heard at first.
 * - `heard`: a frame of a member has arrived, whatever it says.
 * - `heartbeat`: one of those, with what it says.
 * - `refused`: the machine of `peer` has answered that nobody listens on its port.
 * - `relieved`: its roles were given to others, which found it down, leaving or full; this node
 *   accepts that.
 * - `connected`: what this node sends reaches `peer` from now on.
 * - `leave`: this node is about to stop, and announces it from now on.
 * - `progress`: of the replicas of this node.
 * - `tick`: the time since the tick before.
 */
export type DetectorInput =
  | {
      readonly kind: 'members'
      readonly members: readonly NodeId[]
      readonly voters: readonly NodeId[]
    }
  | { readonly kind: 'heard'; readonly from: NodeId }
  | { readonly kind: 'heartbeat'; readonly from: NodeId; readonly heartbeat: Heartbeat }
  | { readonly kind: 'refused'; readonly peer: NodeId }
  | { readonly kind: 'relieved'; readonly member: NodeId }
  | { readonly kind: 'connected'; readonly peer: NodeId }
  | { readonly kind: 'leave' }
  | { readonly kind: 'progress'; readonly progress: Progress }
  | { readonly kind: 'vitals'; readonly vitals: Vitals }
  | { readonly kind: 'tick'; readonly elapsedMs: number }

/**
 * - `send`: to each of `to`, best effort.
 * - `changed`: this node sees a member in another state; `without` are the voters that have no
 *   contact with it.
 */
export type DetectorEffect =
  | { readonly kind: 'send'; readonly to: readonly NodeId[]; readonly heartbeat: Heartbeat }
  | {
      readonly kind: 'changed'
      readonly id: NodeId
      readonly state: MemberState
      readonly was: MemberState
      readonly without: readonly NodeId[]
      readonly silentMs: number
    }

type Watched = {
  readonly hearing: SilenceLimit
  readonly disk: SlowDisk
  /** In its last heartbeat. */
  lastHeartbeat:
    | {
        readonly atMs: number
        readonly hears: ReadonlySet<NodeId>
        readonly steady: ReadonlySet<NodeId>
        readonly isLeaving: boolean
        readonly progress: Progress
        readonly vitals: Vitals | undefined
      }
    | undefined
  state: MemberState
  stateSinceMs: number
  /** Since when it has been neither down nor leaving. */
  sinceMs: number
  steadyMs: number
}

const NOBODY: readonly NodeId[] = []

/** Many of them fit into the time after which a silent peer is down, and they cost nothing. */
const HEARTBEAT_MS = 200

/** Five heartbeats: a busy node delays some, and a failed link must soon stop counting. */
const PROOF_MS = 1_000

/**
 * Several of the owner's ticks: less would be slow on a busy machine, more would count a stall of
 * this node.
 */
const STRIDE_MAX_MS = 200

/** About the time that a start takes; twice this after the first failure. */
const STEADY_MS = 3_000

/**
 * Going down again within this time is the same failure: not all nodes have noticed that it was
 * over.
 */
const FALL_MS = 1_000

/** A node that keeps falling gets its roles back once a minute at most. */
const STEADY_MAX_MS = 60_000

/** After this time earlier failures are forgotten. */
const CALM_MS = 300_000
