/**
 * Sums the sizes of repositories, stages, trash and build caches. It reads one catalog line per
 * artifact and one trash item per deleted version. File records are read only where the search
 * index does not cover them.
 */
import type { SpaceKind } from '../../api-types/space.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import type { Pace } from '../../base/pace.ts'
import type { MapSpace } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { BuildCaches } from '../build-cache/build-caches.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { listActiveStages, type StageStore } from '../repositories/stage-store.ts'
import { type CatalogEntry, catalogShards } from '../search/catalog.ts'
import { amountIn } from '../store/entry-move.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { type Stream, streamVersions, walkDirectories } from '../store/walk.ts'
import { streamTrashItems } from '../write/trash/trash-index.ts'

export type InventoryParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly searchSpace: MapSpace
  readonly repositories: Repositories
  readonly stageStore: StageStore
  readonly caches: Pick<BuildCaches, 'usage'>
  readonly pace: Pace
}

export type Size = {
  readonly kind: SpaceKind
  readonly repository?: string | undefined
  readonly bytes: number
}

export type Inventory = {
  readonly sizes: readonly Size[]
  /** The largest artifacts, in descending order of size. */
  readonly largest: readonly CatalogEntry[]
}

/**
 * Number of artifacts listed, which fits on a screen below the repositories. Browsing shows the
 * size of any other artifact.
 */
const LARGEST_MAX = 10

/** Trash items read between two pauses, which takes about a millisecond. */
const ITEMS_PER_STEP = 250

/** Measures all sizes. The promise rejects if the signal aborts. */
export async function takeInventory(
  parts: InventoryParts,
  signal: AbortSignal,
): Promise<Result<Inventory, Refusal>> {
  const pause = async () => {
    await parts.pace.pause()
    signal.throwIfAborted()
  }
  const indexed = await readCatalog(parts, pause)
  if (!indexed.ok) return indexed
  const stages = await listActiveStages(parts)
  if (!stages.ok) return stages
  const stageNames = stages.value.map(({ name }) => name)
  const sources: readonly (Omit<Size, 'bytes'> & { readonly partialSizes: Stream<number> })[] = [
    {
      kind: 'hosted',
      repository: INFRA_REPOSITORY,
      partialSizes: versionSizes(parts, [INFRA_REPOSITORY]),
    },
    { kind: 'stages', partialSizes: versionSizes(parts, stageNames) },
    { kind: 'trash', partialSizes: trashSizes(parts) },
  ]
  const sizes = [...indexed.value.sizes]
  for (const { partialSizes, ...source } of sources) {
    let bytes = 0
    for await (const partialSize of partialSizes) {
      if (!partialSize.ok) return partialSize
      bytes += partialSize.value
      await pause()
    }
    sizes.push({ ...source, bytes })
  }
  for (const repository of parts.repositories.caches.keys()) {
    const usage = await parts.caches.usage(repository)
    if (!usage.ok) return usage
    sizes.push({ kind: 'cache', repository, bytes: usage.value.bytes })
  }
  return ok({ sizes, largest: indexed.value.largest })
}

async function readCatalog(
  { searchSpace, repositories }: InventoryParts,
  pause: () => Promise<void>,
): Promise<Result<Inventory, Refusal>> {
  const members = [...repositories.hosted(), ...repositories.proxies()]
  const kinds = new Map(members.map(({ name, type }) => [name, type]))
  kinds.delete(INFRA_REPOSITORY)
  const sums = new Map([...kinds.keys()].map((name) => [name, 0]))
  let largest: CatalogEntry[] = []
  for await (const shard of catalogShards(searchSpace)) {
    if (!shard.ok) return shard
    for (const { repository, bytes } of shard.value) {
      sums.set(repository, (sums.get(repository) ?? 0) + bytes)
    }
    largest = [...largest, ...shard.value].sort((a, b) => b.bytes - a.bytes).slice(0, LARGEST_MAX)
    await pause()
  }
  const sizes = Array.from(sums, ([repository, bytes]): Size => {
    return { kind: kinds.get(repository) ?? 'removed', repository, bytes }
  })
  return ok({ sizes, largest })
}

async function* versionSizes(
  { store, tree }: InventoryParts,
  repositories: readonly string[],
): Stream<number> {
  for (const repository of repositories) {
    for await (const directory of walkDirectories(tree, repository, '')) {
      if (!directory.ok) return yield directory
      for await (const version of streamVersions(store, repository, directory.value)) {
        yield version.ok ? ok(amountIn(version.value.files).bytes) : version
      }
    }
  }
}

async function* trashSizes({ store }: InventoryParts): Stream<number> {
  let count = 0
  let bytes = 0
  for await (const found of streamTrashItems(store)) {
    if (!found.ok) return yield found
    bytes += found.value.item.bytes
    count += 1
    if (count % ITEMS_PER_STEP > 0) continue
    yield ok(bytes)
    bytes = 0
  }
  yield ok(bytes)
}
