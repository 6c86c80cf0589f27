/**
 * Runs a node's replica of the consensus log. One event loop connects the `Rabia` core to the log,
 * the snapshot, local clients and the timer. The owner carries messages to and from other nodes.
 */
import { randomBytes } from 'node:crypto'
import { untilBeatMs } from '../../base/beat.driver.ts'
import { hex } from '../../base/bytes.ts'
import { closeInOrder } from '../../base/closing.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Disk, IDENTITY_BYTES } from '../../storage/index.ts'
import type { SnapshotFile } from '../../storage/snapshot.disk.ts'
import {
  type Effect,
  type Input,
  type LogRecord,
  type Message,
  parseSnapshot,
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
import { logMissingError, RecordLog } from './record-log.disk.ts'
import { ReplicatedControlStore } from './replicated-store.ts'

export class Consensus {
  readonly control: ReplicatedControlStore
  readonly machine = new ControlMachine()
  /**
   * Resolves with the error that stops this node, such as a failed or rolled-back disk, or a
   * missing encryption key. Otherwise stays pending.
   */
  readonly failed: Promise<unknown>
  readonly #options: ConsensusOptions
  readonly #rabia: Rabia
  readonly #fail: (error: unknown) => void
  readonly #inputs: Input[] = []
  #log: RecordLog | undefined
  #outlet: ConsensusOutlet | undefined
  #timer: NodeJS.Timeout | undefined
  #saving: Promise<unknown> = Promise.resolve()
  #stalled: string | undefined
  /**
   * The encryption state that was last checked. The machine replaces the object whenever another
   * key may be needed.
   */
  #checkedEncryption: Encryption | undefined
  #idleTicks = 0
  #isResting = false
  #isStepping = false
  #isStopped = false

  /**
   * Restores the snapshot and replays the log in `directory`. Nothing is sent and no client is
   * served before `start`. Rejects with an AetherError if the stored data is unusable.
   */
  static async open(options: ConsensusOptions): Promise<Consensus> {
    const consensus = new Consensus(options)
    await consensus.#recover()
    return consensus
  }

  /** Use `Consensus.open` instead. */
  private constructor(options: ConsensusOptions) {
    const { self, cluster, contacts, limits, keyring } = options
    const { promise, resolve } = Promise.withResolvers<unknown>()
    this.failed = promise
    this.#fail = resolve
    this.#options = options
    // A random id instead of a counter, which would repeat after a disk is restored from a copy.
    const boot = hex(randomBytes(BOOT_BYTES))
    const { machine } = this
    const input = (request: Input): void => this.#process(request)
    this.control = new ReplicatedControlStore({
      node: self,
      boot,
      machine,
      cipher: keyring,
      input,
      isDiskFull: () => this.#rabia.isDiskFull,
    })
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

  /** The identity of this node's disk, taken from its log. */
  get incarnation(): string {
    return this.#log === undefined ? (this.#options.incarnation ?? '') : hex(this.#log.identity)
  }

  /** The reason why this version cannot apply further commands, if any. */
  get stalled(): string | undefined {
    return this.#stalled
  }

  status(): RabiaStatus {
    return this.#rabia.status()
  }

  /** Starts participating in consensus. Call it once. */
  start(outlet: ConsensusOutlet): void {
    this.#outlet = outlet
    this.#process({ kind: 'start' })
    this.#tickQuickly()
  }

  /** Handles a message from an admitted node. */
  receive(from: NodeId, message: Message): void {
    this.#process({ kind: 'message', from, message })
  }

  /** Handles a new connection to `peer`. Messages sent earlier may have been lost. */
  connected(peer: NodeId): void {
    this.#process({ kind: 'connected', peer })
  }

  /**
   * Takes the next step in removing the commands and snapshots up to `slot` from disk. `slot` must
   * have been applied. Call it repeatedly until it returns true.
   */
  purge(slot: SlotNumber): boolean {
    const { snapshot: snapshotSlot = -1, slot: nextSlot } = this.status()
    const lastToDrop = this.#log?.release(slot)
    // The log drops only slots that a snapshot covers, and a snapshot covers only applied slots.
    const slotToCover = Math.max(slot, lastToDrop ?? slot)
    const isApplied = slotToCover < nextSlot
    if (isApplied && snapshotSlot < slotToCover) this.#process({ kind: 'compact' })
    return lastToDrop === undefined && snapshotSlot >= slot
  }

  /** Fails the pending requests and closes the files. No method may be called afterwards. */
  async close(): Promise<void> {
    this.#isStopped = true
    clearInterval(this.#timer)
    this.control.close()
    await closeInOrder([() => this.#saving, async () => this.#log?.close()])
  }

  async #recover(): Promise<void> {
    const { disk, directory, snapshot, incarnation, segmentBytes, admit } = this.#options
    if (snapshot !== undefined) {
      this.#rabia.step({ kind: 'restore', snapshot: parseSnapshot(snapshot) })
    }
    let recordCount = 0
    const replay = (record: LogRecord): void => {
      if (snapshot === undefined) {
        throw logMissingError('the snapshot that the log is based on is missing')
      }
      recordCount++
      for (const effect of this.#rabia.step({ kind: 'replay', record })) {
        if (effect.kind === 'stalled') this.#stalled = effect.reason
      }
    }
    const identity = randomBytes(IDENTITY_BYTES)
    const onRead = () => this.#requireKeys()
    const options = { directory, identity, segmentBytes, admit, onRead }
    const log = await RecordLog.open(disk, options, replay)
    this.#log = log
    const logIncarnation = hex(log.identity)
    const isNewDirectory = incarnation === undefined && recordCount === 0
    if (isNewDirectory || logIncarnation === incarnation) return
    await log.close()
    const expected = incarnation ?? 'unknown'
    throw logMissingError(
      `the consensus log was written for data directory ID ${logIncarnation}, but this data directory has the ID ${expected}`,
    )
  }

  /**
   * Throws an AetherError unless this node has the current encryption key and every key that a
   * stored value is encrypted with. Does nothing without a keyring.
   */
  #requireKeys(): void {
    const { keyring } = this.#options
    const { encryption, state } = this.machine
    if (keyring === undefined || encryption === undefined) return
    if (encryption === this.#checkedEncryption) return
    const storedKeyIds = state.storedValues().map(({ value }) => keyIdOf(value))
    for (const keyId of new Set([encryption.keyId, ...storedKeyIds])) {
      if (keyId !== undefined) keyring.require(keyId)
    }
    this.#checkedEncryption = encryption
  }

  #tickQuickly(): void {
    clearTimeout(this.#timer)
    this.#isResting = false
    this.#timer = setInterval(() => this.#tick(1), TICK_MS)
  }

  /** Waits for the next multiple of `restMs`, and then runs the ticks of that interval together. */
  #rest(restMs: number): void {
    clearTimeout(this.#timer)
    this.#isResting = true
    this.#timer = setTimeout(() => this.#tick(restMs / TICK_MS), untilBeatMs(restMs))
  }

  #tick(count: number): void {
    for (let tick = 0; tick < count; tick++) {
      this.#process({ kind: 'tick' })
      this.control.tick()
    }
    this.#outlet?.ticked(count)
    if (this.#isStopped) return
    this.#idleTicks = this.control.hasRequests ? 0 : this.#idleTicks + count
    const restMs = this.#idleTicks >= IDLE_AFTER_TICKS ? this.#outlet?.restMs() : undefined
    if (restMs !== undefined) this.#rest(restMs)
    else if (this.#isResting) this.#tickQuickly()
  }

  /** Processes an input. Inputs that arrive during processing are queued until it finishes. */
  #process(input: Input): void {
    if (!isRoutine(input) && !this.#isStopped) {
      if (this.#isResting) this.#tickQuickly()
      this.#idleTicks = 0
    }
    this.#inputs.push(input)
    if (this.#isStepping) return
    this.#isStepping = true
    try {
      for (let next = this.#inputs.shift(); next; next = this.#inputs.shift()) {
        if (this.#isStopped) continue
        for (const effect of this.#rabia.step(next)) {
          if (!this.#isStopped) this.#perform(effect)
        }
      }
    } catch (error) {
      // The caller that supplied the input cannot handle this error, so stop the node.
      this.#stop(error)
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
        this.#stopAfterRollback()
        break
    }
    this.control.take(effect)
  }

  #persist(token: number, records: readonly LogRecord[]): void {
    const startMs = performance.now()
    this.#log?.append(token, records).then(
      ({ ok }) => {
        if (ok) this.#options.meter.synced(performance.now() - startMs)
        // Let requests that have already arrived go first, so that they join this proposal instead
        // of the next.
        setImmediate(() => this.#process({ kind: ok ? 'persisted' : 'no-space', token }))
      },
      (error) => this.#stop(error),
    )
  }

  #save({ slot, bytes }: Snapshot): void {
    this.#saving = this.#options.file.save(bytes).then(
      ({ ok }) => {
        if (ok) this.#options.meter.saved()
        this.#process({ kind: ok ? 'saved' : 'not-saved', slot })
      },
      (error) => this.#stop(error),
    )
  }

  /**
   * Records the rollback on disk, and then stops. The record is needed because the peers that
   * remember the lost votes may be unreachable at the next start.
   */
  #stopAfterRollback(): void {
    this.#isStopped = true
    const { self, markRolledBack } = this.#options
    const stop = (): void => this.#stop(rolledBack(self))
    this.#saving = Promise.all([this.#saving, markRolledBack().then(stop, stop)])
  }

  /**
   * Stops processing and sending, since any further message could contradict this node's earlier
   * votes.
   */
  #stop(error: unknown): void {
    this.#isStopped = true
    this.#fail(error)
  }
}

/** Reports whether an idle replica gets this input too: a tick, or a peer's poll or read. */
function isRoutine(input: Input): boolean {
  if (input.kind !== 'message') return input.kind === 'tick'
  return input.message.kind === 'fetch' || input.message.kind === 'mark-query'
}

export type ConsensusOptions = {
  readonly disk: Disk
  /** The log's directory. It must exist durably, and contain nothing else. */
  readonly directory: string
  /** The snapshot file. `snapshot` is its content, or undefined if the node has not joined yet. */
  readonly file: SnapshotFile
  readonly snapshot: Uint8Array | undefined
  readonly self: NodeId
  readonly cluster: string
  /**
   * The incarnation recorded in the data directory, which the log must match. Undefined for a new
   * directory.
   */
  readonly incarnation: string | undefined
  /** Reports whether the member with this node's id has this incarnation. */
  readonly isSelf: (members: Membership, incarnation: string) => boolean
  /** The nodes to request a snapshot from if this node has none. */
  readonly contacts: readonly NodeId[]
  readonly limits: Partial<RabiaLimits>
  readonly segmentBytes: number
  readonly admit: (sizeBytes: number) => Promise<boolean>
  readonly meter: ConsensusMeter
  /**
   * The encryption keys. Absent in recovery and salvage, which leave encrypted values unchanged.
   */
  readonly keyring?: Keyring | undefined
  /**
   * Durably records that this disk was rolled back. Called before the node stops for that reason.
   */
  readonly markRolledBack: () => Promise<void>
}

/**
 * Callbacks to the owner. They run inside the consensus event loop, so they must be quick and never
 * throw.
 */
export type ConsensusOutlet = {
  /** Sends a message, with best-effort delivery. */
  send(to: readonly NodeId[], message: Message): void
  /** Called after the state has changed. */
  applied(): void
  /** Called when `from` has violated the protocol and was ignored. */
  violated(from: NodeId, reason: string): void
  /** Called after `count` ticks. It is more than one after a rest. */
  ticked(count: number): void
  /**
   * Returns the multiple of `TICK_MS` for which an idle log may rest between its ticks, or undefined
   * if the owner needs each tick on time.
   */
  restMs(): number | undefined
}

/** Metrics of the log. */
export type ConsensusMeter = {
  /** Records an applied slot. `phases` is 0 if the decision was learned from another node. */
  applied(requests: number, phases: number, isForfeited: boolean): void
  /** Records the time from appending records until they were durable. */
  synced(durationMs: number): void
  /** Records that a new snapshot is durable. */
  saved(): void
}

/**
 * Tick interval, at which the core resends messages and queries peers. It is many times the
 * round-trip time between nodes, and long enough to cost almost nothing.
 */
export const TICK_MS = 20

/** Ticks without a request or decision (one second) after which the log counts as idle. */
const IDLE_AFTER_TICKS = 1_000 / TICK_MS

const BOOT_BYTES = 8
