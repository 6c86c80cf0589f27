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
import type { Applied, StateMachine, VoterSet } from '../rabia/index.ts'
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

  /** The level that the program on `node` has announced, perhaps long ago. */
  levelOf(node: NodeId): number {
    return this.#announced.get(node) ?? FIRST_LEVEL
  }

  apply(text: string): Applied {
    const command = decodeOrdered(text)
    if (command.format > this.#gate) {
      return applied({ kind: 'refused', why: 'format-not-enabled' })
    }
    if (command.format > this.#knows) {
      const reason = `a command of format ${command.format}, this program knows ${this.#knows}`
      return { kind: 'stalled', reason }
    }
    return applied(this.#execute(command))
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
    }
    return JSON.stringify(content)
  }

  restore(snapshot: string): void {
    const { gate, announced, membership, state } = JSON.parse(snapshot) as Content
    this.#gate = gate
    this.#announced = new Map(announced)
    this.membership.restore(membership)
    this.state.restore(state)
  }

  #execute(command: FormattedCommand): OrderedResult {
    switch (command.kind) {
      case 'write': {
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
    }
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
}

function applied(result: OrderedResult): Applied {
  return { kind: 'applied', result: encodeResult(result) }
}
