/** How the events of one write are stored, in the partition key of its records. */

import { text, utf8 } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import type { AuditEvent, EventStamp } from '../../slice/index.ts'
import type { PartitionKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

export type StampedEvent = { readonly event: AuditEvent; readonly stamp: EventStamp }

export type OutboxKey = { readonly partitionKey: PartitionKey; readonly sortKey: string }

export const OUTBOX_PREFIX = 'event:'

/** What the sort keys of one source's entries begin with. */
export function outboxPrefix(source: string): string {
  return `${OUTBOX_PREFIX}${source}:`
}

export function sourceOfEntry(sortKey: string): string {
  return sortKey.slice(OUTBOX_PREFIX.length, sortKey.lastIndexOf(':'))
}

/** The condition lets an entry without events rule out a write whose outcome is unknown. */
export function putEvents(sortKey: string, events: readonly StampedEvent[]): MapOperation {
  return { kind: 'put', sortKey, value: utf8(JSON.stringify(events)), condition: 'absent' }
}

export function decodeEvents(value: Uint8Array): readonly StampedEvent[] {
  return JSON.parse(text(value)) as StampedEvent[]
}

/** Deletes entries, with one write for many of an artifact. Resolves with those that are left. */
export async function deleteEntries<Key extends OutboxKey>(
  store: ArtifactStore,
  keys: readonly Key[],
  signal: AbortSignal,
): Promise<readonly Key[]> {
  const left: Key[] = []
  const byArtifact = Map.groupBy(keys, ({ partitionKey }) => partitionKey)
  await concurrently(byArtifact.entries(), WRITES_AT_ONCE, async ([partitionKey, all]) => {
    for (let at = 0; at < all.length; at += OPERATIONS_MAX) {
      const some = all.slice(at, at + OPERATIONS_MAX)
      const deletes = some.map(({ sortKey }) => ({ kind: 'delete', sortKey }) as const)
      // After one failure the others would wait as long for the same answer.
      const isTried = left.length === 0 && !signal.aborted
      const isDeleted = isTried && (await store.write(store.artifacts, partitionKey, deletes)).ok
      if (!isDeleted) left.push(...some)
    }
  })
  return left
}

/** Enough to share their syncs, and so to keep up with an import. */
const WRITES_AT_ONCE = 32
