/** Fenced map writes, which use compare-and-swap and fail once another process has taken over. */
import type { MapOperation, MapSpace, Page, Unavailable, Version } from 'aether/slice'
import { compareBytes, utf8 } from '../../base/bytes.ts'
import { decodeJson } from '../../base/json.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { isSameVersion } from '../../base/write-version.ts'
import type { BrokerResult } from '../broker.ts'
import { NOT_OWNER, refuse } from '../refusal.ts'
import { MapWait } from './map-wait.ts'
import type { Stores, Term } from './stores.ts'

export const HEAD = 'head'

/** The map's limit of 64 operations per write, minus one for the head. */
export const OPERATIONS_MAX = 63

const TAKEN_OVER = 'another process has taken over the topics'

/**
 * A partition key of the map with a single writer. Claiming the key rewrites its `head` entry, and
 * every write is conditional on that entry's version, so a previous owner's next write fails and
 * closes that owner's `Term`. Except in `confirm`, map calls are retried until they succeed or the
 * term closes. A write also gives up if a disk is full and nothing was written. Callers must make
 * one write at a time.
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

  /** Claims the key and returns its head, which is `initial` for a new key. */
  async claim<Head extends object>(initial: Head): Promise<BrokerResult<Head>> {
    const found = await this.#read(() => this.#stores.space.get(this.#key, HEAD))
    if (!found.ok) return found
    this.#version = found.value?.version ?? 'absent'
    const head = found.value === undefined ? initial : decodeJson<Head>(found.value.value)
    const written = await this.write([], head)
    return written.ok ? ok(head) : written
  }

  /** Applies the operations, and replaces the head if one is given. */
  async write(operations: readonly MapOperation[], head?: object): Promise<BrokerResult<void>> {
    const { space, timers } = this.#stores
    const options = { requestId: this.#stores.newRequestId() }
    const value = head && encodeHead(head, options.requestId)
    const fence = { sortKey: HEAD, condition: this.#version }
    const headOperation: MapOperation =
      value === undefined ? { kind: 'check', ...fence } : { kind: 'put', value, ...fence }
    const fencedOperations = [headOperation, ...operations]
    using wait = new MapWait(timers, this.#term)
    let mayBeWritten = false
    while (!this.#term.isClosed) {
      const written = await space.write(this.#key, fencedOperations, options)
      if (written.ok) return this.#recordWrite(headOperation, written.value.version)
      const refusal = written.error
      if (refusal.kind === 'conflict') {
        const ownWrite = await this.#findOwnWrite(fencedOperations)
        if (!ownWrite.ok) return ownWrite
        if (ownWrite.value !== undefined) return this.#recordWrite(headOperation, ownWrite.value)
        this.#term.close(TAKEN_OVER)
        break
      }
      if (refusal.kind === 'no-space' && !mayBeWritten) return DISK_FULL
      mayBeWritten ||= refusal.kind === 'outcome-unknown'
      if (wait.isLong) await wait.read(() => space.get(this.#key, HEAD))
      await wait.pause(refusal.kind === 'no-space' ? 'a disk is full' : refusal.reason)
    }
    return mayBeWritten ? OUTCOME_UNKNOWN : NOT_OWNER
  }

  /**
   * Confirms that no other process has claimed the key. Use it only if the owner does not rewrite
   * the head after the claim, since such a write could be mistaken for a takeover.
   */
  async confirm(): Promise<BrokerResult<void>> {
    const found = await this.#stores.space.get(this.#key, HEAD)
    if (!found.ok) return refuse('unavailable', found.error.reason)
    const ownVersion = this.#version
    const head = found.value
    const isOwner =
      ownVersion !== 'absent' && head !== undefined && isSameVersion(head.version, ownVersion)
    if (!isOwner) this.#term.close(TAKEN_OVER)
    return this.#term.isClosed ? NOT_OWNER : ok(undefined)
  }

  /** Returns the entries with this prefix, optionally only those after the sort key `from`. */
  scan(prefix: string, from?: string): Promise<BrokerResult<Page['entries']>> {
    const scan = (...call: Parameters<MapSpace['scan']>) =>
      this.#read(() => this.#stores.space.scan(...call))
    return scanAll({ scan }, this.#key, prefix, from ? { after: from } : {})
  }

  /** Tracks the head's version after a successful write. */
  #recordWrite(fence: MapOperation, version: Version): BrokerResult<void> {
    if (fence.kind === 'put') this.#version = version
    return ok(undefined)
  }

  /**
   * Checks whether a conflict came from an earlier attempt of the same write, which happens because
   * a busy map forgets request ids quickly. Returns that attempt's version if the write's
   * conditional entry already holds the same bytes.
   */
  async #findOwnWrite(
    operations: readonly MapOperation[],
  ): Promise<BrokerResult<Version | undefined>> {
    const put = operations.find(
      (operation) => operation.kind === 'put' && operation.condition !== undefined,
    )
    if (put?.kind !== 'put') return ok(undefined)
    const found = await this.#read(() => this.#stores.space.get(this.#key, put.sortKey))
    if (!found.ok) return OUTCOME_UNKNOWN
    const entry = found.value
    const isOwn = entry !== undefined && compareBytes(entry.value, put.value) === 0
    return ok(isOwn ? entry.version : undefined)
  }

  async #read<T>(call: () => Promise<Result<T, Unavailable>>): Promise<BrokerResult<T>> {
    using wait = new MapWait(this.#stores.timers, this.#term)
    while (!this.#term.isClosed) {
      const read = await wait.read(call)
      if (read.ok) return read
      await wait.pause(read.error.reason)
    }
    return NOT_OWNER
  }
}

/** Encodes a head so that its bytes are unique to this write. */
function encodeHead(head: object, requestId: string): Uint8Array {
  return utf8(JSON.stringify({ ...head, requestId }))
}

/** Deletes entries without fencing. Use it only for entries that no owner will use again. */
export async function deleteEntries(
  stores: Stores,
  key: string,
  sortKeys: readonly string[],
): Promise<BrokerResult<void>> {
  for (let start = 0; start < sortKeys.length; start += OPERATIONS_MAX) {
    const operations = sortKeys.slice(start, start + OPERATIONS_MAX).map(deletion)
    const written = await stores.space.write(key, operations, { requestId: stores.newRequestId() })
    if (!written.ok) {
      return refuse(
        'unavailable',
        `The cluster's data store rejected the write: ${written.error.kind}.`,
      )
    }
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
