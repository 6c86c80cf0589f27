export type BatcherOptions<Item, Answer> = {
  /** Answers each item, in their order. */
  readonly run: (items: readonly Item[]) => Promise<readonly Answer[]>
  readonly itemsMax: number
  /** Resolves when the items that belong with a first one have had time to come. */
  readonly gather: () => Promise<unknown>
}

/**
 * Collects calls into batches. A full batch starts at once; any other when no batch is under way,
 * so that batches grow with the load. The callers bound how many items there are.
 */
export class Batcher<Item, Answer> {
  readonly #options: BatcherOptions<Item, Answer>
  #waiting: Batch<Item, Answer> | undefined
  #running = 0

  constructor(options: BatcherOptions<Item, Answer>) {
    this.#options = options
  }

  /** Rejects when `run` does for the item's batch. */
  async add(item: Item): Promise<Answer> {
    const batch = this.#waiting ?? { items: [], answers: Promise.withResolvers() }
    this.#waiting = batch
    const count = batch.items.push(item)
    if (count === this.#options.itemsMax) void this.#start(batch)
    else if (count === 1) void this.#startWhenIdle(batch)
    return (await batch.answers.promise)[count - 1] as Answer
  }

  async #startWhenIdle(batch: Batch<Item, Answer>): Promise<void> {
    await this.#options.gather()
    if (this.#running === 0 && this.#waiting === batch) await this.#start(batch)
  }

  async #start({ items, answers }: Batch<Item, Answer>): Promise<void> {
    this.#waiting = undefined
    this.#running += 1
    await this.#options.run(items).then(answers.resolve, answers.reject)
    this.#running -= 1
    if (this.#waiting !== undefined) void this.#startWhenIdle(this.#waiting)
  }
}

type Batch<Item, Answer> = {
  readonly items: Item[]
  readonly answers: PromiseWithResolvers<readonly Answer[]>
}
