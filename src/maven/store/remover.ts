import { err, ok, type Result } from '../../base/result.ts'
import { checkPrecondition, notConditional, type Precondition } from '../deploy/precondition.ts'
import type { FactSource } from '../metadata/facts.ts'
import { type FileFact, isMainFile } from '../metadata/metadata.ts'
import { isStoredAsNamed, type LayoutPath, parseLayout } from '../model/layout.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { SnapshotBuilds, type SnapshotDirectory } from '../model/snapshot.ts'
import type { HostedRepository } from '../repositories/repository.ts'
import { completeKey, isFileKey } from './record.ts'
import type { ArtifactStore, RecordKey, StoredFile } from './store.ts'
import type { Tree } from './tree.ts'

/** Each round means that another request has changed the file; more than this mean that something is wrong. */
const ATTEMPTS_MAX = 20

/** They share their syncs. Other clients' writes wait behind no more than these. */
const REMOVALS_AT_ONCE = 64

export type RemoverParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
}

/** Removes files from hosted repositories. */
export class Remover {
  readonly #parts: RemoverParts

  constructor(parts: RemoverParts) {
    this.#parts = parts
  }

  /**
   * Removes a file, or a directory with everything below it. Several files are removed in batches, so readers may see some of
   * them disappear first. Only a single file can have a precondition.
   */
  async remove(
    repository: HostedRepository,
    path: string,
    precondition?: Precondition,
  ): Promise<Result<void, Refusal>> {
    const layout = parseLayout(path)
    if (layout.kind === 'metadata' || layout.kind === 'checksum') {
      const made = 'The server makes this file from the artifacts; delete those.'
      return err(refusal('read-only', made))
    }
    const place = { partitionKey: `${repository.name}/${layout.home}`, path }
    const found = await this.#parts.store.file(place)
    if (!found.ok) return found
    const stored = found.value
    if (stored !== undefined)
      return this.#removeFiles(repository, [{ place, stored }], precondition)
    if (!isStoredAsNamed(layout)) {
      const newest = `${path} stands for the newest build. Delete that by its own name, or the directory with all builds.`
      return err(refusal('read-only', newest))
    }
    return this.#removeDirectory(repository, path, precondition)
  }

  async #removeDirectory(
    repository: HostedRepository,
    path: string,
    precondition: Precondition | undefined,
  ): Promise<Result<void, Refusal>> {
    const { store, tree } = this.#parts
    let isFound = false
    // A version's files are kept with the artifact above it.
    const homes = [parentOf(path), path]
    for (let home = homes.pop(); home !== undefined; home = homes.pop()) {
      const partitionKey = `${repository.name}/${home}`
      const scanned = await store.scan(partitionKey, `${path}/`, (entry) => ({
        place: { partitionKey, path: entry.sortKey },
        stored: isFileKey(entry.sortKey) ? store.decode(entry) : undefined,
      }))
      if (!scanned.ok) return scanned
      const removals = scanned.value.entries
      if (removals.length > 0 && precondition !== undefined) return err(notConditional())
      isFound ||= removals.length > 0
      const removed = await this.#removeFiles(repository, removals)
      if (!removed.ok) return removed
      if (home === parentOf(path)) continue
      const below = await tree.directories(repository.name, home)
      if (!below.ok) return below
      homes.push(...below.value.map((name) => `${home}/${name}`))
    }
    const nothing = `'${repository.name}' has nothing at ${path}.`
    return isFound ? ok(undefined) : err(refusal('not-found', nothing))
  }

  async #removeFiles(
    repository: HostedRepository,
    removals: readonly Removal[],
    precondition?: Precondition,
  ): Promise<Result<void, Refusal>> {
    for (let at = 0; at < removals.length; at += REMOVALS_AT_ONCE) {
      const some = removals.slice(at, at + REMOVALS_AT_ONCE)
      const removing = some.map((removal) => this.#removeFile(removal, precondition))
      for (const removed of await Promise.all(removing)) if (!removed.ok) return removed
    }
    const places = removals.map(({ place }) => place)
    return this.#forget(repository, places)
  }

  /**
   * Removes builds of a `-SNAPSHOT` version beyond those that its repository keeps. Failures are tried again after the next
   * build.
   */
  async prune(repository: HostedRepository, home: string, of: SnapshotDirectory): Promise<void> {
    const { name, snapshotBuildsMax } = repository
    if (snapshotBuildsMax === undefined) return
    const { facts, store } = this.#parts
    const known = await facts.of(name, home)
    if (!known.ok) return
    const surplus = new SnapshotBuilds(known.value, of).surplus(snapshotBuildsMax)
    const removals: Removal[] = []
    for (const { path } of surplus) {
      const place = { partitionKey: `${name}/${home}`, path }
      const found = await store.file(place)
      if (found.ok && found.value !== undefined) removals.push({ place, stored: found.value })
    }
    if (removals.length > 0) await this.#removeFiles(repository, removals)
  }

  /** Forgets what clients have said about deleted files: that a version is complete, and that an artifact is a plugin. */
  async #forget(
    repository: HostedRepository,
    removed: readonly RecordKey[],
  ): Promise<Result<void, Refusal>> {
    const { facts, store, tree } = this.#parts
    const layouts = Map.groupBy(
      removed.map(({ path }) => parseLayout(path)),
      ({ home }) => home,
    )
    for (const [home, gone] of layouts) {
      const left = await facts.of(repository.name, home)
      if (!left.ok) return left
      const { files, marks } = left.value
      const partitionKey = `${repository.name}/${home}`
      const touched = new Set(gone.flatMap(versionsOf))
      for (const { version } of marks) {
        if (!touched.has(version) || !isBereft(version, gone, files)) continue
        const unmarked = await store.removeMark(partitionKey, completeKey(home, version))
        if (!unmarked.ok) return unmarked
      }
      if (files.length > 0) continue
      const forgotten = await tree.removePlugin(repository.name, home)
      if (!forgotten.ok) return forgotten
    }
    return ok(undefined)
  }

  /** Removes exactly the record that the precondition was checked on, and releases its bytes. */
  async #removeFile(
    { place, stored }: Removal,
    precondition: Precondition | undefined,
  ): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    let found = stored
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const allowed =
        precondition === undefined ? ok(undefined) : checkPrecondition(precondition, found?.record)
      const isGone = attempt > 0 && found === undefined
      if (!allowed.ok || isGone) return allowed
      const removed = await store.removeFile(place, found?.version)
      if (removed.ok) {
        if (found !== undefined) await store.release(found.record)
        return removed
      }
      if (removed.error.kind !== 'conflict') return err(storeRefusal(removed.error))
      const current = await store.file(place)
      if (!current.ok) return current
      found = current.value
    }
    return err(refusal('unavailable', 'Many requests are changing this file. Try again.'))
  }
}

/** An entry to remove with its record as it was read; a client's mark has none. */
type Removal = { readonly place: RecordKey; readonly stored: StoredFile | undefined }

/** The versions, and builds of a SNAPSHOT, that a client may have named for this file. */
function versionsOf(layout: LayoutPath): readonly string[] {
  return layout.kind === 'artifact' ? [layout.baseVersion, layout.fileVersion] : []
}

/** Whether a version, or a build of a SNAPSHOT, has lost all its files or its main file. */
function isBereft(
  version: string,
  gone: readonly LayoutPath[],
  files: readonly FileFact[],
): boolean {
  const left = files.filter((file) => file.baseVersion === version || file.fileVersion === version)
  if (left.length === 0) return true
  const hadMain = gone.some(
    (file) =>
      file.kind === 'artifact' && file.fileVersion === version && isMainFile(file.coordinates),
  )
  return hadMain && !left.some(isMainFile)
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')))
}
