/**
 * The lease that allows a cluster to delete objects. A copy of a data directory has the same
 * installation name as the original but different references, so each would delete the other's
 * objects as garbage.
 *
 * A lease is the object `<installation>/leases/<random name>`. The control state lists the names
 * that this cluster has chosen; any other name belongs to a rival cluster. Every start and every
 * renewal chooses a new name, so a copy and its original soon differ. Each cluster writes its own
 * lease and then lists all leases, so at least one cluster sees the other without a conditional
 * write.
 */

import { hash, randomUUID } from 'node:crypto'
import type { Revision } from '../../../base/port.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import type { ObjectStore, StoredObject } from '../../../storage/s3-client/index.ts'
import type { Report } from '../../report.ts'
import { type ChunkObjects, type Control, writeIf } from './chunk-objects.driver.ts'
import { describeFailure, valueOrThrow } from './store-errors.ts'

export type DeletionLeaseOptions = {
  readonly store: ObjectStore
  readonly objects: ChunkObjects
  readonly control: Control
  readonly dataDirectory: DataDirectoryId
  /** Interval between listings of the leases. */
  readonly checkMs: number
  readonly report: Report
}

/**
 * Identifies a node's data directory. A copy of its files has the same incarnation but other
 * inodes, which reveals the copy even while the original is stopped.
 */
export type DataDirectoryId = {
  readonly incarnation: string
  /** The inodes of the directory and of a folder in it, as in `2/131073`. */
  readonly inodes: string
}

/** The value of `LEASES_KEY`. */
type OwnLeases = {
  /** This cluster's lease names, oldest first. */
  readonly names: readonly string[]
  /** The members' directories, oldest first. A node of 0.12.0 drops them when it renews. */
  readonly directories?: readonly DataDirectoryId[]
  /** The inode of a standalone node's directory, as releases up to 0.12.0 stored it. */
  readonly directoryId?: string
}

/** The lease state that one check has read. */
type Leases = {
  readonly folder: string
  readonly revision: Revision | 'absent'
  /** The names to keep in `LEASES_KEY`. */
  readonly names: readonly string[]
  /** The directories to keep in `LEASES_KEY`. */
  readonly directories: readonly DataDirectoryId[]
  /** This cluster's leases in the store, oldest first. `others` holds all other leases. */
  readonly own: readonly StoredObject[]
  readonly others: readonly StoredObject[]
}

export const LEASES_KEY = 'cluster/object-store-leases'

const NO_LEASES: OwnLeases = { names: [] }

/**
 * Number of checks between renewals, so that the lease is renewed hourly. A copy of the data
 * directory that was made before the latest renewal treats the renewed lease as a rival's.
 */
const CHECKS_PER_RENEWAL = 60

/**
 * Number of check intervals without a rival before deletion starts. If a running rival's lease was
 * deleted, the rival writes a new lease on its next check, and is noticed within this time.
 */
const CHECKS_BEFORE_DELETING = 10

/**
 * Age at which a rival's lease is ignored. It is long because the rival may be the original,
 * stopped temporarily, and waiting only costs space.
 */
const EXPIRY_DAYS = 30
const EXPIRY_MS = EXPIRY_DAYS * 24 * 3_600_000

/**
 * Number of recent names that are kept although the store does not list them, since a timed-out
 * write may still arrive.
 */
const RECENT_NAMES = 8

/** Number of directories that are kept: more than a cluster has members, since disks get replaced. */
const DIRECTORIES_MAX = 100

const NOT_DELETING = 'deletion of unused objects from the object store is paused'

export class DeletionLease {
  readonly #options: DeletionLeaseOptions
  readonly #checks = new SingleFlight<void>()
  #checkedMs = Number.NEGATIVE_INFINITY
  /** This cluster's newest lease, and the time at which this process first saw it. */
  #newest: { readonly key: string; readonly sinceMs: number } | undefined
  /** Time since which every check has found this cluster's lease and no rival. */
  #exclusiveSinceMs: number | undefined
  #failure: string | undefined

  constructor(options: DeletionLeaseOptions) {
    this.#options = options
  }

  /** The reason why the latest check could not confirm exclusive use of the store, if any. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** Reports whether objects may be deleted now. */
  async isHeld(): Promise<boolean> {
    await this.advance()
    if (this.#exclusiveSinceMs === undefined) return false
    const exclusiveMs = this.#checkedMs - this.#exclusiveSinceMs
    return exclusiveMs >= CHECKS_BEFORE_DELETING * this.#options.checkMs
  }

  /** Runs a check if it is due. Call it regularly. */
  async advance(): Promise<void> {
    if (performance.now() - this.#checkedMs >= this.#options.checkMs) await this.check()
  }

  /** Renews the lease if it is due, and looks for rivals. Never rejects. */
  check(): Promise<void> {
    return this.#checks.run('', async () => {
      const startMs = performance.now()
      const reason = await this.#renewAndFindRival().catch(describeFailure)
      if (reason !== undefined && this.#failure === undefined) {
        this.#options.report('warn', NOT_DELETING, { reason })
      }
      this.#failure = reason
      this.#checkedMs = startMs
      if (reason === undefined) this.#exclusiveSinceMs ??= startMs
      else this.#exclusiveSinceMs = undefined
    })
  }

  /**
   * Renews the lease if it is due, and removes this cluster's older leases. Returns a message if a
   * rival's lease exists or cannot be ruled out.
   */
  async #renewAndFindRival(): Promise<string | undefined> {
    const { store, objects } = this.#options
    await objects.checkStore()
    let leases = await this.#read()
    while (this.#isRenewalDue(leases)) {
      const isRenewed = await this.#renew(leases)
      leases = await this.#read()
      if (isRenewed) break
    }
    const ownLease = leases.own.at(-1)
    if (ownLease === undefined) {
      return `cannot confirm that only this cluster uses ${store.url}: this cluster wrote a marker object (its lease), but the store does not list that object`
    }
    for (const { key } of leases.own.slice(0, -1)) await store.remove(key)
    // Both timestamps come from the store, so a wrong node clock cannot expire a lease.
    const rival = leases.others.find((lease) => ownLease.modifiedMs - lease.modifiedMs < EXPIRY_MS)
    if (rival === undefined) return undefined
    const url = `${store.url}/${rival.key}`
    const time = new Date(rival.modifiedMs).toISOString()
    return `another cluster with a copy of this data has used the same object store. It left a marker object (lease dated ${time}). Stop that other cluster permanently. The lease then expires after ${EXPIRY_DAYS} days. To avoid the wait, delete the lease: aws s3 rm ${shellWord(url)}`
  }

  async #read(): Promise<Leases> {
    const { store, objects, control, dataDirectory } = this.#options
    const folder = `${await objects.installation()}/leases/`
    // List the store before reading the names. A name is recorded before its lease is written, so
    // this order never mistakes this cluster's lease for a rival's.
    const listed = new Map<string, StoredObject>()
    for await (const lease of store.list(folder)) listed.set(lease.key.slice(folder.length), lease)
    const found = valueOrThrow(await control.get(LEASES_KEY))
    const recorded: OwnLeases = found === undefined ? NO_LEASES : JSON.parse(found.value)
    const { names, directories = [] } = isCopy(dataDirectory, recorded) ? NO_LEASES : recorded
    const firstRecentIndex = names.length - RECENT_NAMES
    // An empty name is a placeholder object for the folder itself.
    const isOtherLease = (name: string) => name !== '' && !names.includes(name)
    return {
      folder,
      revision: found?.revision ?? 'absent',
      names: names.filter((name, at) => listed.has(name) || at >= firstRecentIndex),
      directories,
      own: names.flatMap((name) => listed.get(name) ?? []),
      others: [...listed].filter(([name]) => isOtherLease(name)).map(([, lease]) => lease),
    }
  }

  /**
   * Reports whether a new lease must be written. If another member has renewed the lease, restarts
   * the renewal interval.
   */
  #isRenewalDue({ own, directories }: Leases): boolean {
    const { incarnation } = this.#options.dataDirectory
    if (!directories.some((it) => it.incarnation === incarnation)) return true
    const key = own.at(-1)?.key
    if (key === undefined || this.#newest === undefined) return true
    if (key !== this.#newest.key) this.#newest = { key, sinceMs: performance.now() }
    return performance.now() - this.#newest.sinceMs >= CHECKS_PER_RENEWAL * this.#options.checkMs
  }

  /**
   * Writes a new lease. Returns false if another member has recorded a name since the leases were
   * read.
   */
  async #renew({ folder, revision, names, directories, own }: Leases): Promise<boolean> {
    const { store, control, dataDirectory } = this.#options
    // Remove old leases first. If the store denies deletes, this throws before another lease is
    // written, so leases do not pile up.
    for (const { key } of own.slice(0, -1)) await store.remove(key)
    const name = randomUUID()
    const others = directories.filter((it) => it.incarnation !== dataDirectory.incarnation)
    const value = JSON.stringify({
      names: [...names, name],
      directories: [...others, dataDirectory].slice(-DIRECTORIES_MAX),
    } satisfies OwnLeases)
    const isRecorded = await writeIf(control, { kind: 'put', key: LEASES_KEY, value }, revision)
    if (!isRecorded) return false
    await store.put(folder + name, Buffer.from(name), hash('sha256', name))
    this.#newest = { key: folder + name, sinceMs: performance.now() }
    return true
  }
}

/** Reports whether the leases were recorded for another directory, of which this one is a copy. */
function isCopy({ incarnation, inodes }: DataDirectoryId, recorded: OwnLeases): boolean {
  const { directories = [], directoryId } = recorded
  if (directoryId !== undefined) return !inodes.startsWith(`${directoryId}/`)
  return directories.some((it) => it.incarnation === incarnation && it.inodes !== inodes)
}
