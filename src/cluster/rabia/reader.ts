import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import type { EffectList } from './effect-list.ts'
import type { SlotNumber } from './slot-number.ts'
import { quorum, type VoterSet } from './voter-set.ts'

/**
 * Linearizable reads without writing to the log (R14). A round asks all members for the highest
 * slot they take part in; every acknowledged write has f + 1 voters, and any n − f answers include
 * one of them. Once everything up to the highest answer is applied, the local state is recent
 * enough for the reads that waited for the round to begin.
 */
export class Reader {
  readonly #boot: string
  readonly #out: EffectList
  #queued: number[] = []
  #round: Round | undefined
  #rounds = 0

  /** `boot` distinguishes answers to this process from outdated answers to an earlier one. */
  constructor(boot: string, out: EffectList) {
    this.#boot = boot
    this.#out = out
  }

  /** Reads that wait. */
  get size(): number {
    return this.#queued.length + (this.#round?.reads.length ?? 0)
  }

  /** Asks `peers` for their marks, now or again, as long as some are missing. */
  ask(peers: readonly NodeId[]): void {
    const round = this.#round
    if (round && round.target === undefined) {
      this.#out.send(peers, { kind: 'mark-query', round: round.name })
    }
  }

  /** `id` is higher than those before. */
  add(id: number): void {
    if (this.#queued.length === QUEUED_MAX) this.#queued = this.#queued.slice(QUEUED_MAX / 2)
    this.#queued.push(id)
  }

  /** Begins a round for the waiting reads, unless one is under way, and returns its name. */
  begin(voterSet: VoterSet): string | undefined {
    if (this.#round || this.#queued.length === 0) return undefined
    const name = `${this.#boot}/${++this.#rounds}`
    this.#round = { name, voterSet, reads: this.#queued, marks: new Map(), target: undefined }
    this.#queued = []
    return name
  }

  /** `from` took part in `slot` when it answered. */
  answer(from: NodeId, name: string, slot: SlotNumber): void {
    const round = this.#round
    if (!round || round.name !== name || round.target !== undefined) return
    const { members } = round.voterSet
    if (!members.includes(from)) return
    round.marks.set(from, slot)
    if (round.marks.size >= quorum(members.length)) round.target = Math.max(...round.marks.values())
  }

  /**
   * The reads that may now use the local state, in which everything up to `applied` is applied. If
   * the voter set has changed, a later write may have only voters that were not asked, so the reads
   * wait for another round.
   */
  finish(applied: SlotNumber, voterSet: VoterSet): readonly number[] {
    const round = this.#round
    if (!round) return []
    if (round.voterSet.epoch !== voterSet.epoch) {
      assert(
        round.voterSet.epoch < voterSet.epoch,
        'the voter list went back to an older version during a read',
      )
      this.#queued = [...round.reads, ...this.#queued]
      this.#round = undefined
      return []
    }
    if (round.target === undefined || applied < round.target) return []
    this.#round = undefined
    return round.reads
  }
}

/**
 * Without a quorum, abandoned reads are not reported here. When twice as many are queued as may
 * wait, the older half was abandoned.
 */
const QUEUED_MAX = 2 * 65_536

type Round = {
  readonly name: string
  readonly voterSet: VoterSet
  readonly reads: readonly number[]
  readonly marks: Map<NodeId, SlotNumber>
  target: SlotNumber | undefined
}
