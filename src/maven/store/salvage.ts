/** The repository's part of `aether salvage`: which files are lost. */
import { hex } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { Digest } from '../../base/ids.ts'
import { type PartitionKey, parsePartitionKey } from './partition-key.ts'
import { bodyKey, decodeRecord, isFileKey, isMarkKey } from './record.ts'

type EntryName = { readonly space: string; readonly partitionKey: string; readonly sortKey: string }

/** The entries and blobs that were copied. */
type Copied = {
  entries(space: string): AsyncIterable<Omit<EntryName, 'space'> & { readonly value: Uint8Array }>
  get(name: EntryName): Uint8Array | undefined
  remove(name: EntryName): Promise<void>
  hasBlob(digest: Digest): boolean
}

export type CheckedFiles = {
  readonly intact: number
  /** When the newest intact file was stored; 0 without one. */
  readonly newestMs: number
  /** Records without their bytes, and bytes without their record. */
  readonly lost: readonly EntryName[]
}

const SPACE = 'artifacts'
const BODY = bodyKey('')

/**
 * Removes the record of a small file whose bytes are lost, so that it can be deployed again. That
 * of a large one stays: deploying the same bytes repairs it, and every file that shares them.
 */
export async function checkSalvagedFiles(copied: Copied): Promise<CheckedFiles> {
  const lost: EntryName[] = []
  let intact = 0
  let newestMs = 0
  for await (const { partitionKey, sortKey, value } of copied.entries(SPACE)) {
    const nameOf = (key: string) => ({ space: SPACE, partitionKey, sortKey: key })
    if (sortKey.startsWith(BODY)) {
      const name = nameOf(sortKey.slice(BODY.length))
      if (copied.get(name) === undefined) lost.push(name)
    }
    const isTrashed = sortKey.startsWith('trash:') && !isMarkKey(sortKey)
    if (!isFileKey(sortKey) && !isTrashed) continue
    const { inline, sums, timeMs } = decodeRecord(value)
    const body = inline ? copied.get(nameOf(bodyKey(sortKey))) : undefined
    if (inline ? body && hex(sha256(body)) === sums.sha256 : copied.hasBlob(sums.sha256)) {
      if (!isTrashed) intact++
      newestMs = Math.max(newestMs, timeMs)
      continue
    }
    lost.push(nameOf(sortKey))
    if (inline) await copied.remove(nameOf(sortKey))
  }
  return { intact, newestMs, lost }
}

/** `<repository>/<path>` of the file that an entry belongs to; undefined for other entries. */
export function fileOfEntry({ space, partitionKey, sortKey }: EntryName): string | undefined {
  const path = sortKey.startsWith(BODY) ? sortKey.slice(BODY.length) : sortKey
  if (space !== SPACE || !isFileKey(path)) return undefined
  return `${parsePartitionKey(partitionKey as PartitionKey).repository}/${path}`
}
