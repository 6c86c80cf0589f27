import { ok } from '../../base/result.ts'
import type { Outcome } from '../broker.ts'
import { refuse } from '../refusal.ts'
import { decodeJson } from './entry.ts'
import { deleteEntries, OPERATIONS_MAX } from './fenced-key.ts'
import { releaseSegments, SEGMENT_PREFIX, type Segment } from './segment.ts'
import type { Stores } from './stores.ts'

/** Deletes all of a closed log, the head first, which fences every writer. May be repeated. */
export async function deleteLog(stores: Stores, name: string): Promise<Outcome<void>> {
  for (let after = ''; ; ) {
    const page = await stores.space.scan(name, '', { limit: OPERATIONS_MAX, after })
    if (!page.ok) return refuse('unavailable', page.error.reason)
    const { entries, next } = page.value
    const sortKeys = entries.map(({ sortKey }) => sortKey)
    const deleted = await deleteEntries(stores, name, sortKeys)
    if (!deleted.ok) return deleted
    const segments = entries
      .filter(({ sortKey }) => sortKey.startsWith(SEGMENT_PREFIX))
      .map(({ value }) => decodeJson<Segment>(value))
    await releaseSegments(stores.blobs, segments)
    if (next === undefined) return ok(undefined)
    after = next
  }
}
