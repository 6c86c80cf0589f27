/** Storage format of a write's events, which are kept in the same partition key as its records. */

import { text, utf8 } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import type { AuditEvent, EventStamp } from '../../slice/index.ts'
import type { PartitionKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

export type StampedEvent = { readonly event: AuditEvent; readonly stamp: EventStamp }

export type OutboxKey = { readonly partitionKey: PartitionKey; readonly sortKey: string }

export const OUTBOX_PREFIX = 'event:'

/**
 * Returns the sort key prefix of one source's entries. A source is one run of the service on a
 * node.
 */
export function outboxPrefix(source: string): string {
  return `${OUTBOX_PREFIX}${source}:`
}

export function sourceOfEntry(sortKey: string): string {
  return sortKey.slice(OUTBOX_PREFIX.length, sortKey.lastIndexOf(':'))
}

/**
 * Returns the operation that stores the events if the key is unused. Storing an empty list there
 * first therefore fences off a write whose outcome is unknown.
 */
export function putEvents(sortKey: string, events: readonly StampedEvent[]): MapOperation {
  return { kind: 'put', sortKey, value: utf8(JSON.stringify(events)), condition: 'absent' }
}

export function decodeEvents(value: Uint8Array): readonly StampedEvent[] {
  return JSON.parse(text(value)) as StampedEvent[]
}

/** Deletes entries, in batches per artifact. Returns the keys that were not deleted. */
export async function deleteEntries<Key extends OutboxKey>(
  store: ArtifactStore,
  keys: readonly Key[],
  signal: AbortSignal,
): Promise<readonly Key[]> {
  const undeleted: Key[] = []
  const byArtifact = Map.groupBy(keys, ({ partitionKey }) => partitionKey)
  await concurrently(byArtifact.entries(), CONCURRENT_WRITES, async ([partitionKey, all]) => {
    for (let at = 0; at < all.length; at += OPERATIONS_MAX) {
      const batch = all.slice(at, at + OPERATIONS_MAX)
      const deletes = batch.map(({ sortKey }) => ({ kind: 'delete', sortKey }) as const)
      // Stop after the first failure, because the other writes would wait as long and fail too.
      if (undeleted.length > 0 || signal.aborted) {
        undeleted.push(...batch)
        continue
      }
      const written = await store.write(store.artifacts, partitionKey, deletes)
      if (!written.ok) undeleted.push(...batch)
    }
  })
  return undeleted
}

/** Concurrent writes: enough to share disk syncs, and so to keep up with an import. */
const CONCURRENT_WRITES = 32
