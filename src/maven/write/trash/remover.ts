import type { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { becomesIncomplete } from '../../model/completeness.ts'
import type { ArtifactFacts } from '../../model/file-fact.ts'
import { type ArtifactPath, isStoredAsNamed, parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import {
  type ArtifactSelector,
  type PathSelector,
  parentOf,
  type Selector,
} from '../../model/selector.ts'
import type { Member } from '../../repositories/repository.ts'
import { readEntries } from '../../store/entry-move.ts'
import type { FactSource } from '../../store/facts.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import {
  checkPrecondition,
  type Precondition,
  preconditionUnsupported,
} from '../../store/precondition.ts'
import { completeKey, decodeRecord } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import {
  firstOf,
  forEachConcurrently,
  type Stream,
  streamVersions,
  type VersionFiles,
} from '../../store/walk.ts'
import { partsOfVersion } from '../../store/whole-versions.ts'
import type { Withdrawals } from '../../store/withdrawals.ts'
import { serverActor } from '../entry-points.ts'
import {
  addRemoved,
  NOTHING_REMOVED,
  newRemovalCause,
  type Removal,
  type RemovalCause,
  type Removed,
} from '../removal.ts'
import { directoryOfModule, type Reservations } from '../reservations.ts'
import { nothingSelected } from './delete-target.ts'
import { admitFile, streamSelectedDirectories, streamSelectedFiles } from './selection.ts'

export type RemoverParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly removal: Removal
  readonly reservations: Reservations
  readonly withdrawals: Withdrawals
}

export type RemoveOptions = {
  readonly cause: RemovalCause
  /** Condition of the delete. Supported only for a single file. */
  readonly precondition?: Precondition | undefined
  /** Spares a version that has gained a file since this plan was confirmed. */
  readonly plan?: Plan | undefined
  /** Callback that runs after each removed version. */
  readonly onRemoved?: (() => void) | undefined
}

/**
 * Finds the records and completeness marks that a path or coordinates select, and passes them to
 * `Removal`.
 */
export class Remover {
  readonly #parts: RemoverParts

  constructor(parts: RemoverParts) {
    this.#parts = parts
  }

  /** Returns `result` once no node serves what was removed. Call it once for a request or batch. */
  async acknowledge<T>(
    cause: RemovalCause,
    result: Result<T, Refusal>,
  ): Promise<Result<T, Refusal>> {
    if (cause.touched.size === 0) return result
    return this.#parts.withdrawals.acknowledge(result, cause.touched)
  }

  removeSelected(
    repository: Member,
    selector: Selector,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    if (selector.kind === 'artifact') return this.removeArtifact(repository, selector, options)
    if (selector.kind === 'group') return this.#removeDirectory(repository, selector, options)
    return this.remove(repository, selector.path, options)
  }

  /** Removes a file, or a directory with everything below it, version by version. */
  async remove(
    repository: Member,
    path: string,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    const layout = parseLayout(path)
    if (layout.kind === 'metadata' || layout.kind === 'checksum') {
      const detail =
        'The server generates this file from the artifacts. Delete the artifacts instead.'
      return err(refusal('read-only', detail))
    }
    const { store } = this.#parts
    const partitionKey = partitionKeyOf(repository.name, layout.artifactDirectory)
    options.cause.touched.add(partitionKey)
    const found = await readEntries(store, partitionKey, [path])
    if (!found.ok) return found
    const [file] = found.value
    if (file !== undefined) {
      if (!admitFile(options.plan, file)) return ok(NOTHING_REMOVED)
      const { precondition } = options
      if (precondition !== undefined) {
        const allowed = checkPrecondition(precondition, decodeRecord(file.value))
        if (!allowed.ok) return allowed
      }
      const version = layout.kind === 'artifact' ? layout.baseVersion : undefined
      return this.removeFiles(
        repository,
        layout.artifactDirectory,
        { version, files: [file] },
        options,
      )
    }
    if (!isStoredAsNamed(layout)) {
      const detail = `${path} is an alias for the newest build. Delete that build by its timestamped name, or delete the directory to remove all builds.`
      return err(refusal('read-only', detail))
    }
    return this.#removeDirectory(repository, { kind: 'path', path }, options)
  }

  /**
   * Removes one or all versions of an artifact. Groups whose directories lie below the artifact's
   * directory are kept.
   */
  async removeArtifact(
    repository: Member,
    {
      artifactDirectory,
      version,
      path,
    }: Pick<ArtifactSelector, 'artifactDirectory' | 'version' | 'path'>,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    const notPublishing = await this.#checkNotPublishing(repository, path)
    if (!notPublishing.ok) return notPublishing
    const versions = streamSelectedFiles(
      this.#parts,
      { repository: repository.name, artifactDirectory },
      version,
    )
    const removed = await this.removeVersions(repository, artifactDirectory, versions, options)
    return orNotFound(removed, repository, { kind: 'path', path })
  }

  /** Removes the release or the single SNAPSHOT build that a file belongs to. */
  async removeBuild(
    repository: Member,
    layout: ArtifactPath,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    const { artifactDirectory, baseVersion: version, directory: path, fileVersion } = layout
    if (options.precondition !== undefined) return err(preconditionUnsupported())
    if (layout.snapshot === undefined) {
      return this.removeArtifact(repository, { artifactDirectory, version, path }, options)
    }
    const all = await firstOf(
      streamVersions(this.#parts.store, repository.name, artifactDirectory, version),
    )
    if (!all.ok) return all
    const files = all.value?.files.filter((file) => fileVersionsOf([file]).has(fileVersion)) ?? []
    return this.removeFiles(repository, artifactDirectory, { version, files }, options)
  }

  #checkNotPublishing({ name }: Member, path: string): Promise<Result<void, Refusal>> {
    return this.#parts.reservations.checkNotPublishing(name, (directory) =>
      `${directory}/`.startsWith(`${path}/`),
    )
  }

  /** Removes a group, or everything below a path. */
  async #removeDirectory(
    repository: Member,
    selector: PathSelector,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    const notPublishing = await this.#checkNotPublishing(repository, selector.path)
    if (!notPublishing.ok) return notPublishing
    let total = NOTHING_REMOVED
    for await (const found of streamSelectedDirectories(this.#parts, repository.name, selector)) {
      if (!found.ok) return found
      const { artifactDirectory, versions } = found.value
      const removed = await this.removeVersions(repository, artifactDirectory, versions, options)
      if (!removed.ok) return removed
      total = addRemoved(total, removed.value)
    }
    return orNotFound(ok(total), repository, selector)
  }

  /** Removes whole versions, including their completeness marks. */
  async removeVersions(
    repository: Member,
    artifactDirectory: string,
    versions: Stream<VersionFiles>,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    options.cause.touched.add(partitionKeyOf(repository.name, artifactDirectory))
    let total = NOTHING_REMOVED
    const done = await forEachConcurrently(versions, async (whole) => {
      if (options.precondition !== undefined) return err(preconditionUnsupported())
      if (!whole.files.every((file) => admitFile(options.plan, file))) return ok(undefined)
      // Remove the files that define the version last, so that a retried delete still finds the
      // rest.
      for (const part of partsOfVersion(artifactDirectory, whole).toReversed()) {
        const marked = markableVersionsOf(part)
        const selection = { ...part, path: directoryOfModule(part), marked }
        const removed = await this.#removeSelection(repository, selection, options)
        if (!removed.ok) return removed
        total = addRemoved(total, removed.value)
      }
      return ok(undefined)
    })
    if (!done.ok) return done
    if (total.files === 0) return ok(total)
    const cleanedUp = await this.#cleanUpIfEmpty(repository, artifactDirectory)
    return cleanedUp.ok ? ok(total) : cleanedUp
  }

  /**
   * Removes some files of a version, and the completeness marks that depend on them. The trash item
   * is named after the first file, or after the directory if the removal of several files empties
   * the version.
   */
  async removeFiles(
    repository: Member,
    artifactDirectory: string,
    { version, files }: VersionFiles,
    options: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    options.cause.touched.add(partitionKeyOf(repository.name, artifactDirectory))
    const facts: Result<ArtifactFacts, Refusal> =
      version === undefined
        ? ok({ files: [], marks: [] })
        : await this.#parts.facts.ofVersion(repository.name, artifactDirectory, version)
    if (!facts.ok) return facts
    const removedPaths = new Set(files.map(({ sortKey }) => sortKey))
    const affectedVersions = markableVersionsOf({ version, files })
    const builds = Map.groupBy(facts.value.files, ({ fileVersion }) => fileVersion)
    const filesOf = (name: string) => (name === version ? facts.value.files : builds.get(name))
    const marked = affectedVersions.filter((each) =>
      becomesIncomplete(each, removedPaths, filesOf(each) ?? []),
    )
    const [firstPath = artifactDirectory] = removedPaths
    const remainingFiles = facts.value.files.filter(
      (file) => file.baseVersion === version && !removedPaths.has(file.path),
    )
    const isWholeVersion =
      removedPaths.size > 1 && version !== undefined && remainingFiles.length === 0
    const path = isWholeVersion ? parentOf(firstPath) : firstPath
    const removed = await this.#removeSelection(
      repository,
      { artifactDirectory, version, path, files, marked },
      options,
    )
    if (!removed.ok || remainingFiles.length > 0) return removed
    const cleanedUp = await this.#cleanUpIfEmpty(repository, artifactDirectory)
    return cleanedUp.ok ? removed : cleanedUp
  }

  async #removeSelection(
    repository: Member,
    { artifactDirectory, version, path, files, marked }: Selection,
    { cause, precondition, onRemoved }: RemoveOptions,
  ): Promise<Result<Removed, Refusal>> {
    const { store, removal } = this.#parts
    const keys = [...new Set(marked)].map((each) => completeKey(artifactDirectory, each))
    const marks = await readEntries(store, partitionKeyOf(repository.name, artifactDirectory), keys)
    if (!marks.ok) return marks
    const removed = await removal.remove({
      cause,
      repository,
      artifactDirectory,
      version,
      path,
      entries: [...files, ...marks.value],
      precondition,
    })
    if (removed.ok && removed.value.files > 0) onRemoved?.()
    return removed
  }

  /**
   * Removes the plugin entry and the remaining completeness marks of an artifact that has no files
   * left. Marks can remain if their write raced with a delete.
   */
  async #cleanUpIfEmpty(
    repository: Member,
    artifactDirectory: string,
  ): Promise<Result<void, Refusal>> {
    const { store, tree } = this.#parts
    const partitionKey = partitionKeyOf(repository.name, artifactDirectory)
    const marks = await store.artifacts.scan(partitionKey, completeKey(artifactDirectory, ''))
    if (!marks.ok) return err(storeRefusal(marks.error))
    const remaining = await firstOf(streamVersions(store, repository.name, artifactDirectory))
    if (!remaining.ok) return remaining
    if (remaining.value !== undefined) return ok(undefined)
    const removed = await this.#parts.removal.remove({
      cause: newRemovalCause(store, serverActor('marks')),
      repository,
      artifactDirectory,
      version: undefined,
      path: artifactDirectory,
      entries: marks.value.entries,
    })
    return removed.ok ? tree.removePlugin(repository.name, artifactDirectory) : removed
  }
}

/** The files to remove, with their location and marks. */
type Selection = VersionFiles & {
  readonly artifactDirectory: string
  readonly path: string
  /** The versions and builds whose completeness marks are removed with the files. */
  readonly marked: readonly string[]
}

/** Returns the version and the SNAPSHOT builds of the files. Each may have a completeness mark. */
function markableVersionsOf({ version, files }: VersionFiles): readonly string[] {
  return version === undefined ? [] : [version, ...fileVersionsOf(files)]
}

function orNotFound(
  removed: Result<Removed, Refusal>,
  repository: Member,
  selector: PathSelector,
): Result<Removed, Refusal> {
  if (!removed.ok || removed.value.files > 0) return removed
  return err(nothingSelected(repository, selector))
}

/**
 * Returns the distinct versions in the file names. For a SNAPSHOT these are its timestamped builds.
 */
function fileVersionsOf(files: readonly Entry[]): ReadonlySet<string> {
  const layouts = files.map(({ sortKey }) => parseLayout(sortKey))
  return new Set(
    layouts.flatMap((layout) => (layout.kind === 'artifact' ? layout.fileVersion : [])),
  )
}
