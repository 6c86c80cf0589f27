import { err, ok } from '../../../base/result.ts'
import { parseLayout } from '../../model/layout.ts'
import { refusal } from '../../model/refusal.ts'
import { type ArtifactSelector, parentOf, versionName } from '../../model/selector.ts'
import { addAmounts, amountIn, NOTHING, readEntries } from '../../store/entry-move.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { Entry } from '../../store/store.ts'
import { directoriesIn, type Stream, type VersionFiles, versionsIn } from '../../store/walk.ts'
import type { DeleteParts, DeleteTarget } from './delete-target.ts'
import { selectedIn } from './delete-target.ts'

/** More names would not be read. The totals count everything. */
const LISTED_MAX = 1_000

/** Files of one version, or of one path outside Maven's layout. */
type Selected = { readonly name: string; readonly files: readonly Entry[] }

/** Counts the files that `Remover` would take, and changes nothing. */
export async function previewDelete(parts: DeleteParts, { repository, selectors }: DeleteTarget) {
  const listed: string[] = []
  let total = 0
  let amount = NOTHING
  for (const selector of selectors) {
    const before = total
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
    if (total === before) {
      return err(refusal('not-found', `'${repository.name}' has nothing at ${selector.path}.`))
    }
  }
  return ok({ ...amount, preview: { total, listed } })
}

function selectArtifact(
  parts: DeleteParts,
  repository: string,
  { artifactDirectory, version }: ArtifactSelector,
): Stream<Selected> {
  return withNames(artifactDirectory, selectedIn(parts, { repository, artifactDirectory }, version))
}

async function* selectPath(
  { store, tree }: DeleteParts,
  repository: string,
  path: string,
): Stream<Selected> {
  const partitionKey = partitionKeyOf(repository, parseLayout(path).artifactDirectory)
  const file = await readEntries(store, partitionKey, [path])
  if (!file.ok) return yield file
  if (file.value.length > 0) return yield ok({ name: path, files: file.value })
  // A version's files are stored with the artifact above it.
  const version = path.slice(path.lastIndexOf('/') + 1)
  yield* withNames(parentOf(path), versionsIn(store, repository, parentOf(path), version))
  for await (const directory of directoriesIn(tree, repository, path)) {
    if (!directory.ok) return yield directory
    yield* withNames(directory.value, versionsIn(store, repository, directory.value))
  }
}

async function* withNames(directory: string, versions: Stream<VersionFiles>): Stream<Selected> {
  for await (const found of versions) yield found.ok ? ok(withName(directory, found.value)) : found
}

function withName(directory: string, { version, files }: VersionFiles): Selected {
  return { name: version === undefined ? `${directory}/` : versionName(directory, version), files }
}
