/** Finds the items of the trash that restored versions need. */
import { ok, type Result } from '../../../base/result.ts'
import { isUnknown, type Need, rangeOf } from '../../dependencies/needs.ts'
import { type ResolverParts, searchOrderOf } from '../../dependencies/resolver.ts'
import { reasonOf, StoredNeeds, type StoredVersion } from '../../dependencies/stored-needs.ts'
import { VersionChoice } from '../../dependencies/version-choice.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Member } from '../../repositories/repository.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import type { TrashedNeed } from '../../write/trash/restore-needs.ts'
import { streamTrashItems, type TrashItem, trashPrefix } from '../../write/trash/trash-index.ts'
import { isNeededBy } from './dependents.ts'

/**
 * Returns the latest deletion of each version that `restored` needs and no repository has. It also
 * follows the dependencies that were never deleted. A parent in the trash hides further needs, so
 * call it again after restoring the result.
 */
export async function findTrashedNeeds(
  parts: ResolverParts,
  restored: readonly StoredVersion[],
): Promise<Result<readonly TrashedNeed[], Refusal>> {
  const items: TrashItem[] = []
  for await (const found of streamTrashItems(parts.store)) {
    if (!found.ok) return found
    const { item } = found.value
    if (item.version !== undefined && !item.deletion.isLeftover) items.push(item)
  }
  return items.length === 0 ? ok([]) : new TrashSearch(parts, items).run(restored)
}

class TrashSearch {
  readonly #parts: ResolverParts
  readonly #stored: StoredNeeds
  /** The items of each artifact, latest first. */
  readonly #items: ReadonlyMap<string, readonly TrashItem[]>

  constructor(parts: ResolverParts, items: readonly TrashItem[]) {
    this.#parts = parts
    this.#stored = new StoredNeeds(parts)
    this.#items = Map.groupBy(items.toReversed(), (item) => item.artifactDirectory)
  }

  async run(restored: readonly StoredVersion[]): Promise<Result<readonly TrashedNeed[], Refusal>> {
    const needed = new Map<TrashItem, TrashedNeed>()
    const seen = new Set<string>()
    const dependents = [...restored]
    // The loop also visits the entries that it appends.
    for (const [at, dependent] of dependents.entries()) {
      const needs = await this.#needsOf(dependent, at < restored.length)
      if (!needs.ok) return needs
      const sources = this.#sourcesOf(dependent.repository)
      for (const need of needs.value) {
        const key = `${dependent.repository}:${artifactDirectoryOf(need)}:${need.build ?? need.version}`
        if (seen.has(key)) continue
        seen.add(key)
        const present = await this.#findStored(need, sources)
        if (!present.ok) return present
        if (present.value !== undefined) dependents.push(present.value)
        const item = present.value ? ok(undefined) : await this.#findItem(need, sources)
        if (!item.ok) return item
        if (item.value === undefined || needed.has(item.value)) continue
        const name = need.build ?? item.value.version ?? ''
        needed.set(item.value, { item: item.value, name, reason: reasonOf(need, dependent) })
      }
    }
    return ok([...needed.values()])
  }

  /** Of a version that was not restored, only what its consumers request matters. */
  async #needsOf(dependent: StoredVersion, isRestored: boolean) {
    const files = await readWholeVersion(this.#parts, dependent, dependent.version)
    if (!files.ok) return files
    const needs = await this.#stored.of(dependent, files.value)
    if (!needs.ok) return needs
    const isNeeded = isNeededBy(files.value)
    const counts = (need: Need) =>
      need.isTransitive ||
      (isRestored && this.#items.has(artifactDirectoryOf(need)) && isNeeded(need))
    return ok(needs.value.lists.flat().filter((need) => !isUnknown(need.version) && counts(need)))
  }

  /** Omits the proxies that fetch a deleted file again. */
  #sourcesOf(repository: string): readonly Member[] {
    const { repositories } = this.#parts
    return searchOrderOf(repositories, repositories.hostedOrRemoved(repository))
      .flat()
      .filter((member) => member.type === 'hosted' || member.offline)
  }

  async #findStored(
    need: Need,
    sources: readonly Member[],
  ): Promise<Result<StoredVersion | undefined, Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    for (const { name: repository } of sources) {
      const key = { repository, artifactDirectory }
      const usable = await this.#stored.usable(key)
      if (!usable.ok) return usable
      const [version] = usable.value.chosenFor(need.version)
      if (version === undefined) continue
      const hasBuild = need.build
        ? await this.#stored.has({ ...key, version: need.build })
        : ok(true)
      if (!hasBuild.ok) return hasBuild
      if (hasBuild.value) return ok({ ...key, version })
    }
    return ok(undefined)
  }

  async #findItem(
    need: Need,
    sources: readonly Member[],
  ): Promise<Result<TrashItem | undefined, Refusal>> {
    const all = this.#items.get(artifactDirectoryOf(need)) ?? []
    for (const { name } of sources) {
      const items = all.filter(({ repository }) => repository === name)
      const versions = new VersionChoice(items.flatMap(({ version }) => version ?? []))
      const version = rangeOf(need.version) ? versions.chosenFor(need.version).at(-1) : need.version
      for (const item of items.filter((each) => each.version === version)) {
        const hasBuild = need.build ? await this.#hasBuild(item, need.build) : ok(true)
        if (!hasBuild.ok) return hasBuild
        if (hasBuild.value) return ok(item)
      }
    }
    return ok(undefined)
  }

  async #hasBuild(item: TrashItem, build: string): Promise<Result<boolean, Refusal>> {
    const partitionKey = partitionKeyOf(item.repository, item.artifactDirectory)
    const keys = await this.#parts.store.scan(partitionKey, trashPrefix(item), (it) => it.sortKey)
    return keys.ok ? ok(keys.value.entries.some((key) => key.endsWith(`-${build}.pom`))) : keys
  }
}
