/**
 * A purge is a write that removes tombstones from the engine. Its record names them, so it reaches
 * every replica like any other write, and one that misses it drops them when it catches up.
 *
 * Conditions treat a tombstone as absent and no version is issued twice, so a purge changes the
 * outcome of no write. Only repair needs tombstones: they tell a deleted key from a lost one.
 */
import type { PartitionId } from '../../../base/ids.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry, isTombstone } from '../entry.ts'
import { entryName, keyInPartition, keySuffix, parseEntryKey } from '../key.ts'
import type { Purged } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/** The engine keys that have a tombstone which no write in flight changes. */
export function purgeable(
  keys: readonly Uint8Array[],
  view: View,
  isPending: (name: string) => boolean,
): Purged[] {
  return keys.flatMap((key) => {
    const bytes = readOrEmpty(view, key)
    if (bytes === undefined || !isTombstone(bytes)) return []
    const { space, partitionKey, sortKey } = parseEntryKey(key)
    if (isPending(entryName(space, partitionKey, sortKey))) return []
    return [{ suffix: keySuffix(key), version: decodeEntry(bytes).version }]
  })
}

/** A replica keeps an entry that is newer than the purged one: the primary has lost that write. */
export function purgeOperations(
  partition: PartitionId,
  purged: readonly Purged[],
  view: View,
): EngineOperation[] {
  return purged.flatMap(({ suffix, version }) => {
    const key = keyInPartition(partition, suffix)
    const own = readOrEmpty(view, key)
    const isNewer = own?.length && compareWriteVersions(decodeEntry(own).version, version) > 0
    return isNewer ? [] : [{ kind: 'delete', key }]
  })
}
