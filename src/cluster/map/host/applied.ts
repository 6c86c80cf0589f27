import type { PartitionId } from '../../../base/ids.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { tryParseEntryKey } from '../key.ts'

/** An entry after another node's write; without a value it was deleted. */
export type AppliedEntry = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array | undefined
}

/**
 * Called with entries of any space that are durable and visible from now on, perhaps not committed
 * yet.
 */
export type AppliedListener = (partition: PartitionId, entries: readonly AppliedEntry[]) => void

/** The entries among the operations of a commit. */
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
