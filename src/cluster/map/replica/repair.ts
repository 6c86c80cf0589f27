/**
 * Decides what a replica may copy from a peer to fix damaged, outdated or missing data.
 *
 * The peer reads its values at one version. If the local log has that version and no later write
 * touches a key, both replicas must have the same value for the key, so any difference is damage.
 * An engine can lose writes but never invents them. The newer value is therefore correct, and a key
 * that is missing on the peer never removes an intact local entry.
 */
import { hex } from '../../../base/bytes.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry, isDamagedValue } from '../entry.ts'
import { RECORD } from '../key.ts'
import type { Log } from './log.ts'
import { decodeRecord, keysWrittenBy } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/** Entries or records of a complete replica at the version `at`. An empty value means damage. */
export type RepairData = {
  readonly at: Version
  readonly values: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
}

export type RepairRequest = RepairData & {
  /** Whether no other replica has these keys, so that damaged local values may be deleted. */
  readonly isAbsentEverywhere: boolean
}

/** The state of the replica that is being repaired. */
export type RepairTarget = {
  readonly partition: PartitionId
  readonly log: Log
  readonly retained: number
  readonly view: View
  /** The operations of the writes that are not durable yet. */
  readonly pending: readonly EngineOperation[]
}

/**
 * Returns the operations that repair the target. Returns undefined if its log does not have `at`,
 * or if the record of a later write is gone or damaged.
 */
export function planRepair(
  { at, values, isAbsentEverywhere }: RepairRequest,
  { partition, log, retained, view, pending }: RepairTarget,
): EngineOperation[] | undefined {
  if (!log.reachesBackTo(at)) return undefined
  const writtenKeys = keysWrittenBy(view, partition, log.after(at), retained)
  if (writtenKeys === undefined) return undefined
  const changedKeys = new Set([...writtenKeys, ...pending.map(({ key }) => key)].map(hex))
  return values.flatMap(({ key, value }): EngineOperation[] => {
    if (changedKeys.has(hex(key)) || isDamagedValue(value)) return []
    const localValue = readOrEmpty(view, key)
    if (value === undefined) {
      return isAbsentEverywhere && isDamagedValue(localValue) ? [{ kind: 'delete', key }] : []
    }
    const isRecord = key[0] === RECORD
    const decode = isRecord ? decodeRecord : decodeEntry
    const decodeVersion = (bytes: Uint8Array) => decode(bytes).version
    if (isRecord && !log.has(decodeVersion(value))) return []
    if (localValue === undefined || isDamagedValue(localValue)) return [{ kind: 'put', key, value }]
    const isNewer = compareWriteVersions(decodeVersion(value), decodeVersion(localValue)) > 0
    return isNewer ? [{ kind: 'put', key, value }] : []
  })
}
