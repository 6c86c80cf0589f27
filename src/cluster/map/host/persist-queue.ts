import { type Engine, type EngineOperation, takeGroup } from '../../../storage/index.ts'

/**
 * Group commit queue for this node's replicas. Items that arrive during a commit share the next
 * commit. When a commit fails because the disk is full, all items queued behind it are rejected
 * too, because they depend on it.
 */
export class PersistQueue<T extends PersistItem> {
  readonly #engine: Engine
  readonly #listener: PersistListener<T>
  #items: T[] = []
  #waitingBytes = 0
  #committing: Promise<void> | undefined

  constructor(engine: Engine, listener: PersistListener<T>) {
    this.#engine = engine
    this.#listener = listener
  }

  /** Total size of the items that are queued or being committed. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** Queues an item. Items are committed in the order in which they were pushed. */
  push(item: T): void {
    this.#items.push(item)
    this.#waitingBytes += item.sizeBytes
    this.#committing ??= this.#commitAll()
  }

  /** Drops the queued items without notifying the listener. */
  clear(): void {
    this.#items = []
  }

  /** Resolves when no commit is in progress. */
  async idle(): Promise<void> {
    await this.#committing
  }

  async #commitAll(): Promise<void> {
    try {
      while (this.#items.length > 0) {
        await this.#listener.drainInput()
        const group = takeGroup(this.#items)
        const result = await this.#engine.commit(group.flatMap((item) => item.operations))
        if (!result.ok) group.push(...this.#items.splice(0))
        for (const { sizeBytes } of group) this.#waitingBytes -= sizeBytes
        if (result.ok) {
          for (const item of group) this.#listener.committed(item)
        } else {
          this.#listener.refused(group)
        }
      }
    } catch (error) {
      this.#listener.failed(error)
    }
    this.#committing = undefined
  }
}

/** Operations that are committed atomically. */
export type PersistItem = {
  readonly operations: readonly EngineOperation[]
  /** Size of the operations, as computed by `operationBytes`. */
  readonly sizeBytes: number
}

export type PersistListener<T> = {
  /**
   * Resolves when all received input has been processed. Items pushed until then join the same
   * commit, because each commit costs one or two syncs.
   */
  drainInput(): Promise<void>
  committed(item: T): void
  /** Called with all queued items, oldest first, when none of them could be committed. */
  refused(items: readonly T[]): void
  /** Called when the engine or this listener has thrown. */
  failed(error: unknown): void
}

/** Returns the memory that the operations occupy while they are queued. */
export function operationBytes(operations: readonly EngineOperation[]): number {
  let size = 0
  for (const operation of operations) {
    size += operation.key.length + (operation.kind === 'put' ? operation.value.length : 0)
  }
  return size
}
