import type { MapOperation } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { parseLayout } from '../../model/layout.ts'
import { FILE_CONTENDED, type Refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import {
  essentialsFirst,
  MOVES_PER_WRITE,
  type Move,
  moveOperations,
  NOTHING,
  readEntries,
  releaseRemoved,
} from '../../store/entry-move.ts'
import { completeKey, decodeRecord, encodeMark, reservationKey } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, looseFilesOf, streamVersions } from '../../store/walk.ts'
import type { Admission, AdmittedWrite } from '../../write/admission.ts'
import { serverActor } from '../../write/entry-points.ts'
import type { Module, Publication } from '../../write/journal.ts'
import { newRemovalCause, type RemovalCause } from '../../write/removal.ts'
import {
  type ModuleKey,
  partitionKeyOfModule,
  preparedPrefix,
  type Reservations,
} from '../../write/reservations.ts'
import type { Remover } from '../../write/trash/remover.ts'

export type ModuleStepsParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly admission: Admission
  readonly reservations: Reservations
  readonly remover: Remover
}

type Done = Promise<Result<unknown, Refusal>>

/** The steps that complete or roll back one module of a publication. Each step is idempotent. */
export class ModuleSteps {
  readonly #parts: ModuleStepsParts
  readonly #publication: Publication
  readonly #repository: HostedRepository
  #undoCause: RemovalCause | undefined

  constructor(parts: ModuleStepsParts, publication: Publication) {
    this.#parts = parts
    this.#publication = publication
    this.#repository = parts.repositories.hostedOrRemoved(publication.repository)
  }

  /**
   * Renames the prepared files to their paths. The reservation keeps a new version unlisted until
   * `list` runs.
   */
  serve(module: Module): Done {
    const { store, reservations } = this.#parts
    const key = this.#keyOf(module)
    const prefix = preparedPrefix(this.#publication.id, key)
    const pathOf = ({ sortKey }: Entry) => sortKey.slice(prefix.length)
    return retryOnConflict(FILE_CONTENDED, async (conflicts) => {
      const prepared = await reservations.readPrepared(this.#publication.id, key)
      if (!prepared.ok) return prepared
      // After a conflict, keep any file that is already at its path, so that the step can finish.
      const paths = conflicts === 0 ? [] : prepared.value.map(pathOf)
      const taken = await readEntries(store, partitionKeyOfModule(key), paths)
      if (!taken.ok) return taken
      const takenPaths = new Set(taken.value.map(({ sortKey }) => sortKey))
      const writes = essentialsFirst(prepared.value, pathOf, MOVES_PER_WRITE)
        .map((batch) =>
          batch.map((entry) => ({
            entry,
            to: takenPaths.has(pathOf(entry)) ? undefined : pathOf(entry),
          })),
        )
        .map((moves) => this.#moveWrite(key, moves))
      // The batch with the POM and the main file is written last. `list` adds the audit event.
      return this.#admit({ ...module, audited: NOTHING }, writes.reverse())
    })
  }

  /**
   * Releases the reservation, marks the version complete and adds the audit event, in one write.
   */
  list(module: Module): Done {
    const { store, tree, reservations } = this.#parts
    const { id, repository, timeMs } = this.#publication
    const { artifactDirectory, version, plugin } = module
    const key = this.#keyOf(module)
    return retryOnConflict(FILE_CONTENDED, async () => {
      const reserved = await reservations.read(key)
      if (!reserved.ok || reserved.value?.publication !== id) return reserved
      if (plugin) {
        const added = await tree.addPlugin(repository, parentOf(artifactDirectory), plugin)
        if (!added.ok) return added
      }
      const { condition } = reserved.value
      const operations: MapOperation[] = [
        { kind: 'delete', sortKey: reservationKey(key), condition },
      ]
      if (version !== undefined) {
        const value = encodeMark({ timeMs: Math.max(timeMs, store.nowMs()) })
        operations.push({ kind: 'put', sortKey: completeKey(artifactDirectory, version), value })
      }
      return this.#admit(module, [
        { artifactDirectory, files: [], operations: async () => ok(operations) },
      ])
    })
  }

  /** Deletes the module's prepared files and its reservation. */
  release(module: Module): Done {
    return this.#parts.reservations.release(this.#publication.id, this.#keyOf(module))
  }

  /**
   * Rolls back a module: moves its already served files to the trash, and releases its reservation.
   */
  async undo(module: Module): Done {
    const { store, remover } = this.#parts
    const served = await this.#readServedFiles(module)
    if (!served.ok) return served
    if (served.value.length === 0) return this.release(module)
    this.#undoCause ??= newRemovalCause(store, serverActor('partialRelease'))
    const removed = await remover.removeFiles(
      this.#repository,
      module.artifactDirectory,
      { version: module.version, files: served.value },
      { cause: this.#undoCause },
    )
    const acknowledged = await remover.acknowledge(this.#undoCause, removed)
    return acknowledged.ok ? this.release(module) : acknowledged
  }

  /**
   * Reports whether all new files of the module exist, prepared or served. Prepared files are read
   * first, so none is missed while another node renames it.
   */
  async hasAllFiles(module: Module): Promise<Result<boolean, Refusal>> {
    const prepared = await this.#parts.reservations.readPrepared(
      this.#publication.id,
      this.#keyOf(module),
    )
    if (!prepared.ok) return prepared
    const served = await this.#readServedFiles(module)
    if (!served.ok) return served
    return ok(prepared.value.length + served.value.length >= module.newFiles)
  }

  async #readServedFiles({ artifactDirectory, version }: Module) {
    const { id, repository } = this.#publication
    const all = streamVersions(this.#parts.store, repository, artifactDirectory, version)
    const found = await firstOf(version === undefined ? looseFilesOf(all) : all)
    if (!found.ok) return found
    const files = found.value?.files ?? []
    return ok(files.filter(({ value }) => decodeRecord(value).publication === id))
  }

  #moveWrite(key: ModuleKey, moves: readonly Move[]): AdmittedWrite {
    const { store } = this.#parts
    return {
      artifactDirectory: key.artifactDirectory,
      files: moves.flatMap(({ entry, to }) =>
        to === undefined ? [] : { layout: parseLayout(to), record: decodeRecord(entry.value) },
      ),
      operations: () => moveOperations(store, partitionKeyOfModule(key), moves),
      onRecorded: (outcome) => outcome === 'written' && releaseRemoved(store, moves),
    }
  }

  async #admit({ artifactDirectory, version, audited }: Module, writes: readonly AdmittedWrite[]) {
    const { actor, source, repository } = this.#publication
    const path = version === undefined ? artifactDirectory : `${artifactDirectory}/${version}`
    const admitted = await this.#parts.admission.admitDecided({
      actor,
      repository: this.#repository,
      writes,
      summary: { repository, artifactDirectory, version, path, ...audited, note: `from ${source}` },
    })
    return admitted.ok && admitted.value === 'conflict' ? 'conflict' : admitted
  }

  #keyOf({ artifactDirectory, version }: Module): ModuleKey {
    return { repository: this.#publication.repository, artifactDirectory, version }
  }
}
