import { assert } from '../../base/assert.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { Batch, Request } from './batch.ts'
import { History } from './history.ts'
import type { StateMachine } from './machine.ts'
import type { Outcome } from './session.ts'
import { Sessions } from './session.ts'
import type { SlotNumber } from './slot-number.ts'
import { decodeSnapshot, encodeSnapshot, type Snapshot } from './snapshot.ts'
import type { VoterSet } from './voter-set.ts'

/** The decided prefix of the log and the resulting state. Slots enter in order, each once (R7). */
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

  /** The last decisions. */
  get history(): History {
    return this.#history
  }

  /** The slot after the last applied one; 0 without even the state before slot 1. */
  get slot(): SlotNumber {
    return this.#slot
  }

  /** The voters of `slot`. */
  get voterSet(): VoterSet {
    return this.#voterSet
  }

  /** Equal digests: equal decisions with equal outcomes in all slots so far. */
  get digest(): string {
    return this.#digest
  }

  /** Why this program can apply nothing more, if so. */
  get stalled(): string | undefined {
    return this.#stalled
  }

  /** The state after the last applied slot. */
  snapshot(): Snapshot {
    const content = {
      slot: this.#slot - 1,
      digest: this.#digest,
      sessions: this.sessions.snapshot(),
      machine: this.#machine.snapshot(),
    }
    return encodeSnapshot(content, this.#machine.needsNewerReader)
  }

  /** Jumps to the state of a durable snapshot, which must not be older than the current one. */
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
   * Applies the decision of `slot` and moves on, or stalls in front of a command this program does
   * not know.
   */
  commit(batch: Batch | undefined): readonly Settled[] {
    assert(
      this.#stalled === undefined,
      'cannot apply the consensus log: an earlier entry requires a newer version of Aether',
    )
    this.#history.add(batch)
    const settled: Settled[] = []
    let account = `${this.#digest} ${this.#slot} ${batch?.id}`
    const place = { stamp: batch?.stamp ?? 0, slot: this.#slot }
    for (const request of batch?.requests ?? []) {
      const outcome = this.sessions.execute(request, place, () =>
        this.#machine.apply(request.command, this.#slot),
      )
      if (outcome.kind === 'stalled') {
        this.#stalled = outcome.reason
        return settled
      }
      settled.push({ request, outcome })
      account += outcome.kind === 'applied' ? `\n=${outcome.result}` : `\n${outcome.kind}`
    }
    this.#digest = sha256Hex(account)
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

export type Settled = { readonly request: Request; readonly outcome: Outcome }
