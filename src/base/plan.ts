import { OUTDATED_PLAN } from './confirm-plan.ts'
import { sha256Hex } from './hash.ts'
import { err, ok, type Result } from './result.ts'

/** Items are identified by 48 bits of their hash, so that sums stay exact in a number. */
const HASH_DIGITS = 12

/** Limit on remembered items, about 40 MB. A larger plan is checked only before its action. */
const ITEMS_MAX = 1_000_000

/**
 * The items that an action affects. Its preview collects them and returns `id`. To confirm, a
 * client sends that id back: the server previews again, calls `confirm`, and then acts only on the
 * items that the plan admits. Nothing is stored, so any node can check an id.
 */
export class Plan {
  /** The time for which rules about age are evaluated, so that waiting does not outdate a plan. */
  readonly timeMs: number
  readonly #items = new Set<number>()
  #sum = 0
  #isConfirmed = false

  constructor(timeMs = 0) {
    this.timeMs = timeMs
  }

  static of(...item: readonly unknown[]): Plan {
    const plan = new Plan()
    plan.admit(...item)
    return plan
  }

  /** Starts a plan for the time of the plan `id`, if there is one, but not after `nowMs`. */
  static resume(id: string | undefined, nowMs: number): Plan {
    return new Plan(Math.min(Number.parseInt(id ?? '', 10) || Infinity, Math.ceil(nowMs)))
  }

  /** Does not depend on the order of the items, which may be collected concurrently. */
  get id(): string {
    return `${this.timeMs}-${this.#sum.toString(16)}`
  }

  /** Adds an item. Once the plan is confirmed, only reports whether it has the item. */
  admit(...item: readonly unknown[]): boolean {
    const hash = Number.parseInt(sha256Hex(JSON.stringify(item)).slice(0, HASH_DIGITS), 16)
    const isFull = this.#items.size === ITEMS_MAX
    if (this.#isConfirmed) return isFull || this.#items.has(hash)
    if (!isFull) this.#items.add(hash)
    this.#sum = (this.#sum + hash) % 16 ** HASH_DIGITS
    return true
  }

  /** Fails unless `id` is this plan's. A request without a plan passes. */
  confirm(id: string | undefined): Result<void, typeof OUTDATED_PLAN> {
    this.#isConfirmed = true
    return id === undefined || id === this.id ? ok(undefined) : err(OUTDATED_PLAN)
  }
}
