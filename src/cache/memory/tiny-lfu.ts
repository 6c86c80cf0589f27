import type { Arena } from './arena.ts'
import { HASH, OWNER, REGION_SHIFT } from './entry.ts'
import type { Eviction } from './eviction.ts'
import { FrequencySketch } from './frequency-sketch.ts'
import { UseOrder } from './use-order.ts'
import { WindowClimber } from './window-climber.ts'

/**
 * W-TinyLFU (Einziger et al., ACM ToS 2017), as in Caffeine. New entries pass through an LRU
 * window. In a full cache, an entry that leaves the window is kept only if it is used more often
 * than the eviction victim, so that a scan does not displace frequently used entries.
 */
export class WindowTinyLfu implements Eviction {
  readonly #words: Int32Array
  readonly #sketch: FrequencySketch
  readonly #climber = new WindowClimber()
  readonly #window: UseOrder
  /** The main region. Entries start in probation, and become protected when they are used again. */
  readonly #probation: UseOrder
  readonly #protected: UseOrder
  readonly #entriesMax: number | undefined
  /** The window's share of the capacity. */
  #windowShare = INITIAL_WINDOW_SHARE
  /** The entry that left the window most recently, until `choose` decides whether it is kept. */
  #candidate = 0

  constructor(arena: Arena, entriesMax: number | undefined) {
    this.#words = arena.words
    this.#sketch = new FrequencySketch(arena)
    this.#window = new UseOrder(arena.words)
    this.#probation = new UseOrder(arena.words)
    this.#protected = new UseOrder(arena.words)
    this.#entriesMax = entriesMax
  }

  added(entry: number): void {
    this.#sketch.fit(this.#count, this.#capacity)
    this.#sketch.add(this.#words[entry + HASH] as number)
    this.#climber.countMiss()
    this.#setRegion(entry, WINDOW)
    this.#window.add(entry)
    this.#windowShare = this.#climber.next(this.#windowShare, this.#capacity)
    while (this.#window.count > this.#windowMax) this.#leaveWindow()
  }

  used(entry: number): void {
    this.#sketch.add(this.#words[entry + HASH] as number)
    const region = this.#regionOf(entry)
    this.#climber.countHit(region === WINDOW)
    if (region === PROBATION) {
      this.#probation.remove(entry)
      this.#setRegion(entry, PROTECTED)
      this.#protected.add(entry)
      while (this.#protected.count > this.#protectedMax) this.#demote()
    } else {
      this.#orderOf(region).use(entry)
    }
  }

  replaced(previous: number, entry: number): void {
    const region = this.#regionOf(previous)
    this.removed(previous)
    this.#setRegion(entry, region)
    this.#orderOf(region).add(entry)
    this.used(entry)
  }

  removed(entry: number): void {
    this.#orderOf(this.#regionOf(entry)).remove(entry)
    if (entry === this.#candidate) this.#candidate = 0
  }

  choose(kept: number): number {
    const candidate = this.#candidate === kept ? 0 : this.#candidate
    this.#candidate = 0
    const victim = this.#probation.oldestExcept(kept) || this.#protected.oldestExcept(kept)
    if (victim === 0 && candidate === 0) return this.#window.oldestExcept(kept)
    if (victim === 0) return candidate
    if (candidate === 0) return victim
    return this.#isMoreFrequent(candidate, victim) ? victim : candidate
  }

  release(): void {
    this.#sketch.release()
  }

  #isMoreFrequent(candidate: number, victim: number): boolean {
    const candidateFrequency = this.#sketch.frequencyOf(this.#words[candidate + HASH] as number)
    const victimFrequency = this.#sketch.frequencyOf(this.#words[victim + HASH] as number)
    return candidateFrequency > victimFrequency
  }

  get #capacity(): number {
    return this.#entriesMax ?? this.#count
  }

  get #count(): number {
    return this.#window.count + this.#probation.count + this.#protected.count
  }

  get #windowMax(): number {
    return Math.max(1, Math.floor(this.#windowShare * this.#capacity))
  }

  get #protectedMax(): number {
    return PROTECTED_SHARE * (this.#capacity - this.#windowMax)
  }

  #leaveWindow(): void {
    const entry = this.#window.oldest
    this.#window.remove(entry)
    this.#setRegion(entry, PROBATION)
    this.#probation.add(entry)
    this.#candidate = entry
  }

  #demote(): void {
    const entry = this.#protected.oldest
    this.#protected.remove(entry)
    this.#setRegion(entry, PROBATION)
    this.#probation.add(entry)
  }

  #orderOf(region: number): UseOrder {
    if (region === WINDOW) return this.#window
    return region === PROBATION ? this.#probation : this.#protected
  }

  #regionOf(entry: number): number {
    return (this.#words[entry + OWNER] as number) >>> REGION_SHIFT
  }

  #setRegion(entry: number, region: number): void {
    const otherBits = (this.#words[entry + OWNER] as number) & (2 ** REGION_SHIFT - 1)
    this.#words[entry + OWNER] = otherBits | (region << REGION_SHIFT)
  }
}

/** An entry's region, as stored in the two highest bits of its `OWNER` word. */
const WINDOW = 0
const PROBATION = 1
const PROTECTED = 2

/** The window's initial share of the capacity. */
const INITIAL_WINDOW_SHARE = 0.01
/** The share of the main region that protected entries may take. */
const PROTECTED_SHARE = 0.8
