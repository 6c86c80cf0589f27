/** Why a release is gone. Bundles withdraw only what somebody has deleted deliberately. */

import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import type { RecordKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

type RemovalNote = { readonly isDeliberate: boolean; readonly timeMs: number }

/** `path` is that of a file, or the directory of which all files were removed. */
export function putRemovalNote(path: string, note: RemovalNote): MapOperation {
  return { kind: 'put', sortKey: keyOf(path), value: utf8(JSON.stringify(note)) }
}

/**
 * Whether the last removal of a hosted file was deliberate. Undefined for a SNAPSHOT, and when
 * nothing was noted: by an `artifact-repo` before 0.5.0, or on a full disk.
 */
export async function wasRemovedDeliberately(
  store: ArtifactStore,
  { partitionKey, path }: RecordKey,
): Promise<Result<boolean | undefined, Refusal>> {
  let last: RemovalNote | undefined
  for (const noted of [path, parentOf(path)]) {
    const found = await store.artifacts.get(partitionKey, keyOf(noted))
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) continue
    const note = JSON.parse(text(found.value.value)) as RemovalNote
    if (note.timeMs >= (last?.timeMs ?? 0)) last = note
  }
  return ok(last?.isDeliberate)
}

function keyOf(path: string): string {
  return `removal:${path}`
}
