/**
 * The index of the items in the trash. The deleted records stay in their artifact's partition key,
 * under sort keys that begin with `trashPrefix`, so a record moves in or out of the trash
 * atomically.
 */
import { BUILD_TRASH_HOURS, TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { text, utf8 } from '../../../base/bytes.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { Version } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { PluginPrefix } from '../../model/file-fact.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { Amount } from '../../store/entry-move.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { type Stream, streamPages } from '../../store/walk.ts'

/** One delete request or one clean-up run. It can be undone as a whole. */
export type Deletion = {
  /** Unique id. Ids sort by time. */
  readonly id: string
  readonly timeMs: number
  readonly by: string
  readonly cause: 'delete' | 'clean-up'
  /** Set if the items stay only for `BUILD_TRASH_HOURS`. */
  readonly expiresEarly?: true | undefined
  /** Set if nobody asked to delete the file: a repeated deploy has replaced it. */
  readonly isLeftover?: true
}

const HOUR_MS = 60 * 60_000

export const SHORTEST_RETENTION_MS = BUILD_TRASH_HOURS * HOUR_MS

export function expiryMsOf({ timeMs, expiresEarly }: Deletion): number {
  return timeMs + (expiresEarly ? SHORTEST_RETENTION_MS : TRASH_DAYS * 24 * HOUR_MS)
}

/**
 * The files that a deletion removed from one version, or from one directory outside the Maven
 * layout.
 */
export type TrashItem = Amount & {
  readonly deletion: Deletion
  readonly repository: string
  /** The directory part of the records' partition key. */
  readonly artifactDirectory: string
  readonly version?: string | undefined
  /** The deleted directory, or the file path if only a file was deleted. */
  readonly path: string
  /**
   * The artifact's plugin entry in the group metadata, which is removed with the artifact's last
   * file.
   */
  readonly plugin?: PluginPrefix | undefined
}

/** The stored form of an item, on disk and in backups. `home` is the `artifactDirectory`. */
type StoredItem = Omit<TrashItem, 'artifactDirectory'> & { readonly home: string }

export type IndexedItem = { readonly item: TrashItem; readonly indexVersion: Version }

/**
 * Partition key of the index. It cannot collide with a repository's key, because repository names
 * have no colon.
 *
 * The index is in the space `tree`, which a backup reads after the records. An item is written
 * before its records move, so a backup that has the moved records also has the item.
 */
const PARTITION_KEY = 'trash:'

/** Base-36 digits of the time in a deletion id. The width is fixed, so that ids sort by time. */
const ID_TIME_DIGITS = 9

/** Hex digits that distinguish the ids of deletions in the same millisecond. */
const ID_SUFFIX_DIGITS = 5

export function newDeletion(store: ArtifactStore, by: string, cause: Deletion['cause']): Deletion {
  const timeMs = store.nowMs()
  const time = timeMs.toString(36).padStart(ID_TIME_DIGITS, '0')
  const suffix = sha256Hex(store.newRequestId()).slice(0, ID_SUFFIX_DIGITS)
  return { id: time + suffix, timeMs, by, cause }
}

/** Returns `g:a:v` if the item is a whole version, and its path otherwise. */
export function itemName({ artifactDirectory, version, path }: TrashItem): string {
  return version !== undefined && path === `${artifactDirectory}/${version}`
    ? versionName(artifactDirectory, version)
    : path
}

/** Returns the prefix that is prepended to the original sort keys of the item's entries. */
export function trashPrefix({ deletion, version = '' }: TrashItem): string {
  return `trash:${deletion.id}:${version}:`
}

export function putItem(store: ArtifactStore, item: TrashItem) {
  const { artifactDirectory, ...rest } = item
  const stored: StoredItem = { ...rest, home: artifactDirectory }
  const value = utf8(JSON.stringify(stored))
  return store.write(store.tree, PARTITION_KEY, [{ kind: 'put', sortKey: keyOf(item), value }])
}

/** Removes an item from the index, unless its deletion has rewritten the item since it was read. */
export async function dropItem(
  store: ArtifactStore,
  { item, indexVersion }: IndexedItem,
): Promise<Result<void, Refusal>> {
  const operation = { kind: 'delete', sortKey: keyOf(item), condition: indexVersion } as const
  const written = await store.write(store.tree, PARTITION_KEY, [operation])
  if (written.ok || written.error.kind === 'conflict') return ok(undefined)
  return err(storeRefusal(written.error))
}

/** Yields all items, or only the items of `deletionId`, oldest first. */
export async function* streamTrashItems(
  store: ArtifactStore,
  deletionId?: string,
): Stream<IndexedItem> {
  const prefix = deletionId === undefined ? '' : `${deletionId}:`
  for await (const page of streamPages(store.tree, PARTITION_KEY, prefix)) {
    if (!page.ok) return yield page
    for (const { value, version } of page.value) {
      const { home, ...rest } = JSON.parse(text(value)) as StoredItem
      yield ok({ item: { ...rest, artifactDirectory: home }, indexVersion: version })
    }
  }
}

function keyOf({ deletion, repository, artifactDirectory, version = '' }: TrashItem): string {
  return `${deletion.id}:${repository}:${artifactDirectory}:${version}`
}
