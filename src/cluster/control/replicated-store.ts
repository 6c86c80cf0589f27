import type { NodeId, RequestId } from '../../base/ids.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
import type {
  ControlConflict,
  ControlEntry,
  ControlOperation,
  ControlPrecondition,
  ControlStore,
  OutcomeUnknown,
  Revision,
  Unavailable,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { FEATURES, type Feature, FLOOR_LEVEL } from '../feature.ts'
import type { Effect, Input, RequestOutcome } from '../rabia/index.ts'
import { assertCommand } from './command.ts'
import { needsEncryption, type ValueCipher } from './encrypted-value.ts'
import type { ControlMachine } from './machine.ts'
import {
  decodeResult,
  encodeOrdered,
  type OrderedResult,
  type ProposedCommand,
} from './ordered-command.ts'
import type { ControlState, StoredValue } from './state.ts'
import type { Transition } from './transitions.ts'
import { Watch } from './watch.ts'

/**
 * One node's view of the cluster's control store. Writes become commands in the consensus log.
 * Reads wait until this node has applied every write that any node acknowledged earlier. A watch
 * without `from` starts at this node's applied state, which may be slightly older. Once encryption
 * has started, values are encrypted before they are proposed, and decrypted when they are read.
 *
 * The owner runs the log: it forwards `input` to the node's replica, passes every effect to `take`,
 * and calls `tick`.
 */
export class ReplicatedControlStore implements ControlStore {
  /** The state that this node has applied. Without a quorum it may be arbitrarily stale. */
  readonly applied: Pick<ControlState, 'get' | 'list'> = {
    get: (key) => {
      const entry = this.#options.machine.state.get(key)
      return entry && this.#decrypt(key, entry)
    },
    list: (prefix) => {
      const { state, encryption } = this.#options.machine
      const entries = state.list(prefix)
      return encryption === undefined ? entries : entries.map(this.#decrypted)
    },
  }
  readonly #decrypted = oncePerObject((entry: StoredValue) => this.#decrypt(entry.key, entry))
  readonly #options: ReplicatedControlOptions
  /** Pending writes by session client id, in deadline order. */
  readonly #writes = new Map<string, PendingWrite>()
  readonly #reads = new Map<number, Pending<boolean>>()
  readonly #watches = new Set<Watch>()
  /** Idle log sessions. A session has at most one pending request. */
  readonly #idleSessions: Session[] = []
  #sessionCount = 0
  #lastReadId = 0
  #currentTick = 0

  constructor(options: ReplicatedControlOptions) {
    this.#options = options
  }

  async get(key: string): Promise<Result<ControlEntry | undefined, Unavailable>> {
    const isCaughtUp = await this.#catchUp()
    if (!isCaughtUp) return err(NO_QUORUM)
    return ok(this.applied.get(key))
  }

  async list(
    prefix: string,
  ): Promise<Result<readonly (ControlEntry & { readonly key: string })[], Unavailable>> {
    const isCaughtUp = await this.#catchUp()
    if (!isCaughtUp) return err(NO_QUORUM)
    return ok(this.applied.list(prefix))
  }

  async write(
    operations: readonly ControlOperation[],
    options: {
      readonly preconditions?: readonly ControlPrecondition[]
      readonly requestId: RequestId
    },
  ): Promise<Result<Revision, ControlConflict | Unavailable | OutcomeUnknown>> {
    const { preconditions = [], requestId } = options
    const command = { kind: 'write', operations, preconditions, requestId } as const
    assertCommand(command)
    const outcome = await this.execute({ ...command, operations: this.#encrypt(operations) })
    if (!outcome.ok) return outcome
    const result = outcome.value
    if (result.kind === 'written') return ok(result.revision)
    if (result.kind === 'conflict') return err(result)
    if (result.kind === 'refused' && result.why === 'state-full') return err(STATE_FULL)
    const why = result.kind === 'refused' ? result.why : result.kind
    return err({ kind: 'unavailable', reason: `the cluster rejected the command: ${why}` })
  }

  /**
   * Reports whether all members support the feature, so that its messages and commands may be sent.
   */
  isKnownByAll(feature: Feature): boolean {
    return this.#options.machine.level >= FEATURES[feature]
  }

  /** The cluster's level, which never decreases. */
  get level(): number {
    return this.#options.machine.level
  }

  /** Whether the cluster has reached `FLOOR_LEVEL`. New clusters and old data start below it. */
  get hasReachedFloor(): boolean {
    return this.#options.machine.level >= FLOOR_LEVEL
  }

  /** Proposes a command to the log, and returns its result. */
  execute(command: ProposedCommand): Promise<OrderedOutcome> {
    const text = encodeOrdered(command)
    const session = this.#idleSessions.pop() ?? this.#newSession()
    const { client, seq } = session
    const { promise, resolve } = Promise.withResolvers<OrderedOutcome>()
    this.#writes.set(client, { seq, resolve, deadline: this.#currentTick + TIMEOUT_TICKS })
    this.#options.input({ kind: 'request', request: { client, seq, command: text } })
    return promise
  }

  watch(prefix: string, from = this.#options.machine.state.revision): Watch {
    const watch = new Watch(this.#options.machine.state, {
      prefix,
      from,
      decrypt: (change) => this.#decrypt(change.key, change),
      onEnd: () => this.#watches.delete(watch),
    })
    this.#watches.add(watch)
    return watch
  }

  /** The latest revision that this node has applied. */
  get revision(): Revision {
    return this.#options.machine.state.revision
  }

  /**
   * Returns the applied writes after `revision`, or undefined if some of them have been discarded.
   */
  writesAfter(revision: Revision): readonly Transition[] | undefined {
    return this.#options.machine.state.after(revision)?.map((transition) => ({
      ...transition,
      changes: transition.changes.map((change) => this.#decrypt(change.key, change)),
    }))
  }

  /** Handles an effect of the replica. Call it after the effect has been applied to the state. */
  take(effect: Effect): void {
    if (effect.kind === 'reply') this.#completeWrite(effect, effect.outcome)
    if (effect.kind === 'readable') this.#completeRead(effect.id, true)
    if (effect.kind === 'applied' || effect.kind === 'restored') {
      for (const watch of this.#watches) watch.wake()
    }
  }

  /** True while a read or a write is pending. */
  get hasRequests(): boolean {
    return this.#writes.size + this.#reads.size > 0
  }

  /** Advances the time by one tick, and fails the requests whose deadline has passed. */
  tick(): void {
    this.#currentTick++
    for (const [client, write] of this.#writes) {
      if (write.deadline > this.#currentTick) break
      this.#writes.delete(client)
      const reason = this.#options.isDiskFull?.()
        ? 'the disk is full'
        : 'the cluster did not respond in time'
      write.resolve(err({ kind: 'outcome-unknown', reason }))
    }
    for (const [id, read] of this.#reads) {
      if (read.deadline > this.#currentTick) break
      this.#completeRead(id, false)
    }
  }

  /** Stops the watches and fails the pending requests. No method may be called afterwards. */
  close(): void {
    // Move the time past every deadline.
    this.#currentTick += TIMEOUT_TICKS
    this.tick()
    for (const watch of this.#watches) watch.end()
  }

  #encrypt(operations: readonly ControlOperation[]): readonly ControlOperation[] {
    const { machine, cipher } = this.#options
    const keyId = machine.encryption?.keyId
    if (keyId === undefined || cipher === undefined) return operations
    return operations.map((operation) =>
      operation.kind === 'put' && needsEncryption(operation.key)
        ? { ...operation, value: cipher.encrypt(keyId, operation.key, operation.value) }
        : operation,
    )
  }

  #decrypt<T extends { readonly value: string | undefined }>(key: string, stored: T): T {
    const { machine, cipher } = this.#options
    const { value } = stored
    if (machine.encryption === undefined || cipher === undefined || value === undefined) {
      return stored
    }
    return { ...stored, value: cipher.decrypt(key, value) }
  }

  /**
   * Waits until this node has applied all acknowledged writes. Resolves with false after a timeout,
   * or if too many reads are pending.
   */
  #catchUp(): Promise<boolean> {
    if (this.#reads.size >= READS_MAX) return Promise.resolve(false)
    const id = ++this.#lastReadId
    const { promise, resolve } = Promise.withResolvers<boolean>()
    this.#reads.set(id, { resolve, deadline: this.#currentTick + TIMEOUT_TICKS })
    this.#options.input({ kind: 'read', id })
    return promise
  }

  #completeRead(id: number, isCaughtUp: boolean): void {
    this.#reads.get(id)?.resolve(isCaughtUp)
    this.#reads.delete(id)
  }

  #completeWrite({ client, seq }: Session, outcome: RequestOutcome): void {
    const pendingWrite = this.#writes.get(client)
    // Ignore the late reply to a request that has timed out. Its session is not reused.
    if (pendingWrite?.seq !== seq) return
    this.#writes.delete(client)
    switch (outcome.kind) {
      case 'applied':
        this.#idleSessions.push({ client, seq: seq + 1 })
        pendingWrite.resolve(ok(decodeResult(outcome.result)))
        break
      case 'busy':
        this.#idleSessions.push({ client, seq })
        pendingWrite.resolve(err({ kind: 'unavailable', reason: outcome.reason }))
        break
      case 'expired':
      case 'superseded':
        // This attempt changed nothing, but an earlier attempt of the same request may have.
        pendingWrite.resolve(err({ kind: 'outcome-unknown', reason: 'the session has ended' }))
        break
    }
  }

  #newSession(): Session {
    const { node, boot } = this.#options
    this.#sessionCount++
    return { client: `${node}/${boot}/${this.#sessionCount}`, seq: 1 }
  }
}

export type ReplicatedControlOptions = {
  readonly node: NodeId
  /** The boot id of the node's replica, which is unique to each start. */
  readonly boot: string
  /** The replica's state machine. */
  readonly machine: ControlMachine
  /** Cipher for control values. Absent in recovery and salvage, which use only unencrypted keys. */
  readonly cipher?: ValueCipher | undefined
  /** Passes an input to the replica. All effects come back through `take`. */
  readonly input: (input: Input) => void
  /** Reports whether the log has no room, which holds up the writes that it has accepted. */
  readonly isDiskFull?: () => boolean
}

export type OrderedOutcome = Result<OrderedResult, Unavailable | OutcomeUnknown>

type Session = { readonly client: string; readonly seq: number }

type Pending<T> = { readonly resolve: (value: T) => void; readonly deadline: number }

type PendingWrite = Pending<OrderedOutcome> & { readonly seq: number }

/**
 * Request timeout: ten seconds at 20 ms per tick. A healthy cluster responds in a few milliseconds.
 */
const TIMEOUT_TICKS = 500

/**
 * Maximum number of pending reads. Reads complete in batches, so this many means that there is no
 * quorum.
 */
const READS_MAX = 65_536

const NO_QUORUM: Unavailable = {
  kind: 'unavailable',
  reason: 'too few cluster nodes are responding, so the latest state cannot be read',
}

const STATE_FULL: Unavailable = {
  kind: 'unavailable',
  reason: 'the control state is full: delete keys that are no longer needed',
}
