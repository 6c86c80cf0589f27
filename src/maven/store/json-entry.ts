import { text, utf8 } from '../../base/bytes.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { hasMetConflict, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactStore } from './store.ts'

const CONTENDED = err(
  refusal('unavailable', 'Too many requests are changing this repository. Try again.'),
)

/** A map entry that holds JSON, and that several nodes may update concurrently. */
export class JsonEntry<T> {
  readonly #store: ArtifactStore
  readonly #space: MapSpace
  readonly #partitionKey: string
  readonly #sortKey: string

  constructor(store: ArtifactStore, space: MapSpace, partitionKey: string, sortKey: string) {
    this.#store = store
    this.#space = space
    this.#partitionKey = partitionKey
    this.#sortKey = sortKey
  }

  async read(): Promise<Result<T | undefined, Refusal>> {
    const found = await this.#space.get(this.#partitionKey, this.#sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && (JSON.parse(text(found.value.value)) as T))
  }

  /** Creates the entry if it seems to be absent. See `ArtifactStore.tryCreate`. */
  tryCreate(value: T): Promise<Result<boolean, Refusal>> {
    const entry = { sortKey: this.#sortKey, value: utf8(JSON.stringify(value)) }
    return this.#store.tryCreate(this.#space, this.#partitionKey, entry)
  }

  /**
   * Writes the result of `change`, unless it is undefined, and returns the value that the entry
   * then has. `change` is called again after a write conflict.
   */
  update(change: (value: T | undefined) => T | undefined): Promise<Result<T | undefined, Refusal>> {
    const sortKey = this.#sortKey
    return retryOnConflict(CONTENDED, async () => {
      const found = await this.#space.get(this.#partitionKey, sortKey)
      if (!found.ok) return err(storeRefusal(found.error))
      const before = found.value && (JSON.parse(text(found.value.value)) as T)
      const after = change(before)
      if (after === undefined) return ok(before)
      const condition = found.value?.version ?? 'absent'
      const written = await this.#store.write(this.#space, this.#partitionKey, [
        { kind: 'put', sortKey, value: utf8(JSON.stringify(after)), condition },
      ])
      if (written.ok) return ok(after)
      return hasMetConflict(written.error) ? 'conflict' : err(storeRefusal(written.error))
    })
  }
}
