import type { NodeId, RequestId } from '../../base/ids.ts'
import type {
  ControlChange,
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
import { FEATURES, type Feature } from '../feature.ts'
import type { Effect, Input, Outcome } from '../rabia/index.ts'
import { assertCommand } from './command.ts'
import { needsEncryption, type ValueCipher } from './encrypted-value.ts'
import type { ControlMachine } from './machine.ts'
import {
  decodeResult,
  encodeOrdered,
  type OrderedResult,
  type ProposedCommand,
} from './ordered-command.ts'
import type { ControlState } from './state.ts'
import type { Transition } from './transitions.ts'
import { Watch } from './watch.ts'

/**
 * The control store of a cluster on one node. Writes are commands of the log. Reads wait until this
 * node has applied everything that was acknowledged anywhere before. A watch without `from` begins
 * with the state that this node has applied, which may be a little older. Once encryption has
 * begun, values are encrypted before they are proposed, and decrypted when they are read.
 *
 * The owner runs the log: it passes `input` to the node's replica, hands over every effect, and
 * counts the ticks.
 */
export class ReplicatedControlStore implements ControlStore {
  /** The state that this node has applied, which without a quorum may be of any age. */
  readonly applied: Pick<ControlState, 'get' | 'list'> = {
    get: (key) => {
      const entry = this.#options.machine.state.get(key)
      return entry && this.#decrypt(key, entry)
    },
    list: (prefix) =>
      this.#options.machine.state.list(prefix).map((entry) => this.#decrypt(entry.key, entry)),
  }
  readonly #options: ReplicatedControlOptions
  /** By the client of their session, in the order of their deadlines. */
  readonly #writes = new Map<string, Write>()
  readonly #reads = new Map<number, Waiting<boolean>>()
  readonly #watches = new Set<Watch>()
  /** Idle sessions of the log; a session has one request at a time. */
  readonly #idle: Session[] = []
  #sessions = 0
  #lastRead = 0
  #tick = 0

  constructor(options: ReplicatedControlOptions) {
    this.#options = options
  }

  async get(key: string): Promise<Result<ControlEntry | undefined, Unavailable>> {
    return (await this.#catchUp()) ? ok(this.applied.get(key)) : err(CUT_OFF)
  }

  async list(
    prefix: string,
  ): Promise<Result<readonly (ControlEntry & { readonly key: string })[], Unavailable>> {
    return (await this.#catchUp()) ? ok(this.applied.list(prefix)) : err(CUT_OFF)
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
    if (result.kind === 'refused' && result.why === 'state-full') return err(FULL)
    const why = result.kind === 'refused' ? result.why : result.kind
    return err({ kind: 'unavailable', reason: `the cluster rejected the command: ${why}` })
  }

  /** Whether all members know the feature, so that messages and commands of it may be sent. */
  isKnownByAll(feature: Feature): boolean {
    return this.#options.machine.level >= FEATURES[feature]
  }

  /** Has the log order the command, and resolves with its result. */
  execute(command: ProposedCommand): Promise<OrderedOutcome> {
    const text = encodeOrdered(command)
    const session = this.#idle.pop() ?? this.#newSession()
    const { client, seq } = session
    const { promise, resolve } = Promise.withResolvers<OrderedOutcome>()
    this.#writes.set(client, { seq, resolve, deadline: this.#tick + TICKS_MAX })
    this.#options.input({ kind: 'request', request: { client, seq, command: text } })
    return promise
  }

  watch(prefix: string, from = this.#options.machine.state.revision): AsyncIterable<ControlChange> {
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

  /** The applied writes after a revision; undefined when some of them are no longer kept. */
  writesAfter(revision: Revision): readonly Transition[] | undefined {
    return this.#options.machine.state.after(revision)?.map((transition) => ({
      ...transition,
      changes: transition.changes.map((change) => this.#decrypt(change.key, change)),
    }))
  }

  /** Handles an effect of the replica, after it has changed the state. */
  take(effect: Effect): void {
    if (effect.kind === 'reply') this.#answer(effect, effect.outcome)
    if (effect.kind === 'readable') this.#release(effect.id, true)
    if (effect.kind === 'applied' || effect.kind === 'restored')
      for (const watch of this.#watches) watch.wake()
  }

  /** Whether a read or a write waits for its answer. */
  get hasRequests(): boolean {
    return this.#writes.size + this.#reads.size > 0
  }

  /** Counts a tick. Requests that wait too long are answered as unavailable. */
  tick(): void {
    this.#tick++
    for (const [client, write] of this.#writes) {
      if (write.deadline > this.#tick) break
      this.#writes.delete(client)
      const reason = 'the cluster did not respond in time'
      write.resolve(err({ kind: 'outcome-unknown', reason }))
    }
    for (const [id, read] of this.#reads) {
      if (read.deadline > this.#tick) break
      this.#release(id, false)
    }
  }

  /** Ends the watches and answers waiting requests. No call may follow. */
  close(): void {
    this.#tick += TICKS_MAX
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
    if (machine.encryption === undefined || cipher === undefined || value === undefined)
      return stored
    return { ...stored, value: cipher.decrypt(key, value) }
  }

  #catchUp(): Promise<boolean> {
    if (this.#reads.size >= READS_MAX) return Promise.resolve(false)
    const id = ++this.#lastRead
    const { promise, resolve } = Promise.withResolvers<boolean>()
    this.#reads.set(id, { resolve, deadline: this.#tick + TICKS_MAX })
    this.#options.input({ kind: 'read', id })
    return promise
  }

  #release(id: number, isRecent: boolean): void {
    this.#reads.get(id)?.resolve(isRecent)
    this.#reads.delete(id)
  }

  #answer({ client, seq }: Session, outcome: Outcome): void {
    const waiting = this.#writes.get(client)
    // The request was given up, so its session stays unused.
    if (waiting?.seq !== seq) return
    this.#writes.delete(client)
    switch (outcome.kind) {
      case 'applied':
        this.#idle.push({ client, seq: seq + 1 })
        waiting.resolve(ok(decodeResult(outcome.result)))
        break
      case 'busy':
        this.#idle.push({ client, seq })
        waiting.resolve(err({ kind: 'unavailable', reason: outcome.reason }))
        break
      case 'expired':
      case 'superseded':
        // This copy of the request changed nothing, but an earlier one may have.
        waiting.resolve(err({ kind: 'outcome-unknown', reason: 'the session has ended' }))
        break
    }
  }

  #newSession(): Session {
    const { node, boot } = this.#options
    return { client: `${node}/${boot}/${++this.#sessions}`, seq: 1 }
  }
}

export type ReplicatedControlOptions = {
  readonly node: NodeId
  /** The same as of the node's replica: never the same for two starts. */
  readonly boot: string
  /** The replica's. */
  readonly machine: ControlMachine
  /** Absent in recovery and salvage, which use only the keys that are never encrypted. */
  readonly cipher?: ValueCipher | undefined
  /** Passes an input to the replica; all effects come back through `take`. */
  readonly input: (input: Input) => void
}

export type OrderedOutcome = Result<OrderedResult, Unavailable | OutcomeUnknown>

type Session = { readonly client: string; readonly seq: number }

type Waiting<T> = { readonly resolve: (value: T) => void; readonly deadline: number }

type Write = Waiting<OrderedOutcome> & { readonly seq: number }

/** Ten seconds at a tick of 20 ms: a healthy cluster answers in a few milliseconds. */
const TICKS_MAX = 500

/** Reads are answered together, so this many waiting ones mean that there is no quorum. */
const READS_MAX = 65_536

const CUT_OFF: Unavailable = {
  kind: 'unavailable',
  reason: 'too few cluster nodes are responding, so the latest state cannot be read',
}

const FULL: Unavailable = {
  kind: 'unavailable',
  reason: 'the control state is full: delete keys that are no longer needed',
}
