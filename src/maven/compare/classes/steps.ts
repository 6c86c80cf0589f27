/** Lets other work run. It rejects if the computation should stop. */
export type Pause = () => Promise<void>

/** A computation that yields undefined after each small step, and yields its results in between. */
export type Steps<T> = Generator<T | undefined, void>

/** A step takes a few microseconds, so this many take about a millisecond. */
const STEPS_PER_PAUSE = 200

/** Runs a computation with pauses, and passes each result to `take`. */
export async function runSteps<T>(
  steps: Steps<T>,
  pause: Pause,
  take: (result: T) => void,
): Promise<void> {
  let count = 0
  for (const result of steps) {
    if (result !== undefined) take(result)
    if (++count % STEPS_PER_PAUSE === 0) await pause()
  }
}

/** Average size allowed for an item, several times the usual. Names can be 64 KiB long. */
const ITEM_LENGTH_MAX = 1_000

/** Counts items, and keeps the first of them. */
export class FirstItems<T> {
  readonly items: T[] = []
  total = 0
  readonly #countMax: number
  #length = 0

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  add(item: T): void {
    this.total++
    if (this.total > this.#countMax || this.#length > this.#countMax * ITEM_LENGTH_MAX) return
    this.#length += JSON.stringify(item).length
    this.items.push(item)
  }
}
