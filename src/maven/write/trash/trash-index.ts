/**
 * The list of what is in the trash. The records themselves stay with their artifact, under sort
 * keys that begin with `trashPrefix`, so one atomic write moves a version in or out.
 */
import { text, utf8 } from '../../../base/bytes.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { Version } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { PluginPrefix } from '../../model/file-fact.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { Amount } from '../../store/entry-move.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { pagesIn, type Stream } from '../../store/walk.ts'

/** One request to delete, or one run of a clean-up. It can be undone as a whole. */
export type Deletion = {
  /** Later deletions have greater ids. */
  readonly id: string
  readonly timeMs: number
  readonly by: string
  readonly cause: 'delete' | 'clean-up'
}

/** What a deletion took from one version, or from one directory outside Maven's layout. */
export type TrashItem = Amount & {
  readonly deletion: Deletion
  readonly repository: string
  /** The directory in the partition key of its records. */
  readonly artifactDirectory: string
  readonly version?: string | undefined
  /** The directory, or the file if only that was deleted. */
  readonly path: string
  /** The artifact's entry in its group's metadata, which goes with its last file. */
  readonly plugin?: PluginPrefix | undefined
}

/** An item as the data directory and backups have it. */
type StoredItem = Omit<TrashItem, 'artifactDirectory'> & { readonly home: string }

export type IndexedItem = { readonly item: TrashItem; readonly indexVersion: Version }

/**
 * In the space `tree`, which a backup reads after the records: an item is written before its
 * records move, so a backup with the records has the item. No repository's name has a colon.
 */
const PARTITION_KEY = 'trash:'

export function newDeletion(store: ArtifactStore, by: string, cause: Deletion['cause']): Deletion {
  const timeMs = store.nowMs()
  const unique = sha256Hex(store.newRequestId()).slice(0, 5)
  return { id: timeMs.toString(36).padStart(9, '0') + unique, timeMs, by, cause }
}

/** `g:a:v`, or the path of what is no whole version. */
export function itemName({ artifactDirectory, version, path }: TrashItem): string {
  return version !== undefined && path === `${artifactDirectory}/${version}`
    ? versionName(artifactDirectory, version)
    : path
}

/** What precedes the original sort keys of the item's entries. */
export function trashPrefix({ deletion, version = '' }: TrashItem): string {
  return `trash:${deletion.id}:${version}:`
}

export function putItem(store: ArtifactStore, item: TrashItem) {
  const { artifactDirectory, ...rest } = item
  const stored: StoredItem = { ...rest, home: artifactDirectory }
  const value = utf8(JSON.stringify(stored))
  return store.write(store.tree, PARTITION_KEY, [{ kind: 'put', sortKey: keyOf(item), value }])
}

/** Removes an item, unless its deletion has written it again since it was read. */
export async function dropItem(
  store: ArtifactStore,
  { item, indexVersion }: IndexedItem,
): Promise<Result<void, Refusal>> {
  const operation = { kind: 'delete', sortKey: keyOf(item), condition: indexVersion } as const
  const written = await store.write(store.tree, PARTITION_KEY, [operation])
  if (written.ok || written.error.kind === 'conflict') return ok(undefined)
  return err(storeRefusal(written.error))
}

/** All items, oldest first, or those of one deletion. */
export async function* itemsIn(store: ArtifactStore, deletionId?: string): Stream<IndexedItem> {
  const prefix = deletionId === undefined ? '' : `${deletionId}:`
  for await (const page of pagesIn(store.tree, PARTITION_KEY, prefix)) {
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
