/** Compare-and-swap: checks a write's conditions against the engine and the writes in flight. */
import type { Condition, Conflict, Version } from '../../../base/port.ts'
import { decodeEntry } from '../entry.ts'
import { entryKey, entryName } from '../key.ts'
import type { MapWrite } from './effect.ts'
import type { View } from './view.ts'

/** The effect of an in-flight write on an entry. `live` is undefined if the write deletes it. */
export type PendingEntry = { readonly version: Version; readonly live: Version | undefined }

/**
 * Returns the first condition of the write that fails, if any. The in-flight writes, keyed by
 * `entryName`, take precedence over the engine. `basis` is the in-flight write that caused the
 * failure, or undefined if the engine's state caused it.
 */
export function failedCondition(
  { space, partitionKey, operations }: MapWrite,
  prefix: Uint8Array,
  inFlight: ReadonlyMap<string, PendingEntry>,
  view: View,
): { readonly basis: Version | undefined; readonly conflict: Conflict } | undefined {
  for (const { condition, sortKey } of operations) {
    if (condition === undefined) continue
    const pending = inFlight.get(entryName(space, partitionKey, sortKey))
    const current = pending ? pending.live : readLiveVersion(entryKey(prefix, sortKey), view)
    if (isSatisfied(condition, current)) continue
    return { basis: pending?.version, conflict: { kind: 'conflict', key: sortKey, current } }
  }
  return undefined
}

function readLiveVersion(key: Uint8Array, view: View): Version | undefined {
  const bytes = view(key)
  if (bytes === undefined) return undefined
  const { version, value } = decodeEntry(bytes)
  return value === undefined ? undefined : version
}

function isSatisfied(condition: Condition, current: Version | undefined): boolean {
  if (condition === 'absent') return current === undefined
  return current?.epoch === condition.epoch && current.seq === condition.seq
}
