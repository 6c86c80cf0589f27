/**
 * A purge is a write that removes tombstones from the engine. Its record lists them, so it reaches
 * every replica like any other write, and a replica that misses it removes them when it catches up.
 *
 * Conditions treat a tombstone as absent and no version is issued twice, so a purge never changes
 * the outcome of a write. Only repair needs tombstones, to distinguish deleted keys from lost keys.
 */
import type { PartitionId } from '../../../base/ids.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry, isDamagedValue, isTombstone } from '../entry.ts'
import { entryName, keyInPartition, keySuffix, parseEntryKey } from '../key.ts'
import type { PurgedTombstone } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/** Returns the tombstones among `keys` that no in-flight write changes. */
export function purgeable(
  keys: readonly Uint8Array[],
  view: View,
  isPending: (name: string) => boolean,
): PurgedTombstone[] {
  return keys.flatMap((key) => {
    const bytes = readOrEmpty(view, key)
    if (bytes === undefined || !isTombstone(bytes)) return []
    const { space, partitionKey, sortKey } = parseEntryKey(key)
    if (isPending(entryName(space, partitionKey, sortKey))) return []
    return [{ suffix: keySuffix(key), version: decodeEntry(bytes).version }]
  })
}

/**
 * Returns the deletions for a purge. An entry that is newer than the purged tombstone is kept,
 * because the primary has lost that write.
 */
export function purgeOperations(
  partition: PartitionId,
  purged: readonly PurgedTombstone[],
  view: View,
): EngineOperation[] {
  return purged.flatMap(({ suffix, version }) => {
    const key = keyInPartition(partition, suffix)
    const stored = readOrEmpty(view, key)
    const isIntact = stored !== undefined && !isDamagedValue(stored)
    const isNewer = isIntact && compareWriteVersions(decodeEntry(stored).version, version) > 0
    return isNewer ? [] : [{ kind: 'delete', key }]
  })
}
