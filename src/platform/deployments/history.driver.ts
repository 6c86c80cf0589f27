import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapSpace, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Deployment } from '../state/records.ts'

/** An entry of the audit log. */
export type AuditEntry = {
  readonly timeMs: number
  /** The name of the token. */
  readonly by: string
  /** The address that asked. */
  readonly from: string
  /** Such as `apply`, `rollback` or `delete`. */
  readonly action: string
  /** The changed object, such as `blueprint shop`. */
  readonly subject: string
  readonly detail?: string | undefined
}

/** A version of a blueprint that was applied, with its text as it was written. */
export type Past = Deployment & { readonly text: string }

/**
 * Past versions and the audit log. They are entries of the map, since the control state is small and contains only the current
 * state.
 */
export class PlatformHistory {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId

  constructor(map: DistributedMap, newRequestId: () => RequestId) {
    this.#space = map.space('platform')
    this.#newRequestId = newRequestId
  }

  /** Writes an entry to the audit log. The change is done already, so the caller only reports a failure. */
  async note(entry: AuditEntry): Promise<boolean> {
    const sortKey = `${String(entry.timeMs).padStart(15, '0')} ${this.#newRequestId()}`
    return this.#put(`audit ${monthOf(entry.timeMs)}`, sortKey, entry)
  }

  /** The newest entries first, at most `count`, of this month and the ones before. */
  async audit(count: number, nowMs: number): Promise<Result<readonly AuditEntry[], Unavailable>> {
    const found: AuditEntry[] = []
    const start = new Date(nowMs)
    for (let back = 0; back < MONTHS_MAX && found.length < count; back++) {
      const month = Date.UTC(start.getUTCFullYear(), start.getUTCMonth() - back)
      const entries = await this.#all<AuditEntry>(`audit ${monthOf(month)}`)
      if (!entries.ok) return entries
      found.push(...[...entries.value].reverse())
    }
    return ok(found.slice(0, count))
  }

  keep(past: Past): Promise<boolean> {
    return this.#put(`blueprint ${past.name}`, String(past.revision).padStart(9, '0'), past)
  }

  /** The versions of a blueprint that are kept, oldest first. */
  versions(name: string): Promise<Result<readonly Past[], Unavailable>> {
    return this.#all(`blueprint ${name}`)
  }

  async forget(name: string, revision: number): Promise<void> {
    const sortKey = String(revision).padStart(9, '0')
    await this.#space.write(`blueprint ${name}`, [{ kind: 'delete', sortKey }], {
      requestId: this.#newRequestId(),
    })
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
    const found: T[] = []
    let after: string | undefined
    do {
      const page = await this.#space.scan(partitionKey, '', after === undefined ? {} : { after })
      if (!page.ok) return page
      for (const { value } of page.value.entries) {
        const { format, ...entry } = JSON.parse(Buffer.from(value).toString())
        if (format === 1) found.push(entry as T)
      }
      after = page.value.next
    } while (after !== undefined)
    return ok(found)
  }
}

/** Entries of a month lie together. */
function monthOf(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 7)
}

/** A year, and the month that has begun. */
const MONTHS_MAX = 13
