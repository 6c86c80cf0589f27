/** Restores what restored versions need, so that builds can use them. */
import { ok, type Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { addAmounts } from '../../store/entry-move.ts'
import type { ItemFilter, Restored } from './trash.ts'
import type { TrashItem } from './trash-index.ts'

type Version = Pick<TrashItem, 'repository' | 'artifactDirectory'> & { readonly version: string }

/** An item with the version or build `name`, and a `reason` such as `parent of g:a:1.0`. */
export type TrashedNeed = {
  readonly item: TrashItem
  readonly name: string
  readonly reason: string
}

export type NeedsRestore = {
  readonly findNeeds: (
    restored: readonly Version[],
  ) => Promise<Result<readonly TrashedNeed[], Refusal>>
  readonly restore: (
    filters: readonly ItemFilter[],
  ) => Promise<Result<Restored | undefined, Refusal>>
  /** Everything that the request has restored so far. `restore` appends to it. */
  readonly restoredItems: readonly TrashItem[]
  readonly mayRestore: ItemFilter
  readonly maySee: ItemFilter
}

type Outcome = Restored & {
  readonly needed: readonly { readonly artifact: string; readonly reason: string }[]
}

/** Adds the needs of the `first` restore to it. Those that stay in the trash count as skipped. */
export async function restoreNeeds(
  first: Restored,
  { findNeeds, restore, restoredItems, mayRestore, maySee }: NeedsRestore,
): Promise<Result<Outcome, Refusal>> {
  let total = first
  const tried = new Map<string, TrashedNeed>()
  const add = (more: Pick<Restored, 'files' | 'bytes' | 'items' | 'skipped' | 'skippedItems'>) => {
    total = {
      ...total,
      ...addAmounts(total, more),
      items: total.items + more.items,
      skipped: [...total.skipped, ...more.skipped],
      skippedItems: total.skippedItems + more.skippedItems,
    }
  }
  const failed = new Set(first.skipped.map(({ item }) => keyOf(item)))
  for (let checkedCount = 0; restoredItems.length > checkedCount;) {
    checkedCount = restoredItems.length
    const found = await findNeeds(
      restoredItems.flatMap(({ version, ...item }) => (version ? { ...item, version } : [])),
    )
    if (!found.ok) return found
    const untried = found.value.filter(
      ({ item }) => !tried.has(keyOf(item)) && !failed.has(keyOf(item)),
    )
    for (const each of untried) tried.set(keyOf(each.item), each)
    const skipped = untried
      .filter(({ item }) => !mayRestore(item) && maySee(item))
      .map(({ item, reason }) => ({ item, reason: `${reason}, but you may not restore it.` }))
    add({ files: 0, bytes: 0, items: 0, skipped, skippedItems: skipped.length })
    const restored = await restore(filtersFor(untried.map(({ item }) => item).filter(mayRestore)))
    if (!restored.ok) return restored
    if (restored.value !== undefined) add(restored.value)
  }
  const needed = restoredItems.flatMap((item) => {
    const need = tried.get(keyOf(item))
    return need
      ? { artifact: versionName(item.artifactDirectory, need.name), reason: need.reason }
      : []
  })
  return ok({ ...total, needed })
}

/** Returns a filter for each deletion. It includes a version's files without Maven names. */
function filtersFor(items: readonly TrashItem[]): readonly ItemFilter[] {
  const byDeletion = Map.groupBy(items, ({ deletion }) => deletion.id)
  return Array.from(byDeletion, ([id, own]): ItemFilter => {
    const directories = new Set(own.map(directoryOf))
    const isInVersion = (item: TrashItem) =>
      own.some((each) => directoryOf(item).startsWith(directoryOf(each)))
    return (item) =>
      item.deletion.id === id &&
      (item.version === undefined ? isInVersion(item) : directories.has(directoryOf(item)))
  })
}

function directoryOf({ repository, artifactDirectory, version }: TrashItem): string {
  return `${repository}/${artifactDirectory}/${version === undefined ? '' : `${version}/`}`
}

function keyOf(item: TrashItem): string {
  return `${item.deletion.id}:${directoryOf(item)}`
}
