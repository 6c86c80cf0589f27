/**
 * Pauses blob deletion while backups run, so that every record in a backup has its blob.
 *
 * A backup acquires a lease before it reads anything. A record is deleted before its blob reference
 * is released, so if a release finds no lease, no backup can see the record. Otherwise the release
 * is written to the map, and executed after the last lease is removed.
 *
 * A lease stays in effect until it is removed, after which its holder fails to renew it. A wrong
 * clock can therefore fail a backup, but cannot make it inconsistent.
 */

import { randomUUID } from 'node:crypto'
import { text, utf8 } from '../../base/bytes.ts'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { type MapOperation, type MapSpace, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { scanPages } from '../../base/scan.ts'
import type { ManifestRefusal } from './manifests.driver.ts'

/** The map space of the leases and the deferred releases. It is not backed up. */
export const PAUSE_SPACE = 'blob-releases'

const PARTITION_KEY = 'pause'
/**
 * Sort key of the leases, a JSON object that maps lease ids to expiry times. The entry is deleted
 * with the last lease.
 */
const LEASES_KEY = 'leases'
/** Sort key prefix of a deferred release, followed by `<digest>/<reference>`. */
const DEFERRED_PREFIX = 'release/'

/**
 * Lease duration. A backup renews its lease every 30 seconds, so this tolerates several failed
 * renewals, or minutes of clock skew.
 */
const LEASE_MS = 300_000

/** Polling interval. The space of deleted blobs may stay in use this long after a lease expires. */
const CHECK_MS = 30_000

export type DeletionPauseOptions = {
  readonly space: MapSpace
  readonly release: (digest: Digest, reference: BlobReference) => AsyncResult<void>
  readonly clock: DeletionClock
  readonly jobs: Jobs
  /** Lease duration. Defaults to `LEASE_MS`. */
  readonly leaseMs?: number
  /** Polling interval. Defaults to `CHECK_MS`. */
  readonly checkMs?: number
}

type AsyncResult<T> = Promise<Result<T, ManifestRefusal>>

export class DeletionPause {
  readonly #options: DeletionPauseOptions
  readonly #job: Job

  constructor(options: DeletionPauseOptions) {
    this.#options = options
    const run = (signal: AbortSignal) => this.#poll(signal)
    const failure = 'could not yet reclaim space from files deleted during a backup'
    this.#job = options.jobs.start({ name: 'deferred-deletion', run, backOff: 'none', failure })
  }

  /** Acquires a lease and returns its id. */
  async acquire(): AsyncResult<string> {
    const id = randomUUID()
    this.checkLater()
    const changed = await this.#updateLeases((leases) => leases.set(id, this.#expiryMs()))
    return changed.ok ? ok(id) : changed
  }

  /**
   * Extends a lease. Returns true if it still exists, which means that no blob that its backup
   * needs was deleted.
   */
  async renew(id: string): AsyncResult<boolean> {
    const changed = await this.#updateLeases((leases) => {
      if (leases.has(id)) leases.set(id, this.#expiryMs())
    })
    return changed.ok ? ok(changed.value.has(id)) : changed
  }

  /** Removes a lease. Idempotent. */
  async end(id: string): AsyncResult<void> {
    const changed = await this.#updateLeases((leases) => leases.delete(id))
    this.#job.wake()
    return changed.ok ? ok(undefined) : changed
  }

  /** Reports whether deletion is paused. Also returns true if the leases cannot be read. */
  async isPaused(): Promise<boolean> {
    const leases = await this.#options.space.get(PARTITION_KEY, LEASES_KEY)
    return !leases.ok || leases.value !== undefined
  }

  /** Defers the release if a lease exists, and reports whether it was deferred. */
  async defer(digest: Digest, references: readonly BlobReference[]): AsyncResult<boolean> {
    const leases = await this.#options.space.get(PARTITION_KEY, LEASES_KEY)
    if (!leases.ok) return leases
    if (leases.value === undefined) return ok(false)
    const operations = [...new Set(references)].map((reference): MapOperation => {
      return {
        kind: 'put',
        sortKey: `${DEFERRED_PREFIX}${digest}/${reference}`,
        value: new Uint8Array(),
      }
    })
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const written = await this.#write(operations.slice(at, at + OPERATIONS_MAX))
      if (!written.ok) return written
    }
    this.checkLater()
    return ok(true)
  }

  /** Starts polling for expired leases and deferred releases, until none are left. */
  checkLater(): void {
    this.#job.wake(this.#options.checkMs ?? CHECK_MS)
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /** Runs the job once, and schedules another run unless no lease or release is left. */
  async #poll(signal: AbortSignal) {
    let isDone = false
    try {
      const released = await this.#releaseDeferred(signal)
      if (!released.ok) {
        return err({ reason: `the metadata store rejected the write: ${released.error.kind}` })
      }
      isDone = released.value
      return undefined
    } finally {
      if (!isDone) this.checkLater()
    }
  }

  /**
   * Removes expired leases and, if no lease remains, executes the deferred releases. Returns true
   * if no lease or release is left.
   */
  async #releaseDeferred(signal: AbortSignal): Promise<Result<boolean, { readonly kind: string }>> {
    const { space, release, clock } = this.#options
    // Read each page before the leases. If no lease exists then, any later backup starts after the
    // records of these releases were deleted, and does not need their blobs.
    for await (const page of scanPages(space, PARTITION_KEY, DEFERRED_PREFIX, {
      limit: OPERATIONS_MAX,
    })) {
      if (!page.ok) return page
      signal.throwIfAborted()
      const leases = await this.#updateLeases((expiries) => {
        for (const [id, expiryMs] of expiries) {
          if (expiryMs < clock.reachedMs()) expiries.delete(id)
        }
      })
      if (!leases.ok) return leases
      if (leases.value.size > 0) return ok(false)
      const keys = page.value.map(({ sortKey }) => sortKey)
      for (const key of keys) {
        signal.throwIfAborted()
        const [, digest, reference] = key.split('/')
        const released = await release(digest as Digest, reference as BlobReference)
        if (!released.ok) return released
      }
      if (keys.length === 0) continue
      const deletions = keys.map((sortKey) => ({ kind: 'delete', sortKey }) as const)
      const written = await this.#write(deletions)
      if (!written.ok) return written
    }
    return ok(true)
  }

  /** Applies `edit` to the leases, writes them if they have changed, and returns them. */
  async #updateLeases(
    edit: (leases: Map<string, number>) => void,
  ): AsyncResult<ReadonlyMap<string, number>> {
    return retryOnConflict(CONTENDED, async () => {
      const found = await this.#options.space.get(PARTITION_KEY, LEASES_KEY)
      if (!found.ok) return found
      const before = found.value === undefined ? '{}' : text(found.value.value)
      const leases = new Map(Object.entries<number>(JSON.parse(before)))
      edit(leases)
      const after = JSON.stringify(Object.fromEntries(leases))
      if (after === before) return ok(leases)
      const condition = found.value?.version ?? 'absent'
      const written = await this.#write([
        leases.size === 0
          ? { kind: 'delete', sortKey: LEASES_KEY, condition }
          : { kind: 'put', sortKey: LEASES_KEY, value: utf8(after), condition },
      ])
      if (!written.ok) return written
      return written.value ? ok(leases) : 'conflict'
    })
  }

  /** Writes the operations. Returns false if a condition failed. */
  async #write(operations: readonly MapOperation[]): AsyncResult<boolean> {
    const requestId = `pause-${randomUUID()}` as RequestId
    const written = await this.#options.space.write(PARTITION_KEY, operations, { requestId })
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(written.error)
  }

  #expiryMs(): number {
    return this.#options.clock.stampMs() + (this.#options.leaseMs ?? LEASE_MS)
  }
}
