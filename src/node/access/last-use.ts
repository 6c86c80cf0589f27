import { boundedMap } from '../../base/bounded-map.ts'
import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapOperation, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'

export type LastUseOptions = {
  readonly map: DistributedMap
  readonly newRequestId: () => RequestId
  /** Whether all nodes know this kind of record. */
  readonly canWrite: () => boolean
}

/** The space of the map. A cluster that has nothing else still counts as empty for a restore. */
export const LAST_USE_SPACE = 'token-use'

const PARTITION_KEY = 'tokens'

/** A token in constant use causes one write in this time on each node. */
const PRECISION_MS = 10 * 60_000

/** Tokens whose last write is remembered. Forgetting one costs an early write. */
const REMEMBERED_MAX = 10_000

/** When each token was last used, by its digest. Written in the background: no request waits. */
export class LastUse {
  readonly #options: LastUseOptions
  readonly #writtenMs = boundedMap<string, number>(REMEMBERED_MAX)

  constructor(options: LastUseOptions) {
    this.#options = options
  }

  note(sha256: string): void {
    const nowMs = Date.now()
    const isRecent = nowMs - (this.#writtenMs.get(sha256) ?? 0) < PRECISION_MS
    if (isRecent || !this.#options.canWrite()) return
    this.#writtenMs.set(sha256, nowMs)
    this.#write({ kind: 'put', sortKey: sha256, value: Buffer.from(String(nowMs)) })
  }

  /** Call it for a token that has ended. */
  forget(sha256: string): void {
    this.#writtenMs.delete(sha256)
    if (this.#options.canWrite()) this.#write({ kind: 'delete', sortKey: sha256 })
  }

  async all(): Promise<Result<ReadonlyMap<string, number>, Unavailable>> {
    const times = new Map(this.#writtenMs)
    const entries = await scanAll(this.#options.map.space(LAST_USE_SPACE), PARTITION_KEY)
    if (!entries.ok) return entries
    for (const { sortKey, value } of entries.value) {
      times.set(sortKey, Math.max(times.get(sortKey) ?? 0, Number(Buffer.from(value).toString())))
    }
    return ok(times)
  }

  /** A failed write is not repeated: it loses only a timestamp. */
  #write(operation: MapOperation): void {
    const { map, newRequestId } = this.#options
    const options = { requestId: newRequestId() }
    map
      .space(LAST_USE_SPACE)
      .write(PARTITION_KEY, [operation], options)
      .catch(() => {})
  }
}
