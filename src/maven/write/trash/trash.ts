import type { Digest } from '../../../base/ids.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { Hosting } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { parentOf, type Selector } from '../../model/selector.ts'
import { isDirectoryOf, isInGroup } from '../../model/version-membership.ts'
import type { Member, Repositories } from '../../repositories/repository.ts'
import {
  type Amount,
  addAmounts,
  amountIn,
  decodeEntryRecord,
  essentialsFirst,
  MOVES_PER_WRITE,
  type Move,
  moveOperations,
  NOTHING,
  releaseRemoved,
} from '../../store/entry-move.ts'
import { type PartitionKey, partitionKeyOf } from '../../store/partition-key.ts'
import { flatMapAhead } from '../../store/read-ahead.ts'
import { encodeRecord } from '../../store/record.ts'
import { checkNotRestoring } from '../../store/restore-state.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { forEachConcurrently, type Stream } from '../../store/walk.ts'
import type { Admission, AdmittedWrite } from '../admission.ts'
import type { Actor } from '../entry-points.ts'
import {
  type Deletion,
  dropItem,
  expiryMsOf,
  type IndexedItem,
  itemName,
  SHORTEST_RETENTION_MS,
  streamTrashItems,
  type TrashItem,
  trashPrefix,
} from './trash-index.ts'

export type TrashParts = {
  readonly store: ArtifactStore
  readonly hosting: Hosting
  readonly admission: Admission
  readonly tree: Tree
  readonly repositories: Repositories
}

export type ItemFilter = (item: TrashItem) => boolean

export type TrashTotal = Amount & { readonly items: number }

export type Restored = TrashTotal & {
  readonly deletionId: string
  readonly cause: Deletion['cause']
  /**
   * The first `SKIPPED_MAX` items that stay in the trash, with reasons. `skippedItems` counts all.
   */
  readonly skipped: readonly { readonly item: TrashItem; readonly reason: string }[]
  readonly skippedItems: number
  /** True if the filter also matches items of earlier deletions. */
  readonly hasEarlier: boolean
}

/**
 * Minimum gain for purging an item when disk space is low. Purging a smaller item would destroy a
 * release and free almost no space.
 */
const FREED_BYTES_MIN = 64 * 1_024

/** Maximum number of skipped items in a result, since nobody reads a longer list. */
const SKIPPED_MAX = 100

/** Error kinds that affect only one item. A restore skips that item and continues. */
const PER_ITEM_ERRORS: ReadonlySet<Refusal['kind']> = new Set([
  'exists',
  'quota',
  'policy',
  'blocked',
  'not-found',
])

/** Holds deleted files until they are restored or purged. */
export class Trash {
  readonly #parts: TrashParts

  constructor(parts: TrashParts) {
    this.#parts = parts
  }

  /**
   * Returns the latest `limit` matching items, newest first, and the total of all matching items.
   */
  async list(
    matches: ItemFilter,
    limit: number,
  ): Promise<Result<{ latest: readonly TrashItem[]; total: TrashTotal }, Refusal>> {
    let latest: TrashItem[] = []
    let total = NO_ITEMS
    for await (const found of this.#matchingItems(matches)) {
      if (!found.ok) return found
      total = addItem(total, found.value.item)
      latest.push(found.value.item)
      // Trim only at twice the limit, so that the list is not copied for every item.
      if (latest.length >= 2 * limit) latest = latest.slice(-limit)
    }
    return ok({ latest: latest.slice(-limit).reverse(), total })
  }

  /**
   * Restores, for each of the `filters`, the matching items of the latest deletion that has any.
   * Earlier deletions stay in the trash, since they may have been intentional. Returns undefined if
   * nothing matches. Cleanup will keep the items that `isNamed` selects.
   */
  async restore(
    filters: readonly ItemFilter[],
    actor: Actor<'restore'>,
    onRestored: (item: TrashItem) => void,
    isNamed: ItemFilter = () => false,
  ): Promise<Result<Restored | undefined, Refusal>> {
    const allowed = checkNotRestoring(this.#parts.hosting)
    if (!allowed.ok) return allowed
    const latestIds = new Map<ItemFilter, string>()
    let latest: Deletion | undefined
    let hasEarlier = false
    for await (const found of streamTrashItems(this.#parts.store)) {
      if (!found.ok) return found
      const { item } = found.value
      for (const filter of filters.filter((matches) => matches(item))) {
        hasEarlier ||= (latestIds.get(filter) ?? item.deletion.id) !== item.deletion.id
        latestIds.set(filter, item.deletion.id)
        latest = item.deletion
      }
    }
    if (latest === undefined) return ok(undefined)
    const { id: deletionId, cause } = latest
    const selected = flatMapAhead([...new Set(latestIds.values())].map(ok), (id) =>
      this.#matchingItems((item) => filters.some((it) => latestIds.get(it) === id && it(item)), id),
    )
    let total = NO_ITEMS
    let skippedItems = 0
    const skipped: { item: TrashItem; reason: string }[] = []
    const done = await forEachConcurrently(selected, async (indexed) => {
      const { item } = indexed
      const restored = await this.#restoreItem(indexed, actor, isNamed(item))
      if (restored.ok) {
        if (restored.value.files > 0) {
          total = addItem(total, restored.value)
          onRestored(item)
        }
        return restored
      }
      if (!PER_ITEM_ERRORS.has(restored.error.kind)) return restored
      skippedItems++
      if (skippedItems <= SKIPPED_MAX) skipped.push({ item, reason: restored.error.detail })
      return ok(undefined)
    })
    return done.ok ? ok({ ...total, deletionId, cause, skipped, skippedItems, hasEarlier }) : done
  }

  /** Permanently deletes the matching items. */
  purge(
    matches: ItemFilter,
    onPurged?: (item: TrashItem) => void,
  ): Promise<Result<TrashTotal, Refusal>> {
    return this.#purgeAll(this.#matchingItems(matches), onPurged)
  }

  /** Permanently deletes the items that have expired at `nowMs`. */
  purgeExpired(
    nowMs: number,
    isCancelled: () => boolean,
    onPurged: (item: TrashItem) => void,
  ): Promise<Result<TrashTotal, Refusal>> {
    const { store } = this.#parts
    async function* expired(): Stream<IndexedItem> {
      for await (const found of streamTrashItems(store)) {
        if (!found.ok) return yield found
        const { deletion } = found.value.item
        if (isCancelled() || nowMs - deletion.timeMs < SHORTEST_RETENTION_MS) return
        if (nowMs >= expiryMsOf(deletion)) yield found
      }
    }
    return this.#purgeAll(expired(), onPurged)
  }

  /**
   * Returns the oldest matching items that together free `wantedBytes` of disk space, and the bytes
   * that they free. If there are too few, returns all that are worth purging.
   */
  async oldestToFree(
    matches: ItemFilter,
    wantedBytes: number,
    freesDisk: (digest: Digest) => Promise<boolean>,
    isCancelled: () => boolean,
  ): Promise<Result<{ items: readonly IndexedItem[]; bytes: number }, Refusal>> {
    const items: IndexedItem[] = []
    let bytes = 0
    const isCandidate = (item: TrashItem) => item.bytes >= FREED_BYTES_MIN && matches(item)
    for await (const found of this.#matchingItems(isCandidate)) {
      if (!found.ok) return found
      if (bytes >= wantedBytes || isCancelled()) break
      const entries = await this.#readEntries(found.value.item)
      if (!entries.ok) return entries
      let freedBytes = 0
      const records = entries.value.flatMap((entry) => decodeEntryRecord(entry) ?? [])
      for (const { inline, sums, sizeBytes } of records) {
        if (inline || (await freesDisk(sums.sha256))) freedBytes += sizeBytes
      }
      if (freedBytes < FREED_BYTES_MIN) continue
      items.push(found.value)
      bytes += freedBytes
    }
    return ok({ items, bytes })
  }

  /** Permanently deletes the given items, and stops early when cancelled. */
  purgeItems(
    items: readonly IndexedItem[],
    isCancelled: () => boolean,
    onPurged: (item: TrashItem) => void,
  ): Promise<Result<TrashTotal, Refusal>> {
    async function* untilCancelled(): Stream<IndexedItem> {
      for (const item of items) if (!isCancelled()) yield ok(item)
    }
    return this.#purgeAll(untilCancelled(), onPurged)
  }

  async *#matchingItems(matches: ItemFilter, deletionId?: string): Stream<IndexedItem> {
    for await (const found of streamTrashItems(this.#parts.store, deletionId)) {
      if (!found.ok || matches(found.value.item)) yield found
    }
  }

  async #purgeAll(
    items: Stream<IndexedItem>,
    onPurged?: (item: TrashItem) => void,
  ): Promise<Result<TrashTotal, Refusal>> {
    let total = NO_ITEMS
    const done = await forEachConcurrently(items, async (indexed) => {
      const allowed = checkNotRestoring(this.#parts.hosting)
      if (!allowed.ok) return allowed
      const entries = await this.#readEntries(indexed.item)
      if (!entries.ok) return entries
      const moves = entries.value.map((entry) => ({ entry, to: undefined }))
      const purged = await this.#purgeEntries(indexed.item, moves)
      if (!purged.ok) return purged
      if (moves.length > 0) {
        total = addItem(total, amountIn(entries.value))
        onPurged?.(indexed.item)
      }
      return dropItem(this.#parts.store, indexed)
    })
    return done.ok ? ok(total) : done
  }

  async #restoreItem(
    indexed: IndexedItem,
    actor: Actor<'restore'>,
    isNamed: boolean,
  ): Promise<Result<Amount, Refusal>> {
    const { store, tree, admission } = this.#parts
    const { item } = indexed
    const repository = this.#repositoryOf(item)
    if (!repository.ok) return repository
    const entries = await this.#readEntries(item)
    if (!entries.ok) return entries
    const flagged = entries.value.map((entry) => withRestoredFlag(entry, isNamed))
    const moves = await this.#planRestore(item, flagged)
    if (!moves.ok) return moves
    const writes = batchesOf(item, moves.value).map((batch) => this.#restoreWriteOf(item, batch))
    const summary = { ...item, ...amountIn(entries.value), note: `deletion ${item.deletion.id}` }
    const admitted = await admission.admit({ actor, repository: repository.value, writes, summary })
    if (!admitted.ok) return admitted
    if (admitted.value === 'conflict') return FILE_CONTENDED
    if (item.plugin !== undefined && writes.some(({ files }) => files.length > 0)) {
      const listed = await tree.addPlugin(
        item.repository,
        parentOf(item.artifactDirectory),
        item.plugin,
      )
      if (!listed.ok) return listed
    }
    const dropped = await dropItem(store, indexed)
    return dropped.ok ? ok(amountIn(entries.value)) : dropped
  }

  #repositoryOf({ repository }: TrashItem): Result<Member, Refusal> {
    const found = this.#parts.repositories.find(repository)
    if (found.ok && found.value.type !== 'group') return ok(found.value)
    return err(
      refusal(
        'not-found',
        `The repository '${repository}' was removed. Add it again before you restore its files.`,
      ),
    )
  }

  /**
   * Plans the moves that restore an item. A file that was redeployed with the same content is kept.
   * Fails if a file was redeployed with different content.
   */
  async #planRestore(
    item: TrashItem,
    entries: readonly Entry[],
  ): Promise<Result<readonly Move[], Refusal>> {
    const { store } = this.#parts
    const moves: Move[] = []
    for (const entry of entries) {
      const sortKey = entry.sortKey.slice(trashPrefix(item).length)
      const found = await store.artifacts.get(partitionKeyOfItem(item), sortKey)
      if (!found.ok) return err(storeRefusal(found.error))
      const current = found.value && decodeEntryRecord({ ...found.value, sortKey })
      if (current !== undefined && current.sums.sha256 !== decodeEntryRecord(entry)?.sums.sha256) {
        // The command needs the deletion id. Without it, a restore takes the latest deletion, which
        // will be that of the conflicting file.
        const restore = `aether trash restore ${shellWord(itemName(item))} --deletion ${shellWord(item.deletion.id)}`
        const detail = `'${item.repository}' now has ${sortKey} with different content. Delete that file first, then run: ${restore}`
        return err(refusal('exists', detail))
      }
      // If the key exists again, the copy in the trash is redundant, and is deleted.
      moves.push({ entry, to: found.value === undefined ? sortKey : undefined })
    }
    return ok(moves)
  }

  #restoreWriteOf(item: TrashItem, moves: readonly Move[]): AdmittedWrite {
    const { store } = this.#parts
    return {
      artifactDirectory: item.artifactDirectory,
      files: moves.flatMap(({ entry, to }) => {
        const record = decodeEntryRecord(entry)
        return record && to !== undefined ? { layout: parseLayout(to), record } : []
      }),
      operations: () => moveOperations(store, partitionKeyOfItem(item), moves),
      onRecorded: (outcome) => (outcome === 'written' ? releaseRemoved(store, moves) : undefined),
    }
  }

  async #purgeEntries(item: TrashItem, moves: readonly Move[]): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const partitionKey = partitionKeyOfItem(item)
    for (const batch of batchesOf(item, moves)) {
      const operations = await moveOperations(store, partitionKey, batch)
      if (!operations.ok) return operations
      const written = await store.write(store.artifacts, partitionKey, operations.value)
      if (!written.ok) return err(storeRefusal(written.error))
      await releaseRemoved(store, batch)
    }
    return ok(undefined)
  }

  async #readEntries(item: TrashItem): Promise<Result<readonly Entry[], Refusal>> {
    const { store } = this.#parts
    const scanned = await store.scan(partitionKeyOfItem(item), trashPrefix(item), (entry) => entry)
    return scanned.ok ? ok(scanned.value.entries) : scanned
  }
}

/** Reports whether the selector covers the item. */
export function isSelected(item: TrashItem, selector: Selector): boolean {
  if (!`${item.path}/`.startsWith(`${selector.path}/`)) return false
  if (selector.kind !== 'artifact')
    return selector.kind === 'path' || isInGroup(selector.path, item)
  if (item.artifactDirectory === selector.artifactDirectory) return true
  // Non-Maven files in a version directory belong to the artifact, but nested groups do not.
  return item.version === undefined && isDirectoryOf(selector, item.artifactDirectory)
}

function withRestoredFlag(entry: Entry, isRestored: boolean): Entry {
  const record = decodeEntryRecord(entry)
  if (record === undefined) return entry
  const flags = { isRestored: isRestored || undefined, wasInTrash: true, hold: undefined } as const
  return { ...entry, value: encodeRecord({ ...record, ...flags }) }
}

const NO_ITEMS: TrashTotal = { ...NOTHING, items: 0 }

function addItem(total: TrashTotal, amount: Amount): TrashTotal {
  return { ...addAmounts(total, amount), items: total.items + 1 }
}

function partitionKeyOfItem({ repository, artifactDirectory }: TrashItem): PartitionKey {
  return partitionKeyOf(repository, artifactDirectory)
}

/**
 * Splits moves into batches, with the POM, the main file and the completeness mark in the last
 * batch.
 */
function batchesOf(item: TrashItem, moves: readonly Move[]): readonly (readonly Move[])[] {
  const originalKey = ({ entry }: Move) => entry.sortKey.slice(trashPrefix(item).length)
  return essentialsFirst(moves, originalKey, MOVES_PER_WRITE).reverse()
}
