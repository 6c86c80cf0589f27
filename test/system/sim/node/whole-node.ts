/**
 * One life of a node above its log: detector, partition directory, replicas and coordinator, all as shipped, joined as the
 * drivers of the product join them.
 */
import type { NodeId } from '../../../../src/base/ids.ts'
import type { ControlStore } from '../../../../src/base/port.ts'
import { ReplicatedControlStore } from '../../../../src/cluster/control/replicated-store.ts'
import { Detector } from '../../../../src/cluster/membership/detector.ts'
import type { DetectorInput } from '../../../../src/cluster/membership/detector-step.ts'
import { conditionsOf, progressOf } from '../../../../src/cluster/membership/member-condition.ts'
import { PartitionDirectory } from '../../../../src/cluster/partition/directory.driver.ts'
import { partitionSet, ROLES_TICK_MS } from '../../../../src/cluster/partition/index.ts'
import { type Effect, quorum } from '../../../../src/cluster/rabia/index.ts'
import { Moves } from '../../../../src/cluster/rebalance/index.ts'
import type { EngineTwin } from '../../../cluster/map/replica-node.ts'
import type { RabiaMachine } from '../cluster.ts'
import type { Random } from '../random.ts'
import { MILLISECOND } from '../world.ts'
import type { SimulatedControl } from './control.ts'
import { type CallResult, Coordinator, type MapRequest } from './coordinator.ts'
import { REPLACE_AFTER_MS } from './moves.ts'
import type { Platform } from './platform.ts'
import { ReplicaSet } from './replica-set.ts'

export class WholeNode {
  readonly id: NodeId
  readonly detector: Detector
  readonly directory: PartitionDirectory
  readonly replicas: ReplicaSet
  readonly coordinator: Coordinator
  readonly engine: EngineTwin
  readonly #platform: Platform
  readonly #machine: RabiaMachine
  readonly #state: SimulatedControl
  readonly #control: ReplicatedControlStore
  readonly #random: Random
  readonly #moves: Moves
  #membersEpoch = 0
  #tickedUs: number
  #ticks = 0
  #writes = 0
  /** Of the own replicas. */
  #said = ''

  constructor(
    platform: Platform,
    machine: RabiaMachine,
    state: SimulatedControl,
    engine: EngineTwin,
  ) {
    const self = machine.name as NodeId
    this.id = self
    this.engine = engine
    this.#platform = platform
    this.#machine = machine
    this.#state = state
    this.#random = machine.random.split(`node ${machine.life}`)
    this.#tickedUs = machine.world.now
    this.detector = new Detector(self)
    this.#control = new ReplicatedControlStore({
      node: self,
      boot: `${machine.life}`,
      machine: state,
      input: (input) => machine.input(input),
    })
    this.#moves = this.#newMoves()
    this.directory = new PartitionDirectory({
      nextMove: (...it) => this.#moves.next(...it),
      self,
      isAlone: false,
      read: (key) => state.state.get(key),
      control: { write: (...it) => this.#write(...it) } as ControlStore,
      relieved: (member) => this.#detect({ kind: 'relieved', member }),
      report: (_, message) => machine.world.trace(`${self} ${message}`),
    })
    this.replicas = new ReplicaSet({
      machine,
      engine,
      partitions: platform.partitions,
      send: (to, bytes) => platform.send(self, to, (node) => node.replicas.receive(self, bytes)),
      changed: (partition, role, epoch) => platform.roleChanged(self, partition, role, epoch),
      broken: () => platform.diskFailed(self),
      refused: () => platform.diskRefused(),
    })
    this.coordinator = this.#newCoordinator()
    this.directory.follow((table) => {
      this.#configure()
      this.#moves.follow(table)
    })
    this.directory.refresh()
    machine.after(this.#random.int(0, TICK_US), () => this.#tick())
  }

  /** What the log of this node does. */
  take(effect: Effect): void {
    this.#control.take(effect)
    if (effect.kind !== 'applied' && effect.kind !== 'restored') return
    const lagUs = this.#platform.lagUsOf(this.id)
    if (lagUs === 0) this.#refresh()
    else this.#machine.after(lagUs, () => this.#refresh())
  }

  /** What this node says from now on reaches `peer`. */
  connected(peer: NodeId): void {
    this.#detect({ kind: 'connected', peer })
  }

  /** Something has arrived from `peer`. */
  heard(peer: NodeId): void {
    this.#detect({ kind: 'heard', from: peer })
  }

  /** Whether anything waits for the log to answer. */
  get isWriting(): boolean {
    return this.#writes > 0
  }

  async #write(...it: Parameters<ControlStore['write']>): ReturnType<ControlStore['write']> {
    this.#writes++
    try {
      return await this.#control.write(...it)
    } finally {
      this.#writes--
    }
  }

  #refresh(): void {
    this.directory.refresh()
    this.#platform.noteTable(this)
  }

  /** The simulated partitions have no chunks. */
  #newMoves(): Moves {
    const { id: self } = this
    const platform = this.#platform
    const moves = new Moves({
      self,
      replaceAfterMs: REPLACE_AFTER_MS,
      isEnabled: () => platform.hasMoves,
      send: (peers, report) => {
        for (const to of peers) platform.send(self, to, (node) => node.#moves.receive(self, report))
      },
      report: (_, message) => this.#machine.world.trace(`${self} ${message}`),
    })
    moves.start({
      hasRecords: (partition) => this.replicas.hasReachedEpoch(partition),
      isEventualPending: () => false,
      chunks: () => ({ bytes: 0, missingBytes: 0, isComplete: true }),
      disk: () => undefined,
    })
    return moves
  }

  #removeCopies(): void {
    for (const partition of this.#platform.partitions) {
      const row = this.directory.row(partition)
      if (row && this.replicas.removeIfGone(partition, row))
        this.#platform.removed(this.id, partition)
    }
  }

  #newCoordinator(): Coordinator {
    const { id } = this
    return new Coordinator({
      machine: this.#machine,
      engine: this.engine,
      replicas: this.replicas,
      primaryOf: (partition) => this.directory.row(partition)?.primary,
      call: (to: NodeId, call: number, request: MapRequest) =>
        this.#platform.send(id, to, (node) => node.coordinator.called(id, call, request)),
      answer: (to: NodeId, call: number, result: CallResult) =>
        this.#platform.send(id, to, (node) => node.coordinator.answered(call, result)),
      acknowledged: (partition) => this.#platform.acknowledged(id, partition),
    })
  }

  #configure(): void {
    for (const partition of this.#platform.partitions) {
      const row = this.directory.row(partition)
      if (row !== undefined) this.replicas.configure(partition, row)
    }
  }

  #tick(): void {
    const { now } = this.#machine.world
    this.#machine.after(TICK_US * (1 + this.#random.next() / 10), () => this.#tick())
    this.#control.tick()
    this.#updateMembers()
    this.#knock()
    if (++this.#ticks % REPLICA_TICKS === 0) this.replicas.tick()
    if (this.#ticks % ROLES_TICKS !== 0) return
    const elapsedMs = ((now - this.#tickedUs) * this.#machine.clockRate) / MILLISECOND
    this.#tickedUs = now
    this.#sayProgress()
    this.#detect({ kind: 'tick', elapsedMs })
    const health = this.detector.health()
    const voters = this.#state.voterSet().members
    const situation = { conditions: conditionsOf(health), progress: progressOf(health), voters }
    const heard = health.filter(({ silentMs }) => silentMs < SILENCE_MS)
    const hasQuorum = heard.length >= quorum(voters.length)
    this.#moves.tick(situation.conditions, hasQuorum)
    this.directory.tick(situation, () => hasQuorum)
    if (this.#platform.hasMoves) this.#removeCopies()
  }

  #updateMembers(): void {
    const { membership } = this.#state
    if (membership.epoch === this.#membersEpoch) return
    this.#membersEpoch = membership.epoch
    const members = membership.snapshot().members.map(({ id }) => id)
    this.#detect({ kind: 'members', members, voters: this.#state.voterSet().members })
  }

  /** Dials whoever is not there; some machines answer that nobody listens. */
  #knock(): void {
    if (this.#ticks % KNOCK_TICKS !== 0) return
    for (const peer of this.#platform.cluster.roster) {
      if (this.#platform.isRefusing(this.id, peer)) this.#detect({ kind: 'refused', peer })
    }
  }

  #sayProgress(): void {
    const partitions = this.replicas.behind()
    const tableVersion = this.directory.table?.version ?? 0
    const said = `${tableVersion} ${[...partitions]}`
    if (said === this.#said) return
    this.#said = said
    const behind = partitionSet(partitions)
    this.#detect({ kind: 'progress', progress: { tableVersion, behind } })
  }

  #detect(input: DetectorInput): void {
    const self = this.id
    for (const effect of this.detector.step(input)) {
      if (effect.kind === 'changed') {
        this.#machine.world.trace(`${self} sees ${effect.id} ${effect.state}`)
        continue
      }
      const { heartbeat } = effect
      for (const to of effect.to) {
        this.#platform.send(self, to, (node) =>
          node.#detect({ kind: 'heartbeat', from: self, heartbeat }),
        )
      }
    }
  }
}

const TICK_MS = 20
const TICK_US = TICK_MS * MILLISECOND
const REPLICA_TICKS = 5
const ROLES_TICKS = ROLES_TICK_MS / TICK_MS
const KNOCK_TICKS = 10
/** Whoever was heard since can be written to. */
const SILENCE_MS = 1_500
