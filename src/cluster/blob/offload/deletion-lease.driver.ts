/**
 * The right to delete objects. A copy of a data directory has the original's installation but other
 * references, so each takes objects of the other for garbage.
 *
 * A lease is the object `<installation>/leases/<random name>`. The control state lists the names
 * that this cluster has chosen, and any other name is a rival's. Each start and each renewal
 * chooses a new one, so a copy and its original soon differ. Both write their own and then list all:
 * at least one sees the other, and no conditional write is needed.
 */

import { hash, randomUUID } from 'node:crypto'
import type { Revision } from '../../../base/port.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import type { ObjectStore, StoredObject } from '../../../storage/s3-client/index.ts'
import type { Report } from '../../report.ts'
import {
  answerOf,
  type ChunkObjects,
  type Control,
  describeFailure,
  writeIf,
} from './chunk-objects.driver.ts'

export type DeletionLeaseOptions = {
  readonly store: ObjectStore
  readonly objects: ChunkObjects
  readonly control: Control
  /**
   * The inode of a single node's data directory, which reveals a copy while the original is stopped.
   * Undefined in a cluster, whose members have one each.
   */
  readonly directoryId: string | undefined
  /** The time between two listings of the leases. */
  readonly checkMs: number
  readonly report: Report
}

/** The value of `LEASES_KEY`. `names` are those of this cluster, oldest first. */
type OwnLeases = { readonly names: readonly string[]; readonly directoryId?: string | undefined }

/** What a check has read. */
type Leases = {
  readonly folder: string
  readonly revision: Revision | 'absent'
  /** The names that stay in `LEASES_KEY`. */
  readonly names: readonly string[]
  /** The leases in the store: this cluster's, oldest first, and all others. */
  readonly own: readonly StoredObject[]
  readonly others: readonly StoredObject[]
}

const LEASES_KEY = 'cluster/object-store-leases'

/** Hourly. A copy that is older than the original's latest renewal knows itself for one. */
const CHECKS_PER_RENEWAL = 60

/** A running rival writes its lease again with its next check. This leaves it ten. */
const CHECKS_BEFORE_DELETING = 10

/** The rival may be the original, stopped for a while. Waiting only costs space. */
const EXPIRY_DAYS = 30

/** A write that has timed out may still arrive, so a name stays ours for this many renewals. */
const RECENT_NAMES = 8

const NOT_DELETING = 'deletion of unused objects from the object store is paused'

export class DeletionLease {
  readonly #options: DeletionLeaseOptions
  readonly #checks = new SingleFlight<void>()
  #checkedMs = Number.NEGATIVE_INFINITY
  /** The newest lease of this cluster, and when this process first saw it. */
  #newest: { readonly key: string; readonly sinceMs: number } | undefined
  /** Since when every check has found a lease of this cluster and no other. */
  #aloneSinceMs: number | undefined
  #failure: string | undefined

  constructor(options: DeletionLeaseOptions) {
    this.#options = options
  }

  /** Why the latest check has not found this cluster alone. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** Whether an object may be deleted now. */
  async isHeld(): Promise<boolean> {
    await this.advance()
    const aloneMs = this.#checkedMs - (this.#aloneSinceMs ?? Number.POSITIVE_INFINITY)
    return aloneMs >= CHECKS_BEFORE_DELETING * this.#options.checkMs
  }

  /** Checks if that is due. Call it regularly. */
  async advance(): Promise<void> {
    if (performance.now() - this.#checkedMs >= this.#options.checkMs) await this.check()
  }

  /** Renews the lease if that is due, and looks for rivals. Never rejects. */
  check(): Promise<void> {
    return this.#checks.of('', async () => {
      const startMs = performance.now()
      const reason = await this.#findRival().catch(describeFailure)
      if (reason !== undefined && this.#failure === undefined) {
        this.#options.report('warn', NOT_DELETING, { reason })
      }
      this.#failure = reason
      this.#checkedMs = startMs
      this.#aloneSinceMs = reason === undefined ? (this.#aloneSinceMs ?? startMs) : undefined
    })
  }

  /** Describes the lease of another claimant, if there is one. */
  async #findRival(): Promise<string | undefined> {
    const { store, objects } = this.#options
    await objects.checkStore()
    let leases = await this.#read()
    for (let isDue = this.#isRenewalDue(leases); isDue; ) {
      const isRenewed = await this.#renew(leases)
      leases = await this.#read()
      isDue = !isRenewed && this.#isRenewalDue(leases)
    }
    const own = leases.own.at(-1)
    if (own === undefined)
      return `cannot confirm that only this cluster uses ${store.url}: this cluster wrote a marker object (its lease), but the store does not list that object`
    for (const { key } of leases.own.slice(0, -1)) await store.remove(key)
    // Both times are the store's, so the clock of no node ends a lease.
    const rival = leases.others.find(
      (it) => own.modifiedMs - it.modifiedMs < EXPIRY_DAYS * 86_400_000,
    )
    if (rival === undefined) return undefined
    const url = `${store.url}/${rival.key}`
    const time = new Date(rival.modifiedMs).toISOString()
    return `another cluster with a copy of this data has used the same object store. It left a marker object (lease dated ${time}). Stop that other cluster permanently. The lease then expires after ${EXPIRY_DAYS} days. To avoid the wait, delete the lease: aws s3 rm ${shellWord(url)}`
  }

  async #read(): Promise<Leases> {
    const { store, objects, control, directoryId } = this.#options
    const folder = `${await objects.installation()}/leases/`
    // A name is recorded before its lease is written, so this order takes none of ours for a rival's.
    const listed = new Map<string, StoredObject>()
    for await (const lease of store.list(folder)) listed.set(lease.key.slice(folder.length), lease)
    const found = answerOf(await control.get(LEASES_KEY))
    const recorded: OwnLeases = found === undefined ? { names: [] } : JSON.parse(found.value)
    const isCopy = directoryId !== undefined && recorded.directoryId !== directoryId
    const names = isCopy ? [] : recorded.names
    return {
      folder,
      revision: found?.revision ?? 'absent',
      names: names.filter((name, at) => listed.has(name) || at >= names.length - RECENT_NAMES),
      own: names.flatMap((name) => listed.get(name) ?? []),
      others: [...listed].flatMap(([name, lease]) =>
        names.includes(name) || name === '' ? [] : lease,
      ),
    }
  }

  #isRenewalDue({ own }: Leases): boolean {
    const key = own.at(-1)?.key
    if (key === undefined || this.#newest === undefined) return true
    if (key !== this.#newest.key) this.#newest = { key, sinceMs: performance.now() }
    return performance.now() - this.#newest.sinceMs >= CHECKS_PER_RENEWAL * this.#options.checkMs
  }

  /** False when another member has recorded a name since `leases` were read. */
  async #renew({ folder, revision, names, own }: Leases): Promise<boolean> {
    const { store, control, directoryId } = this.#options
    // First, so that leases do not pile up in a store that refuses to delete.
    for (const { key } of own.slice(0, -1)) await store.remove(key)
    const name = randomUUID()
    const value = JSON.stringify({ names: [...names, name], directoryId } satisfies OwnLeases)
    if (!(await writeIf(control, { kind: 'put', key: LEASES_KEY, value }, revision))) return false
    await store.put(folder + name, Buffer.from(name), hash('sha256', name))
    this.#newest = { key: folder + name, sinceMs: performance.now() }
    return true
  }
}
