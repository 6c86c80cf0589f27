/**
 * The state machine of the consensus log, which holds the control state.
 *
 * Different Aether versions apply the same log, and must reach the same state. Each command
 * therefore has a format, and the state has a gate: the highest enabled format. Changing what a
 * command does requires a new format, and lower formats keep the old behavior. Results are part of
 * a slot's digest, so their text never changes either.
 *
 * 1. Every version rejects a command above the gate, even a version that supports the format.
 * 2. The gate rises only to a format that all voters have announced. Later voters must support that
 *    format too.
 * 3. A version that still encounters an enabled but unsupported format stalls before that command,
 *    since skipping it would make the state diverge.
 */
import type { NodeId } from '../../base/ids.ts'
import { FIRST_LEVEL, FRESH_MEMBER_FORMAT, LEVEL } from '../feature.ts'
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
  readonly #supportedFormat: number
  #announcedLevels = new Map<NodeId, number>()
  #gate = FIRST_LEVEL
  #encryption: Encryption | undefined

  /**
   * Creates the initial state. `founders` is empty if the state will come from a snapshot.
   * `supportedFormat` is the highest format that this version supports.
   */
  constructor(founders: readonly Member[] = [], supportedFormat = LEVEL) {
    this.membership = new Membership(founders)
    this.#supportedFormat = supportedFormat
  }

  /** The cluster's level, which is the gate. Nothing above it may be sent to other nodes. */
  get level(): number {
    return this.#gate
  }

  /** The encryption settings, or undefined until encryption has started. */
  get encryption(): Encryption | undefined {
    return this.#encryption
  }

  /**
   * True once encryption has started. The state is then stored in a format that 0.3.0 rejects,
   * because it would mistake encrypted values for plaintext.
   */
  get needsNewerReader(): boolean {
    return this.#encryption !== undefined
  }

  /** Clears the slot numbers, so that the state can be the initial state of another log. */
  forgetSlots(): void {
    if (this.#encryption !== undefined) this.#encryption = { keyId: this.#encryption.keyId }
  }

  /** Returns the level that `node` last announced, which may be outdated. */
  levelOf(node: NodeId): number {
    return this.#announcedLevels.get(node) ?? FIRST_LEVEL
  }

  apply(text: string, slot: SlotNumber): Applied {
    const command = decodeOrdered(text)
    if (command.format > this.#gate) {
      return toApplied({ kind: 'refused', why: 'format-not-enabled' })
    }
    if (command.format > this.#supportedFormat) {
      const reason = `a consensus log entry has data format ${command.format}, but this version of Aether supports format ${this.#supportedFormat}`
      return { kind: 'stalled', reason }
    }
    return toApplied(this.#execute(command, slot))
  }

  voterSet(): VoterSet {
    return this.membership.voterSet
  }

  snapshot(): string {
    const content: SnapshotJson = {
      gate: this.#gate,
      announced: [...this.#announcedLevels],
      membership: this.membership.snapshot(),
      state: this.state.snapshot(),
      encryption: this.#encryption,
    }
    return JSON.stringify(content)
  }

  restore(snapshot: string): void {
    const { gate, announced, membership, state, encryption } = JSON.parse(snapshot) as SnapshotJson
    this.#gate = gate
    this.#encryption = encryption
    this.#announcedLevels = new Map(announced)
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
        return this.#changeMembership(command)
      case 'announce':
        this.#announcedLevels.set(command.node, command.knows)
        return { kind: 'done' }
      case 'enable':
        if (!this.#isSupportedBy(this.voterSet().members, command.upTo)) {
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
   * Marks encryption as incomplete if the write has a value that is not encrypted with the current
   * key. This happens if the write was proposed before its node learned of the key. The value is in
   * the log even if the write is rejected.
   */
  #noteOutdatedValues({ operations }: ControlCommand): void {
    if (this.#encryption === undefined) return
    const { keyId } = this.#encryption
    const hasOutdated = operations.some(
      (operation) => operation.kind === 'put' && isOutdated(operation, keyId),
    )
    if (hasOutdated) this.#encryption = { keyId }
  }

  #changeMembership(change: MembershipChange & FormattedCommand): OrderedResult {
    if (change.kind === 'promote' && !this.#isSupportedBy([change.node], this.#gate)) {
      return { kind: 'refused', why: 'format-not-known-by-all' }
    }
    const why = this.membership.apply(change)
    if (why !== undefined) return { kind: 'refused', why }
    const isFreshMember = change.kind === 'add' && change.format >= FRESH_MEMBER_FORMAT
    if (isFreshMember) this.#announcedLevels.delete(change.node)
    return { kind: 'done' }
  }

  #isSupportedBy(nodes: readonly NodeId[], format: number): boolean {
    return nodes.every((node) => this.levelOf(node) >= format)
  }
}

type SnapshotJson = {
  readonly gate: number
  readonly announced: readonly (readonly [NodeId, number])[]
  readonly membership: MembershipSnapshot
  readonly state: ControlStateSnapshot
  readonly encryption?: Encryption | undefined
}

function toApplied(result: OrderedResult): Applied {
  return { kind: 'applied', result: encodeResult(result) }
}
