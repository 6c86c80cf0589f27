/** Reads the records that a listing needs, without the history of SNAPSHOT builds. */
import { err, ok, type Result } from '../../base/result.ts'
import { LAST_CHARACTER } from '../../base/text.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import type { FileBelow } from '../repositories/directories.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import { decodeRecord, isFileKey, isMarkKey, isQuarantined } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'

export type ListedFiles = {
  readonly files: readonly FileBelow[]
  /** The SNAPSHOT versions of which only the first files were read. */
  readonly abridged: readonly string[]
}

/** Page size of the scan. It limits how many records of a SNAPSHOT version are read needlessly. */
const PAGE_ENTRIES = 128

/**
 * Returns the files below `directory` whose relative paths begin with `start`, and that are stored
 * under the artifact's partition key, except quarantined files. One file that passes `isShown` is
 * enough to list a SNAPSHOT version, so the scan then skips the rest of that version.
 */
export async function readListedFiles(
  store: ArtifactStore,
  { repository, artifactDirectory }: ArtifactKey,
  directory: string,
  start: string,
  isShown: (file: FileBelow) => boolean,
): Promise<Result<ListedFiles, Refusal>> {
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const prefix = directory === '' ? '' : `${directory}/`
  const files: FileBelow[] = []
  const abridged: string[] = []
  let after: string | undefined
  do {
    const options = { limit: PAGE_ENTRIES, ...(after !== undefined && { after }) }
    const page = await store.artifacts.scan(partitionKey, prefix + start, options)
    if (!page.ok) return err(storeRefusal(page.error))
    const pageFiles = page.value.entries
      .filter(({ sortKey }) => isFileKey(sortKey))
      .map(({ sortKey, value }) => ({
        path: sortKey.slice(prefix.length),
        record: decodeRecord(value),
      }))
      .filter(({ record }) => !isQuarantined(record))
    files.push(...pageFiles)
    after = page.value.next
    if (after === undefined) break
    const [name = '', fileName] = after.slice(prefix.length).split('/')
    const isInSnapshot = fileName !== undefined && isSnapshot(name)
    const showsVersion = (file: FileBelow) => file.path.startsWith(`${name}/`) && isShown(file)
    if (isInSnapshot && pageFiles.some(showsVersion)) {
      abridged.push(name)
      after = `${prefix}${name}/${LAST_CHARACTER}`
    } else if (isMarkKey(after)) {
      // A SNAPSHOT version has a completion mark for each build. Listings need none of them, so
      // skip the rest.
      const markPrefix = after.slice(0, after.lastIndexOf(':') + 1)
      after = markPrefix + LAST_CHARACTER
    }
  } while (after !== undefined)
  return ok({ files, abridged })
}
