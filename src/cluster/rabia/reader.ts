import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import type { EffectList } from './effect-list.ts'
import type { SlotNumber } from './slot-number.ts'
import { quorum, type VoterSet } from './voter-set.ts'

/**
 * Serves linearizable reads without writing to the log (R14). A round queries all members for their
 * *mark*, the highest slot that they have joined. At least f + 1 members have joined the slot of
 * every acknowledged write, and any n − f responses include one of them. Once all slots up to the
 * highest mark are applied, the local state is recent enough for the reads that were queued before
 * the round began.
 */
export class Reader {
  readonly #boot: string
  readonly #out: EffectList
  #queued: number[] = []
  #round: Round | undefined
  #rounds = 0

  /** `boot` distinguishes responses to this process from stale responses to an earlier process. */
  constructor(boot: string, out: EffectList) {
    this.#boot = boot
    this.#out = out
  }

  /** Number of waiting reads. */
  get size(): number {
    return this.#queued.length + (this.#round?.reads.length ?? 0)
  }

  /** Sends or resends the mark query to `peers`, unless the round has enough responses. */
  queryMarks(peers: readonly NodeId[]): void {
    const round = this.#round
    if (round && round.target === undefined) {
      this.#out.send(peers, { kind: 'mark-query', round: round.name })
    }
  }

  /** Queues a read. `id` must be higher than all earlier ids. A full queue drops its older half. */
  add(id: number): void {
    if (this.#queued.length === QUEUED_MAX) this.#queued = this.#queued.slice(QUEUED_MAX / 2)
    this.#queued.push(id)
  }

  /**
   * Begins a round for the queued reads and returns its name. Returns undefined if no read is
   * queued, or a round is in progress.
   */
  begin(voterSet: VoterSet): string | undefined {
    if (this.#round || this.#queued.length === 0) return undefined
    const name = `${this.#boot}/${++this.#rounds}`
    this.#round = { name, voterSet, reads: this.#queued, marks: new Map(), target: undefined }
    this.#queued = []
    return name
  }

  /** Records `slot` as the mark that `from` has reported for the round `name`. */
  recordMark(from: NodeId, name: string, slot: SlotNumber): void {
    const round = this.#round
    if (!round || round.name !== name || round.target !== undefined) return
    const { members } = round.voterSet
    if (!members.includes(from)) return
    round.marks.set(from, slot)
    if (round.marks.size >= quorum(members.length)) round.target = Math.max(...round.marks.values())
  }

  /**
   * Returns the reads that may use the local state, given that all slots up to `applied` are
   * applied. If the voter set has changed, the reads are queued for another round, because a later
   * write may involve only voters that were not queried.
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
 * Maximum queued reads. Callers do not cancel reads that time out, so these pile up without a
 * quorum. The control store lets at most half this many reads wait, so the older half of a full
 * queue has timed out.
 */
const QUEUED_MAX = 2 * 65_536

type Round = {
  readonly name: string
  readonly voterSet: VoterSet
  readonly reads: readonly number[]
  readonly marks: Map<NodeId, SlotNumber>
  /** The highest mark, which must be applied before the reads; undefined until a quorum responds. */
  target: SlotNumber | undefined
}
