import { sha256Hex } from '../../../base/hash.ts'
import type { MapOperation, Version } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { Amount } from '../../store/entry-move.ts'
import { encodeReservation, reservationKey } from '../../store/record.ts'
import type { Publication } from '../../write/journal.ts'
import { type ModuleKey, partitionKeyOfModule, preparedPrefix } from '../../write/reservations.ts'
import { Completion, type CompletionParts } from './completion.ts'
import { isNew, type ModulePlan, mapModules } from './module-plan.ts'
import { type OnProgress, Progress } from './progress.ts'
import { type CopiedFile, prepareCopy } from './version-copy.ts'

export type PublisherParts = CompletionParts & { readonly sleep: (ms: number) => Promise<void> }

export type PlannedModule = ModulePlan & { readonly level: number; readonly audited: Amount }

export type PublishRequest = Pick<Publication, 'repository' | 'actor' | 'source' | 'stage'> & {
  readonly modules: readonly PlannedModule[]
  /** Returns extra operations for the publication's first write, for example to close a stage. */
  readonly alongside?: (id: string) => readonly MapOperation[]
  /** Runs the final check before the commit. Resolves with false if the plan is outdated. */
  readonly confirm: () => Promise<Result<boolean, Refusal>>
  readonly onProgress: OnProgress
}

/** Result of a publication. On `conflict` nothing was published, and the caller must plan again. */
export type Published = Result<'published' | 'conflict', Refusal>

/**
 * Batch size. A small file takes three operations: record, body, and a check that its path is free.
 */
const FILES_PER_WRITE = 20

/** Wait limit. It exceeds the time that other nodes need to abort a crashed node's publication. */
const WAIT_MS_MAX = 60_000
const POLL_MS = 50

const OUTDATED = refusal(
  'precondition',
  'The repository changed while the release was being prepared.',
)

const BUSY = refusal(
  'unavailable',
  'Another publication of this release is in progress. Try again.',
)

/**
 * Publishes several modules atomically. It reserves each module and copies its files to hidden keys
 * in the destination. One write then commits the publication, and `Completion` does the rest on any
 * node.
 */
export class Publisher {
  readonly #parts: PublisherParts
  readonly #completion: Completion

  constructor(parts: PublisherParts) {
    this.#parts = parts
    this.#completion = new Completion(parts)
  }

  async publish(request: PublishRequest): Promise<Published> {
    const { journal } = this.#parts
    const begun = await this.#begin(request)
    if (!begun.ok) return begun
    if (begun.value === undefined) return ok('conflict')
    const { id } = begun.value
    const prepared = await this.#prepareAll(begun.value, request)
    if (!prepared.ok) {
      const aborted = await journal.abort(id)
      if (!aborted.ok) return prepared
      await this.#completion.complete(id, request.onProgress)
      return prepared.error === OUTDATED ? ok('conflict') : prepared
    }

    const decided = await journal.update(id, ({ state }) =>
      state === 'preparing' ? { state: 'decided' } : undefined,
    )
    if (!decided.ok) return decided
    const completed = await this.#completion.complete(id, request.onProgress)
    // Another node has aborted the publication, or has finished it and removed its record.
    if (decided.value?.state !== 'decided') return ok('conflict')
    return completed.ok ? ok('published') : err(unfinishedRefusal(completed.error))
  }

  /**
   * Waits until the publication is finished, and helps to complete it once it is committed or
   * aborted.
   */
  async waitFor(id: string, onWaiting?: () => Promise<Result<void, Refusal>>) {
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += POLL_MS) {
      const isFinished = await this.#completion.complete(id)
      if (!isFinished.ok || isFinished.value) return isFinished
      const mayContinue = await onWaiting?.()
      if (mayContinue?.ok === false) return mayContinue
      await this.#parts.sleep(POLL_MS)
    }
    return err(BUSY)
  }

  /**
   * Writes a new publication to the journal. Returns undefined if a condition among the operations
   * of `request.alongside` fails.
   */
  async #begin(request: PublishRequest): Promise<Result<Publication | undefined, Refusal>> {
    const { store, journal } = this.#parts
    const { repository, source, stage, actor } = request
    const restoreState = await this.#completion.restoreState()
    if (!restoreState.ok) return restoreState
    const timeMs = store.nowMs()
    const publication: Publication = {
      id: publicationId(timeMs, store.newRequestId()),
      repository,
      state: 'preparing',
      isFinished: false,
      actor: { entryPoint: actor.entryPoint, name: actor.name, address: actor.address },
      source,
      stage,
      timeMs,
      renewedMs: timeMs,
      restoreState: restoreState.value,
    }
    const modules = request.modules.map((module) => {
      const { artifactDirectory, version, level, files, audited, plugin } = module
      const newFiles = files.filter(isNew).length
      return { artifactDirectory, version, level, newFiles, audited, plugin }
    })
    const alongside = request.alongside?.(publication.id) ?? []
    const isBegun = await journal.begin(publication, modules, alongside)
    if (!isBegun.ok) return isBegun
    return ok(isBegun.value ? publication : undefined)
  }

  async #prepareAll(publication: Publication, request: PublishRequest) {
    const progress = new Progress(this.#parts, publication, request.onProgress)
    const renew = async () => {
      const isCurrent = await progress.renew()
      if (!isCurrent.ok) return isCurrent
      return isCurrent.value ? DONE : err(OUTDATED)
    }
    progress.begin('reserving the versions', request.modules.length)
    const prepared = await mapModules(request.modules, async (module) => {
      const done = await this.#prepare(publication, module, renew)
      progress.advance()
      return done.ok ? renew() : done
    })
    if (!prepared.ok) return prepared
    const isConfirmed = await request.confirm()
    return isConfirmed.ok && !isConfirmed.value ? err(OUTDATED) : isConfirmed
  }

  /**
   * Reserves a module and copies its files. The first write takes the reservation, and later writes
   * are conditional on it.
   */
  async #prepare(
    publication: Publication,
    { artifactDirectory, version, files, presence }: PlannedModule,
    renew: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<void, Refusal>> {
    const key = { repository: publication.repository, artifactDirectory, version }
    const sortKey = reservationKey(key)
    const value = encodeReservation({ publication: publication.id, hides: presence !== 'listed' })
    let reservationVersion: Version | undefined
    for (let at = 0; at < files.length;) {
      const reservationOperation: MapOperation =
        reservationVersion === undefined
          ? { kind: 'put', sortKey, value, condition: 'absent' }
          : { kind: 'check', sortKey, condition: reservationVersion }
      const batch = files.slice(at, at + FILES_PER_WRITE)
      const written = await this.#copy(publication, key, batch, reservationOperation)
      if (!written.ok) return written
      if (written.value !== 'reservation-conflict') {
        reservationVersion ??= written.value
        at += FILES_PER_WRITE
        continue
      }
      // Either this publication has lost its reservation, or another publication holds it.
      if (reservationVersion !== undefined) return err(OUTDATED)
      const freed = await this.#waitForHolder(publication, key, renew)
      if (!freed.ok) return freed
    }
    return DONE
  }

  /**
   * Copies a batch of files in one write. Returns `reservation-conflict` if the condition on the
   * reservation fails.
   */
  async #copy(
    { id, timeMs }: Publication,
    key: ModuleKey,
    files: readonly CopiedFile[],
    reservationOperation: MapOperation,
  ): Promise<Result<Version | 'reservation-conflict', Refusal>> {
    const { store } = this.#parts
    const fields = { timeMs, publication: id }
    const prefix = preparedPrefix(id, key)
    const copies = await Promise.all(files.map((file) => prepareCopy(store, file, fields, prefix)))
    const preparedCopies = copies.flatMap((copy) => (copy.ok ? copy.value : []))
    const releaseBlobs = () =>
      Promise.all(preparedCopies.map(({ record }) => record && store.release(record)))
    const failed = copies.find((copy) => !copy.ok)
    if (failed !== undefined) {
      await releaseBlobs()
      return failed
    }
    const absenceChecks = files.filter(isNew).map(({ to }): MapOperation => {
      return { kind: 'check', sortKey: to.path, condition: 'absent' }
    })
    const operations = [
      reservationOperation,
      ...absenceChecks,
      ...preparedCopies.flatMap((copy) => copy.operations),
    ]
    const written = await store.write(store.artifacts, partitionKeyOfModule(key), operations)
    if (written.ok) return ok(written.value.version)
    const { error } = written
    if (error.kind !== 'outcome-unknown') await releaseBlobs()
    if (error.kind !== 'conflict') return err(storeRefusal(error))
    return error.key === reservationOperation.sortKey ? ok('reservation-conflict') : err(OUTDATED)
  }

  /**
   * Waits until the publication that holds the reservation is finished. An older publication aborts
   * a newer holder that is not committed yet, while a newer publication only waits, so they cannot
   * deadlock (wound-wait).
   */
  async #waitForHolder(
    { id }: Publication,
    key: ModuleKey,
    renew: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<unknown, Refusal>> {
    const { reservations, journal } = this.#parts
    const holder = await reservations.findHolder(key)
    if (!holder.ok || holder.value === undefined) return holder
    const holderId = holder.value.id
    const isOlderThanHolder = id < holderId
    if (isOlderThanHolder) {
      const aborted = await journal.abort(holderId)
      if (!aborted.ok) return aborted
    }
    const finished = await this.waitFor(holderId, renew)
    return finished.ok ? renew() : finished
  }
}

const DONE = ok(undefined)

const ID_TIME_LENGTH = 9
const ID_HASH_LENGTH = 7

/** Builds an id that begins with the time in base 36, so that older publications sort first. */
function publicationId(timeMs: number, requestId: string): string {
  const time = timeMs.toString(36).padStart(ID_TIME_LENGTH, '0')
  return time + sha256Hex(requestId).slice(0, ID_HASH_LENGTH)
}

function unfinishedRefusal({ detail }: Refusal): Refusal {
  const explanation =
    'The release is committed and will appear as soon as the nodes can write again.'
  return refusal('outcome-unknown', `${explanation} The write failed: ${detail}`)
}
