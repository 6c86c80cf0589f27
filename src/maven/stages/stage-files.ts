/** Reads and deletes the files of a stage. */
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { SourceModule } from '../lifecycle/publication/module-plan.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { HostedRepository } from '../repositories/repository.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { earlySumsKey, isFileKey, isMarkKey, isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import {
  forEachConcurrently,
  type Stream,
  streamPages,
  streamVersions,
  walkDirectories,
} from '../store/walk.ts'
import { serverActor } from '../write/entry-points.ts'
import { newRemovalCause, type Removal } from '../write/removal.ts'

export type StageFileParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly removal: Removal
}

/**
 * Maximum number of files in a stage. All their records are held in memory, about 100 MB. The
 * largest known builds have 30,000 files.
 */
const FILES_MAX = 100_000

export async function* streamModules(
  { store, tree }: StageFileParts,
  name: string,
): Stream<SourceModule> {
  for await (const directory of walkDirectories(tree, name, '')) {
    if (!directory.ok) return yield directory
    for await (const found of streamVersions(store, name, directory.value)) {
      yield found.ok ? ok({ artifactDirectory: directory.value, ...found.value }) : found
    }
  }
}

export async function readModules(
  parts: StageFileParts,
  name: string,
): Promise<Result<readonly SourceModule[], Refusal>> {
  const modules: SourceModule[] = []
  let fileCount = 0
  for await (const module of streamModules(parts, name)) {
    if (!module.ok) return module
    modules.push(module.value)
    fileCount += module.value.files.length
    if (fileCount > FILES_MAX) {
      const detail = `'${name}' has more than ${FILES_MAX} files. Release them in several stages.`
      return err(refusal('too-large', detail))
    }
  }
  return ok(modules)
}

/**
 * Returns a fingerprint of the stage that changes when a file is added, replaced or quarantined.
 */
export function fingerprintOf(store: ArtifactStore, modules: readonly SourceModule[]): string {
  const lines = modules.flatMap(({ files }) =>
    files.map((entry) => {
      const { record } = store.decode(entry)
      return `${entry.sortKey} ${record.sums.sha256} ${isQuarantined(record)}`
    }),
  )
  return lines.join('\n')
}

/**
 * Permanently deletes all files of a stage. Directories are kept, so that a later run still finds
 * the file of an upload that was in progress.
 */
export function deleteFiles(
  { store, tree, removal }: StageFileParts,
  repository: HostedRepository,
): Promise<Result<void, Refusal>> {
  const cause = newRemovalCause(store, serverActor('stage'))
  return forEachConcurrently(
    walkDirectories(tree, repository.name, ''),
    async (artifactDirectory) => {
      const partitionKey = partitionKeyOf(repository.name, artifactDirectory)
      const prefix = artifactDirectory === '' ? '' : `${artifactDirectory}/`
      for await (const page of streamPages(store.artifacts, partitionKey, prefix)) {
        if (!page.ok) return page
        const entries = page.value.filter(({ sortKey }) => isFileKey(sortKey) || isMarkKey(sortKey))
        const request = { cause, repository, artifactDirectory, path: artifactDirectory, entries }
        const removed = await removal.remove({ ...request, version: undefined })
        if (!removed.ok) return removed
      }
      return deleteAll(store, 'artifacts', partitionKey, earlySumsKey(''))
    },
  )
}

/**
 * Deletes the stage's directories, deepest first, so that the rest can be found after an
 * interruption.
 */
export async function deleteDirectories(
  { store, tree }: StageFileParts,
  name: string,
): Promise<Result<void, Refusal>> {
  const directories: string[] = []
  for await (const directory of walkDirectories(tree, name, '')) {
    if (!directory.ok) return directory
    directories.push(directory.value)
  }
  for (const directory of directories.reverse()) {
    const deleted = await deleteAll(store, 'tree', partitionKeyOf(name, directory), '')
    if (!deleted.ok) return deleted
  }
  return ok(undefined)
}

async function deleteAll(
  store: ArtifactStore,
  space: 'artifacts' | 'tree',
  partitionKey: string,
  prefix: string,
): Promise<Result<void, Refusal>> {
  for await (const page of streamPages(store[space], partitionKey, prefix)) {
    if (!page.ok) return page
    const deletes = page.value.map(({ sortKey }): MapOperation => ({ kind: 'delete', sortKey }))
    while (deletes.length > 0) {
      const batch = deletes.splice(0, OPERATIONS_MAX)
      const written = await store.write(store[space], partitionKey, batch)
      if (!written.ok) return err(storeRefusal(written.error))
    }
  }
  return ok(undefined)
}
