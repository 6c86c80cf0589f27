import { err, ok } from '../../../base/result.ts'
import { parseLayout } from '../../model/layout.ts'
import { refusal } from '../../model/refusal.ts'
import { type ArtifactSelector, parentOf, versionName } from '../../model/selector.ts'
import { addAmounts, amountIn, NOTHING, readEntries } from '../../store/entry-move.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { Entry } from '../../store/store.ts'
import {
  type Stream,
  streamVersions,
  type VersionFiles,
  walkDirectories,
} from '../../store/walk.ts'
import type { DeleteParts, DeleteTarget } from './delete-target.ts'
import { streamSelectedFiles } from './delete-target.ts'

/**
 * Maximum number of names in a preview, since nobody reads a longer list. The totals include all
 * files.
 */
const LISTED_MAX = 1_000

/** The files of one version, or of one path outside the Maven layout. */
type SelectedFiles = { readonly name: string; readonly files: readonly Entry[] }

/** Counts the files that `Remover` would delete, without changing anything. */
export async function previewDelete(parts: DeleteParts, { repository, selectors }: DeleteTarget) {
  const listed: string[] = []
  let total = 0
  let amount = NOTHING
  for (const selector of selectors) {
    const totalBefore = total
    const selection =
      selector.kind === 'artifact'
        ? selectArtifact(parts, repository.name, selector)
        : selectPath(parts, repository.name, selector.path)
    for await (const selected of selection) {
      if (!selected.ok) return selected
      total += 1
      amount = addAmounts(amount, amountIn(selected.value.files))
      if (listed.length < LISTED_MAX) listed.push(selected.value.name)
    }
    if (total === totalBefore) {
      return err(refusal('not-found', `'${repository.name}' has nothing at ${selector.path}.`))
    }
  }
  return ok({ ...amount, preview: { total, listed } })
}

function selectArtifact(
  parts: DeleteParts,
  repository: string,
  { artifactDirectory, version }: ArtifactSelector,
): Stream<SelectedFiles> {
  return withNames(
    artifactDirectory,
    streamSelectedFiles(parts, { repository, artifactDirectory }, version),
  )
}

async function* selectPath(
  { store, tree }: DeleteParts,
  repository: string,
  path: string,
): Stream<SelectedFiles> {
  const partitionKey = partitionKeyOf(repository, parseLayout(path).artifactDirectory)
  const file = await readEntries(store, partitionKey, [path])
  if (!file.ok) return yield file
  if (file.value.length > 0) return yield ok({ name: path, files: file.value })
  // The path may be a version directory, whose files are stored under the parent artifact's key.
  const version = path.slice(path.lastIndexOf('/') + 1)
  yield* withNames(parentOf(path), streamVersions(store, repository, parentOf(path), version))
  for await (const directory of walkDirectories(tree, repository, path)) {
    if (!directory.ok) return yield directory
    yield* withNames(directory.value, streamVersions(store, repository, directory.value))
  }
}

async function* withNames(
  directory: string,
  versions: Stream<VersionFiles>,
): Stream<SelectedFiles> {
  for await (const found of versions) {
    yield found.ok ? ok(withName(directory, found.value)) : found
  }
}

function withName(directory: string, { version, files }: VersionFiles): SelectedFiles {
  const name = version === undefined ? `${directory}/` : versionName(directory, version)
  return { name, files }
}
