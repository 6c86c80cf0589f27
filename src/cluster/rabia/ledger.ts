import { assert } from '../../base/assert.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { Batch, Request } from './batch.ts'
import { History } from './history.ts'
import type { StateMachine } from './machine.ts'
import type { RequestOutcome } from './session.ts'
import { Sessions } from './session.ts'
import type { SlotNumber } from './slot-number.ts'
import { decodeSnapshot, encodeSnapshot, type Snapshot } from './snapshot.ts'
import type { VoterSet } from './voter-set.ts'

/** The decided log prefix and the resulting state. Each slot is applied once, in order (R7). */
export class Ledger {
  readonly sessions: Sessions
  readonly #machine: StateMachine
  readonly #limits: LedgerLimits
  #history: History
  #slot: SlotNumber
  #voterSet: VoterSet
  #digest = ''
  #stalled: string | undefined

  constructor(machine: StateMachine, limits: LedgerLimits) {
    this.sessions = new Sessions(limits.sessions)
    this.#machine = machine
    this.#limits = limits
    this.#voterSet = machine.voterSet()
    this.#slot = this.#voterSet.members.length > 0 ? 1 : 0
    this.#history = new History(this.#slot, limits)
  }

  /** The most recent decisions. */
  get history(): History {
    return this.#history
  }

  /** The slot after the last applied slot. It is 0 until the node has the genesis state. */
  get slot(): SlotNumber {
    return this.#slot
  }

  /** The voters of `slot`. */
  get voterSet(): VoterSet {
    return this.#voterSet
  }

  /** A digest of all decisions and outcomes so far. Equal digests mean equal histories. */
  get digest(): string {
    return this.#digest
  }

  /** The reason why this version cannot apply further slots, if any. */
  get stalled(): string | undefined {
    return this.#stalled
  }

  /** Returns a snapshot of the state after the last applied slot. */
  snapshot(): Snapshot {
    const content = {
      slot: this.#slot - 1,
      digest: this.#digest,
      sessions: this.sessions.snapshot(),
      machine: this.#machine.snapshot(),
    }
    return encodeSnapshot(content, this.#machine.needsNewerReader)
  }

  /** Replaces the state with a durable snapshot, which must not be older than the current state. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.slot >= this.#slot - 1, 'the snapshot is older than the current state')
    const { slot, digest, sessions, machine } = decodeSnapshot(snapshot.bytes)
    this.#machine.restore(machine)
    this.sessions.restore(sessions)
    this.#slot = slot + 1
    this.#digest = digest
    this.#voterSet = this.#machine.voterSet()
    this.#history = new History(this.#slot, this.#limits)
    this.#history.cover(slot)
  }

  /**
   * Applies the decision of `slot` and advances to the next slot. Stalls instead when it reaches a
   * command that this version does not support.
   */
  commit(batch: Batch | undefined): readonly Settled[] {
    assert(
      this.#stalled === undefined,
      'cannot apply the consensus log: an earlier entry requires a newer version of Aether',
    )
    this.#history.add(batch)
    const settled: Settled[] = []
    let digestInput = `${this.#digest} ${this.#slot} ${batch?.id}`
    const position = { stamp: batch?.stamp ?? 0, slot: this.#slot }
    for (const request of batch?.requests ?? []) {
      const outcome = this.sessions.execute(request, position, () =>
        this.#machine.apply(request.command, this.#slot),
      )
      if (outcome.kind === 'stalled') {
        this.#stalled = outcome.reason
        return settled
      }
      settled.push({ request, outcome })
      digestInput += outcome.kind === 'applied' ? `\n=${outcome.result}` : `\n${outcome.kind}`
    }
    this.#digest = sha256Hex(digestInput)
    this.#slot++
    this.#voterSet = this.#machine.voterSet()
    return settled
  }
}

export type LedgerLimits = {
  readonly sessions: number
  readonly decisions: number
  readonly decisionUnits: number
}

export type Settled = { readonly request: Request; readonly outcome: RequestOutcome }
