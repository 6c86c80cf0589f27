/**
 * Why a file is gone. Bundles withdraw only what somebody has deleted deliberately, and an import
 * does not bring back what an earlier one has brought.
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
   * If an import had brought some of the files: the date of the newest, and the path of the only
   * file or the directory of several.
   */
  readonly imported?: { readonly upToMs: number; readonly path: string } | undefined
}

/** `path` is that of a file, or the directory of which all files were removed. */
export function putRemovalNote(path: string, note: RemovalNote): MapOperation {
  return { kind: 'put', sortKey: keyOf(path), value: utf8(JSON.stringify(note)) }
}

/**
 * Whether the last removal of a hosted file was deliberate. Undefined when nothing was noted: for
 * most SNAPSHOTs, by an `artifact-repo` before 0.5.0, or on a full disk.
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

/** Checks only the local replica, which may be outdated or absent. */
export function hasLocalRemovalNote(
  store: ArtifactStore,
  { partitionKey, path }: RecordKey,
): boolean {
  return [path, parentOf(path)].some((noted) => store.artifacts.peek(partitionKey, keyOf(noted)))
}

/** For each path of an artifact, the date up to which its imported files have been removed. */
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
  return ok((path) => Math.max(dateOf(path), dateOf(parentOf(path))) || undefined)
}

function keyOf(path: string): string {
  return `removal:${path}`
}
