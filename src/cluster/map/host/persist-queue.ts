import { type Engine, type EngineOperation, takeGroup } from '../../../storage/index.ts'

/**
 * Commits what this node's replicas persist. Everything that comes while a commit is under way
 * shares the next one. When a commit finds no space, everything queued behind it is refused too,
 * since it builds on that commit.
 */
export class PersistQueue<T extends Persist> {
  readonly #engine: Engine
  readonly #listener: PersistListener<T>
  #items: T[] = []
  #waitingBytes = 0
  #committing: Promise<void> | undefined

  constructor(engine: Engine, listener: PersistListener<T>) {
    this.#engine = engine
    this.#listener = listener
  }

  /** The size of everything queued or being committed. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** Items are committed in the order of the calls. */
  push(item: T): void {
    this.#items.push(item)
    this.#waitingBytes += item.sizeBytes
    this.#committing ??= this.#commitAll()
  }

  /** Drops the queue without calling back. */
  clear(): void {
    this.#items = []
  }

  /** Resolves when nothing is under way. */
  async idle(): Promise<void> {
    await this.#committing
  }

  async #commitAll(): Promise<void> {
    try {
      while (this.#items.length > 0) {
        await this.#listener.turn()
        const group = takeGroup(this.#items)
        const result = await this.#engine.commit(group.flatMap((item) => item.operations))
        if (!result.ok) group.push(...this.#items.splice(0))
        for (const { sizeBytes } of group) this.#waitingBytes -= sizeBytes
        if (result.ok) for (const item of group) this.#listener.committed(item)
        else this.#listener.refused(group)
      }
    } catch (fault) {
      this.#listener.failed(fault)
    }
    this.#committing = undefined
  }
}

/** Committed as one. */
export type Persist = {
  readonly operations: readonly EngineOperation[]
  /** As `operationBytes` computes it. */
  readonly sizeBytes: number
}

export type PersistListener<T> = {
  /**
   * Resolves when all received input was processed. Everything pushed until then joins the same
   * commit, since each commit costs a sync or two.
   */
  turn(): Promise<void>
  committed(item: T): void
  /** Everything queued, oldest first; none of it is committed. */
  refused(items: readonly T[]): void
  /** The engine has failed, or the listener. */
  failed(fault: unknown): void
}

/** The memory that operations hold while they wait. */
export function operationBytes(operations: readonly EngineOperation[]): number {
  let size = 0
  for (const operation of operations) {
    size += operation.key.length + (operation.kind === 'put' ? operation.value.length : 0)
  }
  return size
}
