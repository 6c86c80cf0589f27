/**
 * Decides what a replica may take from another to mend damaged, outdated or missing data.
 *
 * The other replica reads its values at one version. If that version is in the log here and no
 * later write names a key, both must have the same value for it, and any difference is damage. The
 * engine only loses writes, it invents none: so the newer value is right, and a missing key never
 * removes an intact one.
 */
import { hex } from '../../../base/bytes.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { RECORD } from '../key.ts'
import type { Log } from './log.ts'
import { decodeRecord, keysWrittenBy } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/** Entries or records of a complete replica at `at`. An empty value is a damaged one. */
export type RepairData = {
  readonly at: Version
  readonly values: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
}

export type RepairRequest = RepairData & {
  /** No other replica has these keys either, so damaged values under them can go. */
  readonly isAbsentEverywhere: boolean
}

/** The state of the replica that is repaired. */
export type RepairTarget = {
  readonly partition: PartitionId
  readonly log: Log
  readonly retained: number
  readonly view: View
  /** The operations of the writes that are not durable yet. */
  readonly pending: readonly EngineOperation[]
}

/** The operations that mend the target; undefined when its log does not have `at`. */
export function planRepair(
  { at, values, isAbsentEverywhere }: RepairRequest,
  { partition, log, retained, view, pending }: RepairTarget,
): EngineOperation[] | undefined {
  const written = log.reachesBackTo(at) && keysWrittenBy(view, partition, log.after(at), retained)
  if (!written) return undefined
  const changed = new Set([...written, ...pending.map(({ key }) => key)].map(hex))
  return values.flatMap(({ key, value }): EngineOperation[] => {
    if (changed.has(hex(key)) || value?.length === 0) return []
    const own = readOrEmpty(view, key)
    if (value === undefined) {
      return isAbsentEverywhere && own?.length === 0 ? [{ kind: 'delete', key }] : []
    }
    const isRecord = key[0] === RECORD
    const versionOf = (bytes: Uint8Array) => (isRecord ? decodeRecord : decodeEntry)(bytes).version
    if (isRecord && !log.has(versionOf(value))) return []
    const isNewer = !own?.length || compareWriteVersions(versionOf(value), versionOf(own)) > 0
    return isNewer ? [{ kind: 'put', key, value }] : []
  })
}
