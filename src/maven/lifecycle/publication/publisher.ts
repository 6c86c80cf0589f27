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
  /** Operations for the first write of the publication with this id, such as to close a stage. */
  readonly alongside?: (id: string) => readonly MapOperation[]
  /** The last word before the decision. False means that the plan is outdated. */
  readonly confirm: () => Promise<Result<boolean, Refusal>>
  readonly onProgress: OnProgress
}

/** `conflict`: nothing was published, since the plan is outdated. The caller plans again. */
export type Published = Result<'published' | 'conflict', Refusal>

/** A small file takes three operations: its record, its body, and that its path is free. */
const FILES_PER_WRITE = 20

/** Longer than it takes the other nodes to abort the publication of a node that has died. */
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
 * Makes several modules appear together. It reserves each and copies its files to hidden keys of
 * the destination. Then one write decides, and `Completion` does the rest, on any node.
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
    if (!begun.ok || begun.value === undefined) return begun.ok ? ok('conflict') : begun
    const { id } = begun.value
    const prepared = await this.#prepareAll(begun.value, request)
    const decided = prepared.ok
      ? await journal.update(id, ({ state }) =>
          state === 'preparing' ? { state: 'decided' } : undefined,
        )
      : await journal.abort(id)
    if (!decided.ok) return prepared.ok ? decided : prepared
    const completed = await this.#completion.complete(id, request.onProgress)
    if (!prepared.ok) return prepared.error === OUTDATED ? ok('conflict') : prepared
    // Without a record another node has finished it, in one way or the other.
    if (decided.value?.state !== 'decided') return ok('conflict')
    return completed.ok ? ok('published') : err(unfinished(completed.error))
  }

  /** Resolves when the publication is finished. Helps with that once it is decided or aborted. */
  async waitFor(id: string, onWaiting?: () => Promise<Result<void, Refusal>>) {
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += POLL_MS) {
      const isFinished = await this.#completion.complete(id)
      if (!isFinished.ok || isFinished.value) return isFinished
      const goesOn = await onWaiting?.()
      if (goesOn?.ok === false) return goesOn
      await this.#parts.sleep(POLL_MS)
    }
    return err(BUSY)
  }

  /** Undefined if a condition of the request has failed. */
  async #begin(request: PublishRequest): Promise<Result<Publication | undefined, Refusal>> {
    const { store, journal } = this.#parts
    const { repository, source, stage, actor } = request
    const restoreState = await this.#completion.restoreState()
    if (!restoreState.ok) return restoreState
    const timeMs = store.nowMs()
    const publication: Publication = {
      id: timeMs.toString(36).padStart(9, '0') + sha256Hex(store.newRequestId()).slice(0, 7),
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
    return isBegun.ok ? ok(isBegun.value ? publication : undefined) : isBegun
  }

  async #prepareAll(publication: Publication, request: PublishRequest) {
    const progress = new Progress(this.#parts, publication, request.onProgress)
    const renew = async () => {
      const isCurrent = await progress.renew()
      return isCurrent.ok && !isCurrent.value ? err(OUTDATED) : isCurrent.ok ? DONE : isCurrent
    }
    progress.begin('reserving the versions', request.modules.length)
    const prepared = await mapModules(request.modules, async (module) => {
      const done = await this.#prepare(publication, module, renew)
      progress.advance()
      return done.ok ? renew() : done
    })
    const isConfirmed = prepared.ok ? await request.confirm() : prepared
    return isConfirmed.ok && !isConfirmed.value ? err(OUTDATED) : isConfirmed
  }

  /** The first write takes the reservation, and the others depend on it. */
  async #prepare(
    publication: Publication,
    { artifactDirectory, version, files, presence }: PlannedModule,
    renew: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<void, Refusal>> {
    const key = { repository: publication.repository, artifactDirectory, version }
    const sortKey = reservationKey(key)
    const value = encodeReservation({ publication: publication.id, hides: presence !== 'listed' })
    let reserved: Version | undefined
    for (let at = 0; at < files.length; ) {
      const own: MapOperation =
        reserved === undefined
          ? { kind: 'put', sortKey, value, condition: 'absent' }
          : { kind: 'check', sortKey, condition: reserved }
      const written = await this.#copy(publication, key, files.slice(at, at + FILES_PER_WRITE), own)
      if (!written.ok) return written
      if (written.value !== 'reserved') {
        reserved ??= written.value
        at += FILES_PER_WRITE
        continue
      }
      if (reserved !== undefined) return err(OUTDATED)
      const freed = await this.#outlast(publication, key, renew)
      if (!freed.ok) return freed
    }
    return DONE
  }

  /** One write. `reserved` means that the condition on the reservation has failed. */
  async #copy(
    { id, timeMs }: Publication,
    key: ModuleKey,
    files: readonly CopiedFile[],
    own: MapOperation,
  ): Promise<Result<Version | 'reserved', Refusal>> {
    const { store } = this.#parts
    const fields = { timeMs, publication: id }
    const prefix = preparedPrefix(id, key)
    const copies = await Promise.all(files.map((file) => prepareCopy(store, file, fields, prefix)))
    const made = copies.flatMap((copy) => (copy.ok ? copy.value : []))
    const release = () => Promise.all(made.map(({ record }) => record && store.release(record)))
    const failed = copies.find((copy) => !copy.ok)
    if (failed !== undefined) return release().then(() => failed)
    const free = files.filter(isNew).map(({ to }): MapOperation => {
      return { kind: 'check', sortKey: to.path, condition: 'absent' }
    })
    const operations = [own, ...free, ...made.flatMap((copy) => copy.operations)]
    const written = await store.write(store.artifacts, partitionKeyOfModule(key), operations)
    if (written.ok) return ok(written.value.version)
    const { error } = written
    if (error.kind !== 'outcome-unknown') await release()
    if (error.kind !== 'conflict') return err(storeRefusal(error))
    return error.key === own.sortKey ? ok('reserved') : err(OUTDATED)
  }

  /**
   * Resolves when the holder of a reservation has ended. The older publication aborts the younger,
   * and the younger waits, so two that hold a part each never wait for each other (wound-wait).
   */
  async #outlast(
    { id }: Publication,
    key: ModuleKey,
    renew: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<unknown, Refusal>> {
    const { reservations, journal } = this.#parts
    const holder = await reservations.holderOf(key)
    if (!holder.ok || holder.value === undefined) return holder
    const other = holder.value.id
    const aborted = id < other ? await journal.abort(other) : DONE
    const ended = aborted.ok ? await this.waitFor(other, renew) : aborted
    return ended.ok ? renew() : ended
  }
}

const DONE = ok(undefined)

function unfinished({ detail }: Refusal): Refusal {
  const rest = 'The release is committed and will appear as soon as the nodes can write again.'
  return refusal('outcome-unknown', `${rest} The write failed: ${detail}`)
}
