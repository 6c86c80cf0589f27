/** The replicas of one life of a node: the shipped cores over an engine that keeps what was committed. */
import type { NodeId, PartitionId } from '../../../../src/base/ids.ts'
import { decodeParcel, encodeParcel } from '../../../../src/cluster/map/host/replica-codec.ts'
import { partitionRange, prefixEnd, recordPrefix } from '../../../../src/cluster/map/key.ts'
import type { ReplicaBounds } from '../../../../src/cluster/map/replica/bound.ts'
import type {
  ClientReply,
  Placement,
  ReplicaEffect,
  ReplicaInput,
  Role,
} from '../../../../src/cluster/map/replica/effect.ts'
import { recoverHistory } from '../../../../src/cluster/map/replica/history.ts'
import { readPromise } from '../../../../src/cluster/map/replica/promise.ts'
import { Replica } from '../../../../src/cluster/map/replica/replica.ts'
import { followsPartition, keepsPartition } from '../../../../src/cluster/partition/index.ts'
import type { EngineTwin } from '../../../cluster/map/replica-node.ts'
import { removeCopy } from '../../../cluster/rebalance/remove-copy.ts'
import type { RabiaMachine } from '../cluster.ts'
import type { Random } from '../random.ts'
import { MILLISECOND } from '../world.ts'

/** Few records, so that replicas that were away fetch entries too; many more than are written while a client tries again. */
export const SIMULATED_BOUNDS: ReplicaBounds = {
  retained: 96,
  inFlight: 12,
  pageBytes: 600,
  scanEntries: 16,
  windowEntries: 9,
  windowBytes: 400,
  rangeEntries: 3,
  outcomeTicks: 20,
  repeatTicks: 3,
}

/** In each tick of a primary. */
const PURGE_CHANCE = 0.05

export class ReplicaSet {
  readonly #options: ReplicaSetOptions
  readonly #hosted = new Map<PartitionId, Hosted>()
  readonly #clients = new Map<number, (result: ClientReply['result']) => void>()
  readonly #random: Random
  #clientLast = 0
  #openings = 0
  #queue: Persisting[] = []
  #isCommitting = false

  constructor(options: ReplicaSetOptions) {
    this.#options = options
    this.#random = options.machine.random.split(`engine ${options.machine.life}`)
    for (const partition of options.partitions) this.#hosted.set(partition, this.#open(partition))
  }

  configure(partition: PartitionId, placement: Placement): void {
    const hosted = this.#of(partition)
    if (placement.epoch <= (hosted.placement?.epoch ?? 0)) return
    hosted.placement = placement
    this.#step(hosted, { kind: 'configure', placement })
  }

  /** A frame of `from`. */
  receive(from: NodeId, bytes: Uint8Array): void {
    const parcel = decodeParcel(bytes)
    if (parcel === undefined) throw new Error('a replica says what others refuse')
    const { partition, message } = parcel
    const hosted = this.#of(partition)
    if (hosted.placement && !followsPartition(hosted.placement, this.#self)) return
    this.#step(hosted, { kind: 'message', from, message })
  }

  /** Deletes the copy of a partition that has moved away; true if there was one. */
  removeIfGone(partition: PartitionId, row: Placement): boolean {
    if (keepsPartition(row, this.#self) || !this.#of(partition).replica.isDurable) return false
    const options = { partition, retained: SIMULATED_BOUNDS.retained }
    if (!removeCopy(this.#options.engine, row, options)) return false
    this.#hosted.set(partition, this.#open(partition))
    this.configure(partition, row)
    return true
  }

  /** True for the partitions that nobody uses. */
  hasReachedEpoch(partition: PartitionId): boolean {
    return this.#hosted.get(partition)?.replica.hasReachedEpoch ?? true
  }

  witness(partition: PartitionId) {
    return this.#hosted.get(partition)?.replica.witness()
  }

  tick(): void {
    for (const hosted of this.#hosted.values()) {
      if (hosted.replica.isBusy) this.#step(hosted, { kind: 'tick' })
      if (hosted.role === 'primary' && this.#random.chance(PURGE_CHANCE)) this.#purge(hosted)
    }
  }

  /** `look` is called where a read has to look into the engine: right behind its question. */
  ask(
    partition: PartitionId,
    input: Ask,
    reply: (result: ClientReply['result']) => void,
    look = () => {},
  ): void {
    const hosted = this.#of(partition)
    const client = ++this.#clientLast
    this.#clients.set(client, reply)
    const effects = hosted.replica.step({ ...input, client })
    look()
    this.#perform(hosted, effects)
  }

  behind(): ReadonlySet<PartitionId> {
    const behind = [...this.#hosted].filter(([, { replica }]) => {
      const { isComplete, isFetching } = replica.status()
      return !isComplete || isFetching
    })
    return new Set(behind.map(([partition]) => partition))
  }

  status(partition: PartitionId) {
    const { replica, role, placement } = this.#of(partition)
    return { ...replica.status(), role, epoch: placement?.epoch ?? 0 }
  }

  get #self(): NodeId {
    return this.#options.machine.name as NodeId
  }

  /** Names live keys too, as a purger does whose keys were written again. */
  #purge(hosted: Hosted): void {
    const { start: gte, end: lt } = partitionRange(hosted.partition)
    const keys = this.#options.engine.scan({ gte, lt, limit: 64 }).map(({ key }) => key)
    const client = ++this.#clientLast
    this.#clients.set(client, () => {})
    this.#step(hosted, { kind: 'purge', keys, client })
  }

  #of(partition: PartitionId): Hosted {
    return this.#hosted.get(partition)!
  }

  #open(partition: PartitionId): Hosted {
    const { engine, machine } = this.#options
    const view = (key: Uint8Array) => engine.get(key)
    const { epoch: promised, completeUpTo } = readPromise(partition, view)
    const gte = recordPrefix(partition)
    const bounds = SIMULATED_BOUNDS
    const records = engine.scan({ gte, lt: prefixEnd(gte), limit: bounds.retained + 1 })
    const isComplete = completeUpTo === undefined
    const count = bounds.retained
    const history = recoverHistory(partition, records, undefined, { isComplete, promised, count })
    const requestNumberStart = machine.life * 2 ** 32 + this.#openings++ * 2 ** 20
    const options = {
      partition,
      self: this.#self,
      view,
      bounds,
      isFirstDisk: true,
      requestNumberStart,
    }
    return { partition, replica: new Replica(options, history), role: 'replica' }
  }

  #step(hosted: Hosted, input: ReplicaInput): void {
    this.#perform(hosted, hosted.replica.step(input))
  }

  #perform(hosted: Hosted, effects: readonly ReplicaEffect[]): void {
    const { partition } = hosted
    for (const effect of effects) {
      switch (effect.kind) {
        case 'persist':
          this.#queue.push({ hosted, ...effect })
          break
        case 'reply': {
          const reply = this.#clients.get(effect.client)
          if (reply === undefined) throw new Error('a client is answered twice')
          this.#clients.delete(effect.client)
          reply(effect.result)
          break
        }
        case 'send':
          this.#options.send(effect.to, encodeParcel({ partition, message: effect.message }))
          break
        case 'scan':
          this.#scan(hosted, effect)
          break
        case 'role':
          hosted.role = effect.role
          this.#options.changed(partition, effect.role, effect.epoch)
      }
    }
    if (this.#queue.length > 0 && !this.#isCommitting) this.#commit()
  }

  #scan(hosted: Hosted, { range, token }: Extract<ReplicaEffect, { kind: 'scan' }>): void {
    const { machine, engine } = this.#options
    machine.after(this.#latencyUs(), () => {
      this.#step(hosted, { kind: 'scanned', token, entries: engine.scan(range) })
    })
  }

  /** All that waits goes down together, and a little later those who wait for it hear so. */
  #commit(): void {
    const { machine, engine } = this.#options
    const group = this.#queue.splice(0)
    this.#isCommitting = true
    machine.after(this.#latencyUs() * machine.disk.slowness, () => {
      if (machine.disk.isBroken) return this.#options.broken()
      if (this.#isFull()) return this.#refuse(group)
      engine.commit(group.flatMap(({ operations }) => operations))
      machine.after(this.#random.int(0, 300), () => {
        this.#isCommitting = false
        for (const { hosted, token } of group) this.#step(hosted, { kind: 'persisted', token })
        if (this.#queue.length > 0 && !this.#isCommitting) this.#commit()
      })
    })
  }

  #refuse(group: readonly Persisting[]): void {
    this.#isCommitting = false
    const first = new Map<Hosted, number>()
    for (const { hosted, token } of group.concat(this.#queue.splice(0))) {
      if (!first.has(hosted)) first.set(hosted, token)
    }
    this.#options.refused()
    for (const [hosted, token] of first) this.#step(hosted, { kind: 'refused', token })
  }

  #isFull(): boolean {
    const isNear = this.#options.machine.disk.capacityBytes < Number.POSITIVE_INFINITY
    return isNear && this.#random.chance(0.5)
  }

  #latencyUs(): number {
    return this.#random.skewed(MILLISECOND / 5, 4 * MILLISECOND)
  }
}

export type ReplicaSetOptions = {
  readonly machine: RabiaMachine
  /** All that are used. */
  readonly partitions: readonly PartitionId[]
  readonly engine: EngineTwin
  readonly send: (to: NodeId, bytes: Uint8Array) => void
  readonly changed: (partition: PartitionId, role: Role, epoch: number) => void
  /** A commit has failed, and the node with it. */
  readonly broken: () => void
  /** A commit has found no space. */
  readonly refused: () => void
}

export type Ask =
  | Omit<Extract<ReplicaInput, { kind: 'write' }>, 'client'>
  | Omit<Extract<ReplicaInput, { kind: 'read' }>, 'client'>

type Hosted = {
  readonly partition: PartitionId
  readonly replica: Replica
  role: Role
  placement?: Placement
}

type Persisting = Extract<ReplicaEffect, { kind: 'persist' }> & { readonly hosted: Hosted }
