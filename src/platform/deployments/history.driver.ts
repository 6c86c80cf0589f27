import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapSpace, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { Deployment } from '../state/records.ts'

/** An applied version of a blueprint, with its source text. */
export type PastVersion = Deployment & { readonly text: string }

/**
 * The past versions of blueprints. They are stored in the map, since the control state has to stay
 * small.
 */
export class PlatformHistory {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId

  constructor(map: DistributedMap, newRequestId: () => RequestId) {
    this.#space = map.space('platform')
    this.#newRequestId = newRequestId
  }

  keep(past: PastVersion): Promise<boolean> {
    return this.#put(`blueprint ${past.name}`, String(past.revision).padStart(9, '0'), past)
  }

  /** Returns the stored versions of a blueprint, oldest first. */
  versions(name: string): Promise<Result<readonly PastVersion[], Unavailable>> {
    return this.#all(`blueprint ${name}`)
  }

  /** Deletes a version. Resolves with true only if the deletion is confirmed. */
  async forget(name: string, revision: number): Promise<boolean> {
    const sortKey = String(revision).padStart(9, '0')
    const written = await this.#space.write(`blueprint ${name}`, [{ kind: 'delete', sortKey }], {
      requestId: this.#newRequestId(),
    })
    return written.ok
  }

  async #put(partitionKey: string, sortKey: string, value: object): Promise<boolean> {
    const bytes = Buffer.from(JSON.stringify({ format: 1, ...value }))
    const operation = { kind: 'put' as const, sortKey, value: bytes }
    const written = await this.#space.write(partitionKey, [operation], {
      requestId: this.#newRequestId(),
    })
    return written.ok
  }

  async #all<T>(partitionKey: string): Promise<Result<readonly T[], Unavailable>> {
    const entries = await scanAll(this.#space, partitionKey)
    if (!entries.ok) return entries
    const found = entries.value.flatMap(({ value }) => {
      const { format, ...entry } = JSON.parse(Buffer.from(value).toString())
      return format === 1 ? [entry as T] : []
    })
    return ok(found)
  }
}
