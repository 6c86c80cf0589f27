/**
 * The control state as the log's state machine.
 *
 * Programs of different versions apply one log, and have to agree. So a command says which format
 * it has, and the state has a gate: the highest format that is enabled. A change of what a command
 * does is a new format, with the old behaviour kept below it; results are part of a slot's digest,
 * so their words never change either.
 *
 * 1. Above the gate a command is refused by every program, also by one that knows it.
 * 2. The gate rises only to a format that all voters have announced, and every later voter must
 *    know it too.
 * 3. A program that still meets an enabled format it does not know stops in front of it: to skip it
 *    would be to differ.
 */
import type { NodeId } from '../../base/ids.ts'
import { FEATURES, FIRST_LEVEL, LEVEL } from '../feature.ts'
import type { Applied, SlotNumber, StateMachine, VoterSet } from '../rabia/index.ts'
import type { ControlCommand } from './command.ts'
import { type Encryption, isOutdated, outdatedValues } from './encrypted-value.ts'
import {
  type Member,
  Membership,
  type MembershipChange,
  type MembershipSnapshot,
} from './members.ts'
import {
  decodeOrdered,
  encodeResult,
  type FormattedCommand,
  type OrderedResult,
} from './ordered-command.ts'
import { ControlState, type ControlStateSnapshot } from './state.ts'

export class ControlMachine implements StateMachine {
  readonly state = new ControlState()
  readonly membership: Membership
  readonly #knows: number
  #announced = new Map<NodeId, number>()
  #gate = FIRST_LEVEL
  #encryption: Encryption | undefined

  /**
   * `founders` is empty when the state will come from a snapshot. `knows` is the
   * highest format this program knows.
   */
  constructor(founders: readonly Member[] = [], knows = LEVEL) {
    this.membership = new Membership(founders)
    this.#knows = knows
  }

  /** The gate: nothing above it may be sent to other nodes. */
  get level(): number {
    return this.#gate
  }

  /** Undefined until encryption has begun. */
  get encryption(): Encryption | undefined {
    return this.#encryption
  }

  /** Programs up to 0.3.0 would take encrypted values for clear ones. */
  get needsNewerReader(): boolean {
    return this.#encryption !== undefined
  }

  /** The state becomes the genesis of another log, in which the slots of this one mean nothing. */
  forgetSlots(): void {
    this.#encryption &&= { keyId: this.#encryption.keyId }
  }

  /** The level that the program on `node` has announced, perhaps long ago. */
  levelOf(node: NodeId): number {
    return this.#announced.get(node) ?? FIRST_LEVEL
  }

  apply(text: string, slot: SlotNumber): Applied {
    const command = decodeOrdered(text)
    if (command.format > this.#gate) {
      return applied({ kind: 'refused', why: 'format-not-enabled' })
    }
    if (command.format > this.#knows) {
      const reason = `a consensus log entry has data format ${command.format}, but this version of Aether supports format ${this.#knows}`
      return { kind: 'stalled', reason }
    }
    return applied(this.#execute(command, slot))
  }

  voterSet(): VoterSet {
    return this.membership.voterSet
  }

  snapshot(): string {
    const content: Content = {
      gate: this.#gate,
      announced: [...this.#announced],
      membership: this.membership.snapshot(),
      state: this.state.snapshot(),
      encryption: this.#encryption,
    }
    return JSON.stringify(content)
  }

  restore(snapshot: string): void {
    const { gate, announced, membership, state, encryption } = JSON.parse(snapshot) as Content
    this.#gate = gate
    this.#encryption = encryption
    this.#announced = new Map(announced)
    this.membership.restore(membership)
    this.state.restore(state)
  }

  #execute(command: FormattedCommand, slot: SlotNumber): OrderedResult {
    switch (command.kind) {
      case 'write': {
        this.#noteOutdatedValues(command)
        const outcome = this.state.execute(command)
        return outcome.kind === 'full' ? { kind: 'refused', why: 'state-full' } : outcome
      }
      case 'add':
      case 'promote':
      case 'remove':
      case 'bind':
      case 'move':
        return this.#change(command)
      case 'announce':
        this.#announced.set(command.node, command.knows)
        return { kind: 'done' }
      case 'enable':
        if (!this.#isKnownBy(this.voterSet().members, command.upTo)) {
          return { kind: 'refused', why: 'format-not-known-by-all' }
        }
        this.#gate = Math.max(this.#gate, command.upTo)
        return { kind: 'done' }
      case 'encrypt': {
        const { keyId, values } = command
        this.state.replaceValues(values)
        const isComplete = outdatedValues(this.state, keyId).length === 0
        this.#encryption = isComplete ? { keyId, completeSlot: slot } : { keyId }
        return { kind: 'done' }
      }
    }
  }

  /**
   * A write may have been proposed before its node knew of the key. It is in the logs even if it is
   * refused, so the encryption has to be completed again.
   */
  #noteOutdatedValues({ operations }: ControlCommand): void {
    if (this.#encryption === undefined) return
    const { keyId } = this.#encryption
    const hasOutdated = operations.some((it) => it.kind === 'put' && isOutdated(it, keyId))
    if (hasOutdated) this.#encryption = { keyId }
  }

  #change(change: MembershipChange & FormattedCommand): OrderedResult {
    if (change.kind === 'promote' && !this.#isKnownBy([change.node], this.#gate)) {
      return { kind: 'refused', why: 'format-not-known-by-all' }
    }
    const why = this.membership.apply(change)
    const isFresh = change.kind === 'add' && change.format >= FEATURES['fresh-member']
    if (isFresh && why === undefined) this.#announced.delete(change.node)
    return why === undefined ? { kind: 'done' } : { kind: 'refused', why }
  }

  #isKnownBy(nodes: readonly NodeId[], format: number): boolean {
    return nodes.every((node) => this.levelOf(node) >= format)
  }
}

type Content = {
  readonly gate: number
  readonly announced: readonly (readonly [NodeId, number])[]
  readonly membership: MembershipSnapshot
  readonly state: ControlStateSnapshot
  readonly encryption?: Encryption | undefined
}

function applied(result: OrderedResult): Applied {
  return { kind: 'applied', result: encodeResult(result) }
}
