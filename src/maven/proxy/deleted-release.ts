/** Explains the 404 of a release that is in the trash. */
import { scanPages } from '../../base/scan.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type ArtifactPath, isRelease, type OtherPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { hostedOf, type Repository } from '../repositories/repository.ts'
import { type RecordKey, recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { hasLocalRemovalNote, wasRemovedDeliberately } from '../write/removal-note.ts'

/**
 * Limit on scanned trash entries. A 404 must stay cheap after a cleanup of thousands of versions.
 */
const TRASH_ENTRIES_MAX = 10_000

/**
 * Returns a 404 with restore advice if the file is in the trash. `repository` must have only the
 * members that the client may read. Most missing files were never stored here, so the trash is
 * searched only if the artifact is claimed or the local replica has a note of the file's removal.
 */
export async function explainDeletion(
  store: ArtifactStore,
  repository: Repository,
  { layout, isClaimed }: { readonly layout: ArtifactPath | OtherPath; readonly isClaimed: boolean },
): Promise<Refusal | undefined> {
  if (!isRelease(layout)) return undefined
  for (const member of hostedOf(repository)) {
    const place = recordKeyOf(member.name, layout)
    if (member.versions === 'snapshot') continue
    if (!isClaimed && !(await hasLocalRemovalNote(store, place))) continue
    if (!(await isInTrash(store, place))) continue
    const name = versionName(layout.artifactDirectory, layout.baseVersion)
    const restore = `aether trash restore ${shellWord(name)} --repository ${shellWord(member.name)}`
    return {
      kind: 'not-found',
      detail: `${layout.path} was deleted from '${member.name}', and is in the trash. To undo that: ${restore}`,
      summary: 'deleted, and in the trash',
    }
  }
  return undefined
}

/**
 * Reports whether the file is in the trash. Returns false after `TRASH_ENTRIES_MAX` entries or a
 * read error, since the response is a 404 anyway.
 */
async function isInTrash(store: ArtifactStore, place: RecordKey): Promise<boolean> {
  const removal = await wasRemovedDeliberately(store, place)
  if (!removal.ok || removal.value === undefined) return false
  let entries = 0
  for await (const page of scanPages(store.artifacts, place.partitionKey, 'trash:', {})) {
    if (!page.ok) return false
    if (page.value.some(({ sortKey }) => sortKey.endsWith(`:${place.path}`))) return true
    entries += page.value.length
    if (entries >= TRASH_ENTRIES_MAX) break
  }
  return false
}
