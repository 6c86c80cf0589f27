import { decodeJson } from '../../base/json.ts'
import { ok } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import type { BrokerResult } from '../broker.ts'
import { refuse } from '../refusal.ts'
import { deleteEntries, OPERATIONS_MAX } from './fenced-key.ts'
import { releaseSegments, SEGMENT_PREFIX, type Segment } from './segment.ts'
import type { Stores } from './stores.ts'

/** Deletes a closed log. The head goes first, which fences off every writer. Safe to repeat. */
export async function deleteLog(stores: Stores, name: string): Promise<BrokerResult<void>> {
  for await (const page of scanPages(stores.space, name, '', { limit: OPERATIONS_MAX })) {
    if (!page.ok) return refuse('unavailable', page.error.reason)
    const sortKeys = page.value.map(({ sortKey }) => sortKey)
    const deleted = await deleteEntries(stores, name, sortKeys)
    if (!deleted.ok) return deleted
    const segments = page.value
      .filter(({ sortKey }) => sortKey.startsWith(SEGMENT_PREFIX))
      .map(({ value }) => decodeJson<Segment>(value))
    await releaseSegments(stores.blobs, segments)
  }
  return ok(undefined)
}
