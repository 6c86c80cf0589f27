/** Finds the modules of a release for `block`, `unblock` and `trash restore`. */
import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Release } from '../model/release.ts'
import { parseArtifactSelector, versionName } from '../model/selector.ts'
import type { Repositories } from '../repositories/repository.ts'
import { decodeEntryRecord } from '../store/entry-move.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { isMarkKey } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import { firstOf, streamVersions } from '../store/walk.ts'
import type { VersionSources } from '../store/whole-versions.ts'
import type { ItemFilter } from '../write/trash/trash.ts'
import { streamTrashItems, type TrashItem, trashPrefix } from '../write/trash/trash-index.ts'
import { findBuild, projectOf, readProjects } from './promotion/modules.ts'
import { type DeployedProject, releaseOf } from './promotion/release-members.ts'

type Parts = VersionSources & { readonly repositories: Repositories }

type Found = Promise<Result<Release | undefined, Refusal>>

/** Returns undefined unless `target` is a version that a hosted repository has. */
export async function findHostedRelease(parts: Parts, target: string): Found {
  const selector = parseArtifactSelector(target)
  if (!selector.ok || selector.value.version === undefined) return ok(undefined)
  const { artifactDirectory, version } = selector.value
  const modules = new Set<string>()
  for (const { name } of parts.repositories.hosted()) {
    const stored = await firstOf(streamVersions(parts.store, name, artifactDirectory, version))
    if (!stored.ok) return stored
    if (stored.value === undefined) continue
    const build = await findBuild(parts, name, target, { withModules: true })
    if (!build.ok) return build
    for (const each of build.value.artifactDirectories) modules.add(versionName(each, version))
  }
  return ok(modules.size > 0 ? [...modules] : undefined)
}

/** Finds the modules of the release that are among the `visible` items of the trash. */
export async function findTrashedRelease(parts: Parts, target: string, visible: ItemFilter): Found {
  const { store } = parts
  const selector = parseArtifactSelector(target)
  if (!selector.ok || selector.value.version === undefined) return ok(undefined)
  const { artifactDirectory, version } = selector.value
  const latestItems = new Map<string, TrashItem>()
  for await (const found of streamTrashItems(store)) {
    if (!found.ok) return found
    const { item } = found.value
    const isWholeVersion = item.path === `${item.artifactDirectory}/${version}`
    if (isWholeVersion && visible(item)) latestItems.set(item.artifactDirectory, item)
  }
  const namesOf = (directories: readonly string[]) =>
    directories.filter((each) => latestItems.has(each)).map((each) => versionName(each, version))
  if (latestItems.keys().every((each) => each === artifactDirectory)) {
    return ok(namesOf([artifactDirectory]))
  }
  // Modules that are not in the trash still join those that are.
  const projects = new Map<string, DeployedProject>()
  const repositories = new Set(Array.from(latestItems.values(), (item) => item.repository))
  for (const { name } of parts.repositories.hosted().filter((it) => repositories.has(it.name))) {
    const stored = await readProjects(parts, name, version)
    if (!stored.ok) return stored
    for (const project of stored.value) projects.set(project.artifactDirectory, project)
  }
  for (const [directory, item] of latestItems) {
    const project = await readTrashedProject(store, item, version)
    if (!project.ok) return project
    if (project.value !== undefined) projects.set(directory, project.value)
  }
  const members = releaseOf([artifactDirectory], [...projects.values()])
  return ok(namesOf(members.map((each) => each.artifactDirectory)))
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
  const [otherFile] = scanned.value.entries.flatMap((entry) => decodeEntryRecord(entry) ?? [])
  return otherFile
    ? projectOf(store, { artifactDirectory, version }, file, otherFile)
    : ok(undefined)
}
