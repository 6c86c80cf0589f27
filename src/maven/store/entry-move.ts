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

/** An entry as it was read, and its new sort key, which must be free. Undefined removes it. */
export type Move = { readonly entry: Entry; readonly to: string | undefined }

/** Files and their size. */
export type Amount = { readonly files: number; readonly bytes: number }

export const NOTHING: Amount = { files: 0, bytes: 0 }

/**
 * A small file takes four operations: its record and its body are each deleted and put. Four more
 * are left for what goes with the write, such as its event.
 */
export const MOVES_PER_WRITE = OPERATIONS_MAX / 4 - 1

/**
 * One write that makes all moves, if no entry has changed. A blob reference moves with its record,
 * so a crash can neither lose nor duplicate it.
 */
export async function moveOperations(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  moves: readonly Move[],
): Promise<Result<readonly MapOperation[], Refusal>> {
  const prepared = await Promise.all(moves.map((move) => operationsFor(store, partitionKey, move)))
  const operations: MapOperation[] = []
  for (const some of prepared) {
    if (!some.ok) return err(storeRefusal(some.error))
    operations.push(...some.value)
  }
  return ok(operations)
}

/** Releases the blobs of the records that the moves have removed. Call it after their write. */
export async function releaseRemoved(store: ArtifactStore, moves: readonly Move[]): Promise<void> {
  const removed = moves.flatMap(({ entry, to }) => (to === undefined && recordIn(entry)) || [])
  await Promise.all(removed.map((record) => store.release(record)))
}

async function operationsFor(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  { entry, to }: Move,
): Promise<Result<readonly MapOperation[], WriteError>> {
  const { sortKey, value, version } = entry
  const operations: MapOperation[] = [{ kind: 'delete', sortKey, condition: version }]
  if (to !== undefined) operations.push({ kind: 'put', sortKey: to, value, condition: 'absent' })
  if (!recordIn(entry)?.inline) return ok(operations)
  operations.push({ kind: 'delete', sortKey: bodyKey(sortKey) })
  if (to === undefined) return ok(operations)
  const body = await store.artifacts.get(partitionKey, bodyKey(sortKey))
  if (!body.ok) return body
  // Without a body the record has changed too, and its condition fails.
  if (body.value) operations.push({ kind: 'put', sortKey: bodyKey(to), value: body.value.value })
  return ok(operations)
}

/** Undefined for a mark. */
export function recordIn({ sortKey, value }: Entry): FileRecord | undefined {
  return isMarkKey(sortKey) ? undefined : decodeRecord(value)
}

export function amountIn(entries: readonly Entry[]): Amount {
  const sizes = entries.flatMap((entry) => recordIn(entry)?.sizeBytes ?? [])
  return { files: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) }
}

export function addAmounts(a: Amount, b: Amount): Amount {
  return { files: a.files + b.files, bytes: a.bytes + b.bytes }
}

/**
 * Splits a version into batches of `size`. The first has what builds find the version by: its
 * mark, POM and main file. It is removed first and added last, so that no build sees a part.
 */
export function essentialsFirst<T>(
  values: readonly T[],
  keyOf: (value: T) => string,
  size: number,
): (readonly T[])[] {
  const sorted = values
    .map((value) => ({ value, rank: rankOf(keyOf(value)) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ value }) => value)
  const count = Math.ceil(sorted.length / size)
  return Array.from({ length: count }, (_, at) => sorted.slice(at * size, (at + 1) * size))
}

function rankOf(sortKey: string): number {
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

/** The keys that exist, with their values. */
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
