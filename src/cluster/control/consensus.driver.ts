/**
 * Runs a node's replica of the log: one event loop that connects the core with its log, its
 * snapshot, local clients and time. Messages to and from other nodes pass through its owner.
 */
import { randomBytes } from 'node:crypto'
import { hex } from '../../base/bytes.ts'
import { closeInOrder } from '../../base/closing.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Disk, IDENTITY_BYTES } from '../../storage/index.ts'
import type { SnapshotFile } from '../../storage/snapshot.disk.ts'
import {
  decodeSnapshot,
  type Effect,
  type Input,
  type LogRecord,
  type Message,
  Rabia,
  type RabiaLimits,
  type RabiaStatus,
  type SlotNumber,
  type Snapshot,
} from '../rabia/index.ts'
import { type Encryption, keyIdOf } from './encrypted-value.ts'
import { rolledBack } from './exclusion.ts'
import type { Keyring } from './keyring.driver.ts'
import { ControlMachine } from './machine.ts'
import type { Membership } from './members.ts'
import { logMissing, RecordLog } from './record-log.disk.ts'
import { ReplicatedControlStore } from './replicated-store.ts'

export class Consensus {
  readonly control: ReplicatedControlStore
  readonly machine = new ControlMachine()
  /**
   * Resolves when this node must stop, because its disk has failed or has lost promises. Pending
   * otherwise.
   */
  readonly failed: Promise<unknown>
  readonly #options: ConsensusOptions
  readonly #rabia: Rabia
  readonly #fail: (fault: unknown) => void
  readonly #inputs: Input[] = []
  #log: RecordLog | undefined
  #outlet: ConsensusOutlet | undefined
  #timer: NodeJS.Timeout | undefined
  #saving: Promise<unknown> = Promise.resolve()
  #stalled: string | undefined
  /** The machine makes a new object whenever another key may be needed. */
  #checkedEncryption: Encryption | undefined
  #idleTicks = 0
  #isStepping = false
  #isOver = false

  /**
   * Restores the snapshot and replays the log, in `directory`. Nothing is sent and no client served
   * before `start`. Rejects with an AetherError when what is there cannot be used.
   */
  static async open(options: ConsensusOptions): Promise<Consensus> {
    const consensus = new Consensus(options)
    await consensus.#recover()
    return consensus
  }

  /** Use `open`. */
  private constructor(options: ConsensusOptions) {
    const { self, cluster, contacts, limits, keyring } = options
    const { promise, resolve } = Promise.withResolvers<unknown>()
    this.failed = promise
    this.#fail = resolve
    this.#options = options
    // Random rather than counted: a disk that was restored from a copy would count the same again.
    const boot = hex(randomBytes(BOOT_BYTES))
    const { machine } = this
    const input = (it: Input): void => this.#take(it)
    this.control = new ReplicatedControlStore({ node: self, boot, machine, cipher: keyring, input })
    this.#rabia = new Rabia({
      self,
      cluster,
      boot,
      machine,
      contacts,
      isSelf: () => options.isSelf(machine.membership, this.incarnation),
      limits,
    })
  }

  /** Names the disk of this node by its log. */
  get incarnation(): string {
    return this.#log === undefined ? (this.#options.incarnation ?? '') : hex(this.#log.identity)
  }

  /** Why this program can apply nothing more, if so. */
  get stalled(): string | undefined {
    return this.#stalled
  }

  status(): RabiaStatus {
    return this.#rabia.status()
  }

  /** Starts to take part in the log. Call it once. */
  start(outlet: ConsensusOutlet): void {
    this.#outlet = outlet
    this.#take({ kind: 'start' })
    this.#tickEvery(TICK_MS)
  }

  /** A message of an admitted node. */
  receive(from: NodeId, message: Message): void {
    this.#take({ kind: 'message', from, message })
  }

  /** There is a new connection to `peer`; messages sent before may be lost. */
  connected(peer: NodeId): void {
    this.#take({ kind: 'connected', peer })
  }

  /**
   * Takes the next step to remove the commands and snapshots up to `slot`, which is applied, from
   * the disk. Call it until it returns true, when they are gone.
   */
  purge(slot: SlotNumber): boolean {
    const { snapshot = -1, slot: next } = this.status()
    const lastToDrop = this.#log?.release(slot)
    const needed = Math.max(slot, lastToDrop ?? slot)
    if (snapshot < needed && needed < next) this.#take({ kind: 'compact' })
    return lastToDrop === undefined && snapshot >= slot
  }

  /** Answers waiting requests and closes the files. No call may follow. */
  async close(): Promise<void> {
    this.#isOver = true
    clearInterval(this.#timer)
    this.control.close()
    await closeInOrder([() => this.#saving, async () => this.#log?.close()])
  }

  async #recover(): Promise<void> {
    const { disk, directory, snapshot, incarnation, meter: _, ...rest } = this.#options
    if (snapshot !== undefined) this.#rabia.step({ kind: 'restore', snapshot: parse(snapshot) })
    let records = 0
    const replay = (record: LogRecord): void => {
      if (snapshot === undefined)
        throw logMissing('the snapshot that the log is based on is missing')
      records++
      for (const effect of this.#rabia.step({ kind: 'replay', record })) {
        if (effect.kind === 'stalled') this.#stalled = effect.reason
      }
    }
    const identity = randomBytes(IDENTITY_BYTES)
    const { segmentBytes, admit } = rest
    const onRead = () => this.#requireKeys()
    const options = { directory, identity, segmentBytes, admit, onRead }
    const log = await RecordLog.open(disk, options, replay)
    this.#log = log
    const found = hex(log.identity)
    const expected = incarnation ?? (records > 0 ? 'unknown' : found)
    if (found === expected) return
    await log.close()
    throw logMissing(
      `the consensus log was written for data directory ID ${found}, but this data directory has the ID ${expected}`,
    )
  }

  /** Throws an AetherError unless this node has the key in use, and that of every stored value. */
  #requireKeys(): void {
    const { keyring } = this.#options
    const { encryption, state } = this.machine
    if (keyring === undefined || encryption === undefined) return
    if (encryption === this.#checkedEncryption) return
    const ids = new Set([encryption.keyId, ...state.storedValues().map((it) => keyIdOf(it.value))])
    for (const keyId of ids) if (keyId !== undefined) keyring.require(keyId)
    this.#checkedEncryption = encryption
  }

  #tickEvery(intervalMs: number): void {
    clearInterval(this.#timer)
    this.#timer = setInterval(() => {
      this.#take({ kind: 'tick' })
      this.control.tick()
      this.#outlet?.ticked()
      if (!this.#outlet?.isAlone || this.#isOver) return
      // The deadlines of requests count in ticks.
      if (this.control.hasRequests) this.#idleTicks = 0
      if (++this.#idleTicks === IDLE_AFTER_TICKS) this.#tickEvery(IDLE_TICK_MS)
    }, intervalMs)
  }

  /** Inputs that arise during another input wait for its end. */
  #take(input: Input): void {
    if (input.kind !== 'tick' && !this.#isOver) {
      if (this.#idleTicks >= IDLE_AFTER_TICKS) this.#tickEvery(TICK_MS)
      this.#idleTicks = 0
    }
    this.#inputs.push(input)
    if (this.#isStepping) return
    this.#isStepping = true
    try {
      for (let next = this.#inputs.shift(); next; next = this.#inputs.shift()) {
        if (this.#isOver) continue
        for (const effect of this.#rabia.step(next)) if (!this.#isOver) this.#perform(effect)
      }
    } catch (bug) {
      // The caller of this input cannot handle the failure.
      this.#stop(bug)
    }
    this.#isStepping = false
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'persist':
        this.#persist(effect.token, effect.records)
        break
      case 'send':
        this.#outlet?.send(effect.to, effect.message)
        break
      case 'save':
        this.#save(effect.snapshot)
        break
      case 'trim':
        this.#log?.dropBelow(effect.below)
        break
      case 'applied':
        this.#requireKeys()
        this.#options.meter.applied(effect.requests, effect.phases, effect.batch === undefined)
        this.#outlet?.applied()
        break
      case 'restored':
        this.#requireKeys()
        this.#outlet?.applied()
        break
      case 'stalled':
        this.#stalled = effect.reason
        break
      case 'violation':
        this.#outlet?.violated(effect.from, effect.reason)
        break
      case 'fatal':
        this.#condemn()
        break
    }
    this.control.take(effect)
  }

  #persist(token: number, records: readonly LogRecord[]): void {
    const startMs = performance.now()
    this.#log?.append(token, records).then(
      ({ ok }) => {
        if (ok) this.#options.meter.synced(performance.now() - startMs)
        // Requests that have arrived by now are taken first, so that they are in this proposal
        // instead of the next.
        setImmediate(() => this.#take({ kind: ok ? 'persisted' : 'no-space', token }))
      },
      (fault) => this.#stop(fault),
    )
  }

  #save({ slot, bytes }: Snapshot): void {
    this.#saving = this.#options.file.save(bytes).then(
      ({ ok }) => {
        if (ok) this.#options.meter.saved()
        this.#take({ kind: ok ? 'saved' : 'not-saved', slot })
      },
      (fault) => this.#stop(fault),
    )
  }

  /**
   * Records it on the disk, since at the next start nobody may be there who remembers the lost
   * promises.
   */
  #condemn(): void {
    this.#isOver = true
    const { self, condemn } = this.#options
    const stop = (): void => this.#stop(rolledBack(self))
    this.#saving = Promise.all([this.#saving, condemn().then(stop, stop)])
  }

  /** Stops sending: anything this node says now could break its promises. */
  #stop(fault: unknown): void {
    this.#isOver = true
    this.#fail(fault)
  }
}

export type ConsensusOptions = {
  readonly disk: Disk
  /** The directory of the log, with nothing else in it; exists and is durable. */
  readonly directory: string
  /** The snapshot's file and its content; undefined for a node that has not joined yet. */
  readonly file: SnapshotFile
  readonly snapshot: Uint8Array | undefined
  readonly self: NodeId
  readonly cluster: string
  /** The incarnation that the log must have by the data directory; undefined for a new one. */
  readonly incarnation: string | undefined
  /** Whether the member with this node's name is this incarnation. */
  readonly isSelf: (members: Membership, incarnation: string) => boolean
  /** The nodes to ask for a snapshot when there is none. */
  readonly contacts: readonly NodeId[]
  readonly limits: Partial<RabiaLimits>
  readonly segmentBytes: number
  readonly admit: (sizeBytes: number) => Promise<boolean>
  readonly meter: ConsensusMeter
  /** Absent in recovery and salvage, which leave encrypted values as they are. */
  readonly keyring?: Keyring | undefined
  /** Records durably that this disk has lost promises, before the node stops for that reason. */
  readonly condemn: () => Promise<void>
}

/** Called within the event loop of the log: do little, and never throw. */
export type ConsensusOutlet = {
  /** Best effort. */
  send(to: readonly NodeId[], message: Message): void
  /** The state has changed. */
  applied(): void
  /** `from` has broken the protocol, and was ignored. */
  violated(from: NodeId, reason: string): void
  /** A tick has passed. */
  ticked(): void
  /** There is no other node, so ticks may be rare while nothing happens. */
  readonly isAlone?: boolean
}

/** Metrics of the log. */
export type ConsensusMeter = {
  /** A slot was applied; without `phases` it was learned from others. */
  applied(requests: number, phases: number, isForfeited: boolean): void
  /** The time from handing records to the log until they were durable. */
  synced(durationMs: number): void
  /** A snapshot has become the durable one. */
  saved(): void
}

/**
 * How often the core repeats and asks: many times the round trip between nodes, few enough to cost
 * nothing.
 */
export const TICK_MS = 20

/** A single node has nobody to repeat anything to: after a second without input it ticks rarely. */
const IDLE_AFTER_TICKS = 1_000 / TICK_MS
const IDLE_TICK_MS = 1_000

const BOOT_BYTES = 8

function parse(bytes: Uint8Array): Snapshot {
  const { slot, digest } = decodeSnapshot(bytes)
  return { slot, digest, bytes }
}
