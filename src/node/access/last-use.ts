import { boundedMap } from '../../base/bounded-map.ts'
import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapOperation, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'

export type LastUseOptions = {
  readonly map: DistributedMap
  readonly newRequestId: () => RequestId
}

/** Map space of the records. For a restore, a cluster with only this space counts as empty. */
export const LAST_USE_SPACE = 'token-use'

const PARTITION_KEY = 'tokens'

/** Timestamp precision. Each node writes at most once per token in this interval. */
const PRECISION_MS = 10 * 60_000

/** Number of tokens whose last write time is cached. An eviction only causes an early write. */
const CACHED_TOKENS_MAX = 10_000

/** Tracks when each token was last used, by digest. Writes are asynchronous: no request waits. */
export class LastUse {
  readonly #options: LastUseOptions
  readonly #writtenMs = boundedMap<string, number>(CACHED_TOKENS_MAX)

  constructor(options: LastUseOptions) {
    this.#options = options
  }

  record(sha256: string): void {
    const nowMs = Date.now()
    const isRecent = nowMs - (this.#writtenMs.get(sha256) ?? 0) < PRECISION_MS
    if (isRecent) return
    this.#writtenMs.set(sha256, nowMs)
    this.#write({ kind: 'put', sortKey: sha256, value: Buffer.from(String(nowMs)) })
  }

  /** Deletes the last-use record of a token. Call it when the token is revoked or removed. */
  forget(sha256: string): void {
    this.#writtenMs.delete(sha256)
    this.#write({ kind: 'delete', sortKey: sha256 })
  }

  /** Returns each token's last use by digest, including this node's pending writes. */
  async all(): Promise<Result<ReadonlyMap<string, number>, Unavailable>> {
    const times = new Map(this.#writtenMs)
    const entries = await scanAll(this.#options.map.space(LAST_USE_SPACE), PARTITION_KEY)
    if (!entries.ok) return entries
    for (const { sortKey, value } of entries.value) {
      const storedMs = Number(Buffer.from(value).toString())
      times.set(sortKey, Math.max(times.get(sortKey) ?? 0, storedMs))
    }
    return ok(times)
  }

  /** Writes in the background. A failed write is not retried, since only a timestamp is lost. */
  #write(operation: MapOperation): void {
    const { map, newRequestId } = this.#options
    const options = { requestId: newRequestId() }
    map
      .space(LAST_USE_SPACE)
      .write(PARTITION_KEY, [operation], options)
      .catch(() => {})
  }
}
