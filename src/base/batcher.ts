export type BatcherOptions<Item, Output> = {
  /** Processes a batch, and returns one result per item, in order. */
  readonly run: (items: readonly Item[]) => Promise<readonly Output[]>
  readonly itemsMax: number
  /** Waits after a batch's first item, so that related items can join the batch. */
  readonly gather: () => Promise<unknown>
}

/**
 * Collects calls into batches. A full batch starts immediately. Any other batch starts when no
 * batch is running, so batches grow with the load. Callers must limit the number of pending items.
 */
export class Batcher<Item, Output> {
  readonly #options: BatcherOptions<Item, Output>
  #waiting: Batch<Item, Output> | undefined
  #runningCount = 0

  constructor(options: BatcherOptions<Item, Output>) {
    this.#options = options
  }

  /** Adds an item, and resolves with its result. Rejects if `run` rejects for the item's batch. */
  async add(item: Item): Promise<Output> {
    const batch = this.#waiting ?? { items: [], outputs: Promise.withResolvers() }
    this.#waiting = batch
    const index = batch.items.length
    batch.items.push(item)
    if (batch.items.length === this.#options.itemsMax) void this.#start(batch)
    else if (index === 0) void this.#startWhenIdle(batch)
    const outputs = await batch.outputs.promise
    return outputs[index] as Output
  }

  async #startWhenIdle(batch: Batch<Item, Output>): Promise<void> {
    await this.#options.gather()
    if (this.#runningCount === 0 && this.#waiting === batch) await this.#start(batch)
  }

  async #start({ items, outputs }: Batch<Item, Output>): Promise<void> {
    this.#waiting = undefined
    this.#runningCount += 1
    await this.#options.run(items).then(outputs.resolve, outputs.reject)
    this.#runningCount -= 1
    if (this.#waiting !== undefined) void this.#startWhenIdle(this.#waiting)
  }
}

type Batch<Item, Output> = {
  readonly items: Item[]
  readonly outputs: PromiseWithResolvers<readonly Output[]>
}
