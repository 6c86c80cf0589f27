/**
 * Pauses the deletion of blobs while backups run, so that every record in a backup has its blob.
 *
 * A backup takes a lease before it reads anything. A record is deleted before its reference is
 * released, so a release that finds no lease belongs to a record that no backup can see. Other
 * releases are written to the map, and carried out when the last lease has gone.
 *
 * A lease counts until it is removed, and its holder then fails to renew it. So a wrong clock can
 * fail a backup, but cannot make one inconsistent.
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

/** The space of the leases and the deferred releases. Not part of a backup. */
export const PAUSE_SPACE = 'blob-releases'

const PARTITION_KEY = 'pause'
/** The sort key of all leases: JSON, the expiry time of each by its id. Absent without leases. */
const LEASES = 'leases'
/** Followed by `<digest>/<reference>`. */
const DEFERRED = 'release/'

/** Ten renewals may fail, and clocks may differ by minutes. */
const LEASE_MS = 300_000

/** How long after the end of a lease the space of deleted blobs may still be in use. */
const CHECK_MS = 30_000

export type DeletionPauseOptions = {
  readonly space: MapSpace
  readonly release: (digest: Digest, reference: BlobReference) => Outcome<void>
  readonly clock: DeletionClock
  readonly jobs: Jobs
  /** `LEASE_MS` if absent. */
  readonly leaseMs?: number
  /** `CHECK_MS` if absent. */
  readonly checkMs?: number
}

type Outcome<T> = Promise<Result<T, ManifestRefusal>>

export class DeletionPause {
  readonly #options: DeletionPauseOptions
  readonly #job: Job

  constructor(options: DeletionPauseOptions) {
    this.#options = options
    const run = async (signal: AbortSignal) => {
      let isDone = false
      try {
        const released = await this.#releaseDeferred(signal)
        if (!released.ok)
          return err({ reason: `the metadata store rejected the write: ${released.error.kind}` })
        isDone = released.value
        return undefined
      } finally {
        if (!isDone) this.checkLater()
      }
    }
    const failure = 'could not yet reclaim space from files deleted during a backup'
    this.#job = options.jobs.start({ name: 'deferred-deletion', run, backOff: 'none', failure })
  }

  /** Takes a lease and resolves with its id. */
  async acquire(): Outcome<string> {
    const id = randomUUID()
    this.checkLater()
    const changed = await this.#change((leases) => void leases.set(id, this.#expiryMs()))
    return changed.ok ? ok(id) : changed
  }

  /** Extends a lease. True means that no blob was deleted since it was taken. */
  async renew(id: string): Outcome<boolean> {
    const changed = await this.#change((leases) => {
      if (leases.has(id)) leases.set(id, this.#expiryMs())
    })
    return changed.ok ? ok(changed.value.has(id)) : changed
  }

  /** Gives a lease up. Idempotent. */
  async end(id: string): Outcome<void> {
    const changed = await this.#change((leases) => void leases.delete(id))
    this.#job.wake()
    return changed.ok ? ok(undefined) : changed
  }

  /** Whether released blobs stay for now. True too when that is unknown. */
  async isPaused(): Promise<boolean> {
    const leases = await this.#options.space.get(PARTITION_KEY, LEASES)
    return !leases.ok || leases.value !== undefined
  }

  /** Records the release for later if there is a lease, and resolves with whether it has. */
  async defer(digest: Digest, references: readonly BlobReference[]): Outcome<boolean> {
    const leases = await this.#options.space.get(PARTITION_KEY, LEASES)
    if (!leases.ok) return leases
    if (leases.value === undefined) return ok(false)
    const operations = [...new Set(references)].map((reference): MapOperation => {
      return { kind: 'put', sortKey: `${DEFERRED}${digest}/${reference}`, value: new Uint8Array() }
    })
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const written = await this.#write(operations.slice(at, at + OPERATIONS_MAX))
      if (!written.ok) return written
    }
    this.checkLater()
    return ok(true)
  }

  /** Polls for expired leases and deferred releases, until there are none. */
  checkLater(): void {
    this.#job.wake(this.#options.checkMs ?? CHECK_MS)
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /** Resolves with whether neither a lease nor a deferred release is left. */
  async #releaseDeferred(signal: AbortSignal): Promise<Result<boolean, { readonly kind: string }>> {
    const { space, release, clock } = this.#options
    // Scanned before the leases are read: a backup that begins later cannot see these records.
    for await (const page of scanPages(space, PARTITION_KEY, DEFERRED, { limit: OPERATIONS_MAX })) {
      if (!page.ok) return page
      signal.throwIfAborted()
      const leases = await this.#change((all) => {
        for (const [id, expiryMs] of all) if (expiryMs < clock.reachedMs()) all.delete(id)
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
      const deletions = keys.map((sortKey) => ({ kind: 'delete', sortKey }) as const)
      const written = keys.length > 0 ? await this.#write(deletions) : undefined
      if (written?.ok === false) return written
    }
    return ok(true)
  }

  /** Lets `edit` change the leases, and resolves with them. Writes only if they differ. */
  async #change(edit: (leases: Map<string, number>) => void): Outcome<ReadonlyMap<string, number>> {
    return retryOnConflict(CONTENDED, async () => {
      const found = await this.#options.space.get(PARTITION_KEY, LEASES)
      if (!found.ok) return found
      const before = found.value === undefined ? '{}' : text(found.value.value)
      const leases = new Map(Object.entries<number>(JSON.parse(before)))
      edit(leases)
      const after = JSON.stringify(Object.fromEntries(leases))
      if (after === before) return ok(leases)
      const condition = found.value?.version ?? 'absent'
      const written = await this.#write([
        leases.size === 0
          ? { kind: 'delete', sortKey: LEASES, condition }
          : { kind: 'put', sortKey: LEASES, value: utf8(after), condition },
      ])
      if (!written.ok) return written
      return written.value ? ok(leases) : 'conflict'
    })
  }

  /** False when a condition did not hold. */
  async #write(operations: readonly MapOperation[]): Outcome<boolean> {
    const requestId = `pause-${randomUUID()}` as RequestId
    const written = await this.#options.space.write(PARTITION_KEY, operations, { requestId })
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(written.error)
  }

  #expiryMs(): number {
    return this.#options.clock.stampMs() + (this.#options.leaseMs ?? LEASE_MS)
  }
}
