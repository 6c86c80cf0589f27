import type { MapOperation, Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { MOVES_PER_WRITE, moveOperations, releaseRemoved } from '../store/entry-move.ts'
import { type ArtifactKey, type PartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import { decodeReservation, type Reservation, reservationKey } from '../store/record.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import type { Journal, Publication } from './journal.ts'

/** Identifies a version in a repository, or a directory's files outside Maven's layout. */
export type ModuleKey = ArtifactKey & { readonly version: string | undefined }

/** Returns the key prefix of a publication's prepared files. Readers never look at these keys. */
export function preparedPrefix(publication: string, { version = '' }: ModuleKey): string {
  return `prepared:${publication}:${version}:`
}

export function partitionKeyOfModule({ repository, artifactDirectory }: ModuleKey): PartitionKey {
  return partitionKeyOf(repository, artifactDirectory)
}

export function directoryOfModule({
  artifactDirectory,
  version,
}: Omit<ModuleKey, 'repository'>): string {
  return version === undefined ? artifactDirectory : `${artifactDirectory}/${version}`
}

export function notDeletableNow(path: string, { source }: Publication): Refusal {
  const detail = `${path} cannot be deleted now: it is being published from '${source}'. Try again.`
  return refusal('unavailable', detail)
}

/**
 * Locks on modules. While a publication holds a module's reservation, nobody else can add or remove
 * its files.
 */
export class Reservations {
  readonly #store: ArtifactStore
  readonly #journal: Journal

  constructor(store: ArtifactStore, journal: Journal) {
    this.#store = store
    this.#journal = journal
  }

  async read(
    key: ModuleKey,
  ): Promise<Result<(Reservation & { readonly condition: Version }) | undefined, Refusal>> {
    const found = await this.#store.artifacts.get(partitionKeyOfModule(key), reservationKey(key))
    if (!found.ok) return err(storeRefusal(found.error))
    const entry = found.value
    return ok(entry && { ...decodeReservation(entry.value), condition: entry.version })
  }

  /**
   * Returns the publication that holds the module. If that publication was aborted, undone or
   * removed, the reservation is released instead.
   */
  async findHolder(key: ModuleKey): Promise<Result<Publication | undefined, Refusal>> {
    const reserved = await this.read(key)
    if (!reserved.ok) return reserved
    if (reserved.value === undefined) return ok(undefined)
    const { publication: id } = reserved.value
    const holder = await this.#journal.read(id)
    if (!holder.ok) return holder
    const state = holder.value?.state
    if (state === 'preparing' || state === 'decided') return holder
    const released = await this.release(id, key)
    return released.ok ? ok(undefined) : released
  }

  /**
   * Fails if a running publication adds a module whose directory matches `isAffected`. The modules
   * appear one at a time, so a delete would find only some of them.
   */
  async checkNotPublishing(
    repository: string,
    isAffected: (directory: string) => boolean,
  ): Promise<Result<void, Refusal>> {
    const all = await this.#journal.all()
    if (!all.ok) return all
    for (const publication of all.value) {
      const { id, state, isFinished } = publication
      const isRunning = !isFinished && (state === 'preparing' || state === 'decided')
      if (!isRunning || publication.repository !== repository) continue
      const modules = await this.#journal.modules(id)
      if (!modules.ok) return modules
      const affected = modules.value.map(directoryOfModule).find(isAffected)
      if (affected !== undefined) return err(notDeletableNow(affected, publication))
    }
    return ok(undefined)
  }

  async readPrepared(
    publication: string,
    key: ModuleKey,
  ): Promise<Result<readonly Entry[], Refusal>> {
    const prefix = preparedPrefix(publication, key)
    const found = await this.#store.scan(partitionKeyOfModule(key), prefix, (entry) => entry)
    return found.ok ? ok(found.value.entries) : found
  }

  /** Deletes the prepared files of a module. The last write also deletes the reservation. */
  release(publication: string, key: ModuleKey): Promise<Result<void, Refusal>> {
    const store = this.#store
    const partitionKey = partitionKeyOfModule(key)
    return retryOnConflict(FILE_CONTENDED, async () => {
      const reserved = await this.read(key)
      if (!reserved.ok) return reserved
      if (reserved.value?.publication !== publication) return ok(undefined)
      const { condition } = reserved.value
      const entries = await this.readPrepared(publication, key)
      if (!entries.ok) return entries
      const remaining = entries.value.map((entry) => ({ entry, to: undefined }))
      do {
        const moves = remaining.splice(0, MOVES_PER_WRITE)
        const deletes = await moveOperations(store, partitionKey, moves)
        if (!deletes.ok) return deletes
        const kind = remaining.length === 0 ? 'delete' : 'check'
        const reservationStep: MapOperation = { kind, sortKey: reservationKey(key), condition }
        const written = await store.write(store.artifacts, partitionKey, [
          ...deletes.value,
          reservationStep,
        ])
        if (!written.ok) {
          return written.error.kind === 'conflict' ? 'conflict' : err(storeRefusal(written.error))
        }
        await releaseRemoved(store, moves)
      } while (remaining.length > 0)
      return ok(undefined)
    })
  }
}
