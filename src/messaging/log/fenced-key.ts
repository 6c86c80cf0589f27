import type { MapOperation, Page, Version } from 'aether/slice'
import { ok } from '../../base/result.ts'
import { isSameVersion } from '../../base/write-version.ts'
import type { Outcome } from '../broker.ts'
import { NOT_OWNER, refuse } from '../refusal.ts'
import { decodeJson, encodeJson } from './entry.ts'
import type { Stores, Term } from './stores.ts'

export const HEAD = 'head'

/** The map's 64, less the one for the head. */
export const OPERATIONS_MAX = 63

/** Longer than the map takes to replace a lost primary. */
const RETRY_MS = 10_000
const RETRY_PAUSE_MS = 50

/**
 * A partition key of the map with one writer. Claiming it rewrites its entry `head`, and each write
 * is conditional on the version of that entry, so an earlier owner's next write fails. A write that
 * fails ends the term, unless the disk is full. Make one write at a time.
 */
export class FencedKey {
  readonly #stores: Stores
  readonly #term: Term
  readonly #key: string
  #version: Version | 'absent' = 'absent'

  constructor(stores: Stores, term: Term, key: string) {
    this.#stores = stores
    this.#term = term
    this.#key = key
  }

  /** Gives the head, which is `initial` for a new key. */
  async claim<Head>(initial: Head): Promise<Outcome<Head>> {
    const found = await this.#stores.space.get(this.#key, HEAD)
    if (!found.ok) return refuse('unavailable', found.error.reason)
    this.#version = found.value?.version ?? 'absent'
    const head = found.value === undefined ? initial : decodeJson<Head>(found.value.value)
    const written = await this.write([], head)
    return written.ok ? ok(head) : written
  }

  /** Applies the operations, and replaces the head if one is given. */
  async write(operations: readonly MapOperation[], head?: unknown): Promise<Outcome<void>> {
    const { space, timers } = this.#stores
    const fence = { sortKey: HEAD, condition: this.#version }
    const first: MapOperation =
      head === undefined
        ? { kind: 'check', ...fence }
        : { kind: 'put', value: encodeJson(head), ...fence }
    const options = { requestId: this.#stores.newRequestId() }
    const untilMs = timers.nowMs() + RETRY_MS
    let mayBeWritten = false
    while (!this.#term.isClosed) {
      const written = await space.write(this.#key, [first, ...operations], options)
      if (written.ok) {
        if (head !== undefined) this.#version = written.value.version
        return ok(undefined)
      }
      const { kind } = written.error
      if (kind === 'no-space' && !mayBeWritten) return DISK_FULL
      mayBeWritten ||= kind === 'outcome-unknown'
      if (kind === 'conflict') this.#term.close('another process has taken over')
      else if (timers.nowMs() > untilMs) this.#term.close(`the map takes no writes: ${kind}`)
      else await new Promise<void>((resolve) => timers.after(RETRY_PAUSE_MS, resolve))
    }
    return mayBeWritten ? OUTCOME_UNKNOWN : NOT_OWNER
  }

  /** Whether nobody has claimed the key since. Only for a key whose head is never replaced. */
  async confirm(): Promise<Outcome<void>> {
    const found = await this.#stores.space.get(this.#key, HEAD)
    if (!found.ok) return refuse('unavailable', found.error.reason)
    const mine = this.#version
    const isMine = mine !== 'absent' && found.value && isSameVersion(found.value.version, mine)
    if (!isMine) this.#term.close('another process has taken over')
    return this.#term.isClosed ? NOT_OWNER : ok(undefined)
  }

  /** All entries with this prefix, or those after a sort key. */
  async scan(prefix: string, from?: string): Promise<Outcome<Page['entries']>> {
    const entries: Page['entries'][number][] = []
    let after = from
    do {
      const page = await this.#stores.space.scan(this.#key, prefix, after ? { after } : {})
      if (!page.ok) return refuse('unavailable', page.error.reason)
      entries.push(...page.value.entries)
      after = page.value.next
    } while (after !== undefined)
    return ok(entries)
  }
}

/** Deletes entries that no owner will use again, and so needs no fence. */
export async function deleteEntries(
  stores: Stores,
  key: string,
  sortKeys: readonly string[],
): Promise<Outcome<void>> {
  for (let at = 0; at < sortKeys.length; at += OPERATIONS_MAX) {
    const operations = sortKeys.slice(at, at + OPERATIONS_MAX).map(deletion)
    const written = await stores.space.write(key, operations, { requestId: stores.newRequestId() })
    if (!written.ok) return refuse('unavailable', `The map refuses: ${written.error.kind}.`)
  }
  return ok(undefined)
}

export function deletion(sortKey: string): MapOperation {
  return { kind: 'delete', sortKey }
}

const DISK_FULL = refuse('quota-exceeded', 'The disk of a node is full: nothing was written.')

const OUTCOME_UNKNOWN = refuse(
  'outcome-unknown',
  'The write was not confirmed, and may or may not have happened.',
)
