/** Finds the modules of a release for `block`, `unblock` and `trash restore`. */
import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import { organisationAt } from '../model/organisation.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Release } from '../model/release.ts'
import { parentOf, parseArtifactSelector, versionName } from '../model/selector.ts'
import type { Repositories } from '../repositories/repository.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { isMarkKey } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import { firstOf, streamVersions } from '../store/walk.ts'
import type { VersionSources } from '../store/whole-versions.ts'
import type { ItemFilter } from '../write/trash/trash.ts'
import { streamTrashItems, type TrashItem, trashPrefix } from '../write/trash/trash-index.ts'
import { findBuild, findRootOfBuild, projectOf } from './promotion/modules.ts'
import { type Project, reactorOf } from './promotion/reactor.ts'

type Parts = VersionSources & { readonly repositories: Repositories }

type Found = Promise<Result<Release | undefined, Refusal>>

/** Returns undefined unless `target` is a version that a hosted repository has. */
export async function findHostedRelease(parts: Parts, target: string): Found {
  const selector = parseArtifactSelector(target)
  if (!selector.ok || selector.value.version === undefined) return ok(undefined)
  const { artifactDirectory, version } = selector.value
  let release: Release | undefined
  for (const { name } of parts.repositories.hosted()) {
    const stored = await firstOf(streamVersions(parts.store, name, artifactDirectory, version))
    if (!stored.ok) return stored
    if (stored.value === undefined) continue
    const top = await findRootOfBuild(parts.store, name, artifactDirectory, version)
    if (!top.ok) return top
    const root = versionName(top.value, version)
    const whole = await findBuild(parts, name, root, { withModules: true })
    if (!whole.ok) return whole
    const own =
      root === target ? whole : await findBuild(parts, name, target, { withModules: true })
    if (!own.ok) return own
    const union = (earlier: readonly string[] = [], directories: readonly string[]) => [
      ...new Set([...earlier, ...directories.map((each) => versionName(each, version))]),
    ]
    release = {
      root: root === target ? (release?.root ?? root) : root,
      modules: union(release?.modules, own.value.artifactDirectories),
      all: union(release?.all, whole.value.artifactDirectories),
    }
  }
  return ok(release)
}

/**
 * Finds the release among the `visible` items of the trash. `modules` and `all` have only versions
 * that are in the trash, so they may lack `target` and `root`.
 */
export async function findTrashedRelease(
  { store }: Parts,
  target: string,
  visible: ItemFilter,
): Found {
  const selector = parseArtifactSelector(target)
  if (!selector.ok || selector.value.version === undefined) return ok(undefined)
  const { artifactDirectory, version } = selector.value
  const organisation = organisationAt(parentOf(artifactDirectory))
  const latestItems = new Map<string, TrashItem>()
  for await (const found of streamTrashItems(store)) {
    if (!found.ok) return found
    const { item } = found.value
    const isWholeVersion = item.path === `${item.artifactDirectory}/${version}`
    if (!isWholeVersion || organisationAt(parentOf(item.artifactDirectory)) !== organisation)
      continue
    if (visible(item)) latestItems.set(item.artifactDirectory, item)
  }
  const projects = new Map<string, Project>()
  for (const [directory, item] of latestItems) {
    const project = await readTrashedProject(store, item, version)
    if (!project.ok) return project
    projects.set(directory, project.value)
  }
  // A parent that is not in the trash still joins its children.
  for (const { parent } of projects.values()) {
    if (parent === undefined || projects.has(parent)) continue
    projects.set(parent, { artifactDirectory: parent, parent: undefined, modules: [] })
  }
  // A set ends the loop if parents form a cycle.
  const lineage = new Set([artifactDirectory])
  for (const each of lineage) lineage.add(projects.get(each)?.parent ?? each)
  const top = [...lineage].at(-1) ?? artifactDirectory
  const modulesOf = (directory: string) =>
    reactorOf([directory], [...projects.values()])
      .artifactDirectories.filter((each) => latestItems.has(each))
      .map((each) => versionName(each, version))
  const root = versionName(top, version)
  return ok({ root, modules: modulesOf(artifactDirectory), all: modulesOf(top) })
}

async function readTrashedProject(store: ArtifactStore, item: TrashItem, version: string) {
  const { repository, artifactDirectory } = item
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const prefix = trashPrefix(item)
  const scanned = await store.scan(partitionKey, prefix, (entry) => entry)
  if (!scanned.ok) return scanned
  const pom = scanned.value.entries.findLast(({ sortKey }) => {
    const layout = isMarkKey(sortKey) ? undefined : parseLayout(sortKey.slice(prefix.length))
    if (layout?.kind !== 'artifact') return false
    return layout.coordinates.extension === 'pom' && layout.coordinates.classifier === undefined
  })
  const file = pom && { place: { partitionKey, path: pom.sortKey }, stored: store.decode(pom) }
  return projectOf(store, { artifactDirectory, version }, file)
}
