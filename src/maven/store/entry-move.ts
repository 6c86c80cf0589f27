/** Renames and removes records and marks within one partition key, several in one write. */
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import { showBytes } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { showCount } from '../../base/text.ts'
import { isMainFile } from '../model/file-fact.ts'
import { parseLayout } from '../model/layout.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { PartitionKey } from './partition-key.ts'
import { bodyKey, decodeRecord, type FileRecord, isFileKey, isMarkKey } from './record.ts'
import type { ArtifactStore, Entry, WriteError } from './store.ts'

/**
 * An entry as it was read, and its new sort key, which must be unused. If `to` is undefined, the
 * entry is deleted.
 */
export type Move = { readonly entry: Entry; readonly to: string | undefined }

/** A number of files and their total size. */
export type Amount = { readonly files: number; readonly bytes: number }

export const NOTHING: Amount = { files: 0, bytes: 0 }

/** Operations that move a small file: a delete and a put each for its record and its body. */
const OPERATIONS_PER_MOVE_MAX = 4

/**
 * Maximum moves in one write. The operations of one move are left free for additions to the write,
 * such as its audit event.
 */
export const MOVES_PER_WRITE = OPERATIONS_MAX / OPERATIONS_PER_MOVE_MAX - 1

/**
 * Returns the operations of one write that performs all moves, provided that no entry has changed.
 * A blob reference moves with its record, so a crash can neither lose nor duplicate it.
 */
export async function moveOperations(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  moves: readonly Move[],
): Promise<Result<readonly MapOperation[], Refusal>> {
  const prepared = await Promise.all(moves.map((move) => prepareMove(store, partitionKey, move)))
  const operations: MapOperation[] = []
  for (const result of prepared) {
    if (!result.ok) return err(storeRefusal(result.error))
    operations.push(...result.value)
  }
  return ok(operations)
}

/** Releases the blobs of the records that the moves deleted. Call it after the write. */
export async function releaseRemoved(store: ArtifactStore, moves: readonly Move[]): Promise<void> {
  const deletes = moves.filter(({ to }) => to === undefined)
  const removed = deletes.flatMap(({ entry }) => decodeEntryRecord(entry) ?? [])
  await Promise.all(removed.map((record) => store.release(record)))
}

async function prepareMove(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  { entry, to }: Move,
): Promise<Result<readonly MapOperation[], WriteError>> {
  const { sortKey, value, version } = entry
  const operations: MapOperation[] = [{ kind: 'delete', sortKey, condition: version }]
  if (to !== undefined) operations.push({ kind: 'put', sortKey: to, value, condition: 'absent' })
  if (!decodeEntryRecord(entry)?.inline) return ok(operations)
  operations.push({ kind: 'delete', sortKey: bodyKey(sortKey) })
  if (to === undefined) return ok(operations)
  const body = await store.artifacts.get(partitionKey, bodyKey(sortKey))
  if (!body.ok) return body
  // If the body is missing, the record has changed too, so its condition fails the write.
  if (body.value) operations.push({ kind: 'put', sortKey: bodyKey(to), value: body.value.value })
  return ok(operations)
}

/** Decodes the entry's file record. Returns undefined for a version mark. */
export function decodeEntryRecord({ sortKey, value }: Entry): FileRecord | undefined {
  return isMarkKey(sortKey) ? undefined : decodeRecord(value)
}

export function amountIn(entries: readonly Entry[]): Amount {
  const sizes = entries.flatMap((entry) => decodeEntryRecord(entry)?.sizeBytes ?? [])
  return { files: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) }
}

export function addAmounts(a: Amount, b: Amount): Amount {
  return { files: a.files + b.files, bytes: a.bytes + b.bytes }
}

/**
 * Splits the entries of a version into batches of `size`. The entries by which builds find the
 * version come first: its mark, POM and main file. Callers remove the batches in this order and add
 * them in reverse, so that builds do not find a version whose other files are missing.
 */
export function essentialsFirst<T>(
  values: readonly T[],
  keyOf: (value: T) => string,
  size: number,
): (readonly T[])[] {
  const sorted = values
    .map((value) => ({ value, precedence: precedenceOf(keyOf(value)) }))
    .sort((a, b) => a.precedence - b.precedence)
    .map(({ value }) => value)
  const count = Math.ceil(sorted.length / size)
  return Array.from({ length: count }, (_, at) => sorted.slice(at * size, (at + 1) * size))
}

/** Returns 0 for a mark, 1 for a POM or `.module` file, 2 for the main file, and 3 otherwise. */
function precedenceOf(sortKey: string): number {
  if (!isFileKey(sortKey)) return 0
  const layout = parseLayout(sortKey)
  if (layout.kind !== 'artifact') return 3
  const { classifier, extension } = layout.coordinates
  if (classifier === undefined && /^(?:pom|module)$/.test(extension)) return 1
  return isMainFile(layout.coordinates) ? 2 : 3
}

export function describeAmount({ files, bytes }: Amount): string {
  return `${showCount(files, 'file')}, ${showBytes(bytes)}`
}

/** Reads the entries with the given sort keys, and skips keys that do not exist. */
export async function readEntries(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  sortKeys: readonly string[],
): Promise<Result<readonly Entry[], Refusal>> {
  const entries: Entry[] = []
  for (const sortKey of sortKeys) {
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value !== undefined) entries.push({ ...found.value, sortKey })
  }
  return ok(entries)
}
