import type { PartitionId } from '../../../base/ids.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { tryParseEntryKey } from '../key.ts'

/** An entry as an engine commit has left it. `value` is undefined if the entry was deleted. */
export type AppliedEntry = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array | undefined
}

/**
 * Listener for entries of any space that have become durable and visible. They may not be committed
 * yet.
 */
export type AppliedListener = (partition: PartitionId, entries: readonly AppliedEntry[]) => void

/** Extracts the map entries from the operations of an engine commit. */
export function appliedEntries(operations: readonly EngineOperation[]): readonly AppliedEntry[] {
  const entries: AppliedEntry[] = []
  for (const operation of operations) {
    const parts = tryParseEntryKey(operation.key)
    if (parts === undefined) continue
    const value = operation.kind === 'put' ? decodeEntry(operation.value).value : undefined
    entries.push({ ...parts, value })
  }
  return entries
}
