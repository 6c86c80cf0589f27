/** The repository's part of `aether salvage`: finds the files that are lost. */
import { hex } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { Digest } from '../../base/ids.ts'
import { FILE_SPACE } from '../../base/stored-names.ts'
import { type PartitionKey, parsePartitionKey } from './partition-key.ts'
import { bodyKey, decodeRecord, isFileKey, isMarkKey } from './record.ts'

type EntryName = { readonly space: string; readonly partitionKey: string; readonly sortKey: string }

/** The entries and blobs that the salvage has copied. */
type SalvagedData = {
  entries(space: string): AsyncIterable<Omit<EntryName, 'space'> & { readonly value: Uint8Array }>
  get(name: EntryName): Uint8Array | undefined
  remove(name: EntryName): Promise<void>
  hasBlob(digest: Digest): boolean
}

export type CheckedFiles = {
  /** Number of intact files outside the trash. */
  readonly intact: number
  /** Time at which the newest intact file was stored, or 0 if no file is intact. */
  readonly newestMs: number
  /** Records without their bytes, and bytes without their record. */
  readonly lost: readonly EntryName[]
}

const BODY_PREFIX = bodyKey('')

/**
 * Checks the records of stored and trashed files against their bytes. The record of a lost small
 * file is removed, so that the file can be deployed again. The record of a lost large file is kept,
 * because deploying the same bytes repairs every file that shares them.
 */
export async function checkSalvagedFiles(salvaged: SalvagedData): Promise<CheckedFiles> {
  const lost: EntryName[] = []
  let intact = 0
  let newestMs = 0
  for await (const { partitionKey, sortKey, value } of salvaged.entries(FILE_SPACE)) {
    const nameOf = (key: string) => ({ space: FILE_SPACE, partitionKey, sortKey: key })
    if (sortKey.startsWith(BODY_PREFIX)) {
      const recordName = nameOf(sortKey.slice(BODY_PREFIX.length))
      if (salvaged.get(recordName) === undefined) lost.push(recordName)
    }
    const isTrashed = sortKey.startsWith('trash:') && !isMarkKey(sortKey)
    if (!isFileKey(sortKey) && !isTrashed) continue
    const { inline, sums, timeMs } = decodeRecord(value)
    const isIntact = inline
      ? hasDigest(salvaged.get(nameOf(bodyKey(sortKey))), sums.sha256)
      : salvaged.hasBlob(sums.sha256)
    if (isIntact) {
      if (!isTrashed) intact++
      newestMs = Math.max(newestMs, timeMs)
      continue
    }
    lost.push(nameOf(sortKey))
    if (inline) await salvaged.remove(nameOf(sortKey))
  }
  return { intact, newestMs, lost }
}

function hasDigest(body: Uint8Array | undefined, digest: Digest): boolean {
  return body !== undefined && hex(sha256(body)) === digest
}

/** Returns `<repository>/<path>` for a file's record or body, and undefined for other entries. */
export function fileOfEntry({ space, partitionKey, sortKey }: EntryName): string | undefined {
  const path = sortKey.startsWith(BODY_PREFIX) ? sortKey.slice(BODY_PREFIX.length) : sortKey
  if (space !== FILE_SPACE || !isFileKey(path)) return undefined
  return `${parsePartitionKey(partitionKey as PartitionKey).repository}/${path}`
}
