/**
 * Records why a file was removed. Bundles withdraw only files that were deleted deliberately, and a
 * repeated import does not bring back imported files that were removed.
 */

import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import type { PartitionKey, RecordKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

export type RemovalNote = {
  readonly isDeliberate: boolean
  readonly timeMs: number
  /**
   * Present if some of the files were imported. `upToMs` is the date of the newest, and `path` is
   * the path of a single file or the directory of several.
   */
  readonly imported?: { readonly upToMs: number; readonly path: string } | undefined
}

/**
 * Returns the operation that stores a note. `path` is a file, or a directory whose files were all
 * removed.
 */
export function putRemovalNote(path: string, note: RemovalNote): MapOperation {
  return { kind: 'put', sortKey: keyOf(path), value: utf8(JSON.stringify(note)) }
}

/**
 * Reports whether the last removal of a hosted file was deliberate. Returns undefined if there is
 * no note, as for most SNAPSHOTs, removals by an `artifact-repo` before 0.5.0, and removals on a
 * full disk.
 */
export async function wasRemovedDeliberately(
  store: ArtifactStore,
  { partitionKey, path }: RecordKey,
): Promise<Result<boolean | undefined, Refusal>> {
  let last: RemovalNote | undefined
  for (const notePath of [path, parentOf(path)]) {
    const found = await store.artifacts.get(partitionKey, keyOf(notePath))
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) continue
    const note = JSON.parse(text(found.value.value)) as RemovalNote
    if (note.timeMs >= (last?.timeMs ?? 0)) last = note
  }
  return ok(last?.isDeliberate)
}

/**
 * Reports whether the local replica has a note for the file. The replica may be stale or absent.
 */
export async function hasLocalRemovalNote(
  store: ArtifactStore,
  { partitionKey, path }: RecordKey,
): Promise<boolean> {
  const hasNote = (notePath: string) => store.artifacts.peek(partitionKey, keyOf(notePath))
  return await store.withoutBlocking(() => [path, parentOf(path)].some(hasNote))
}

/**
 * Reads an artifact's removal notes. The returned function gives the date up to which the imported
 * files at a path were removed, or undefined if none were.
 */
export async function readRemovedImports(
  store: ArtifactStore,
  partitionKey: PartitionKey,
): Promise<Result<(path: string) => number | undefined, Refusal>> {
  const entries = await scanAll(store.artifacts, partitionKey, keyOf(''))
  if (!entries.ok) return err(storeRefusal(entries.error))
  const dates = new Map<string, number>()
  const dateOf = (path: string) => dates.get(path) ?? 0
  for (const { value } of entries.value) {
    const { imported } = JSON.parse(text(value)) as RemovalNote
    if (imported) dates.set(imported.path, Math.max(imported.upToMs, dateOf(imported.path)))
  }
  return ok((path) => {
    const upToMs = Math.max(dateOf(path), dateOf(parentOf(path)))
    return upToMs === 0 ? undefined : upToMs
  })
}

function keyOf(path: string): string {
  return `removal:${path}`
}
