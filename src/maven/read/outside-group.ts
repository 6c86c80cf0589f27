/** Explains a group's 404 for a file that a hosted repository outside the group has. */
import type { Principal } from '../../slice/index.ts'
import type { ArtifactPath, LayoutPath, MetadataPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { findReadableFor } from '../policy/access/readable.ts'
import { type HostedRepository, membersOf, type Repositories } from '../repositories/repository.ts'
import type { LocationIndex } from '../store/location-index.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Reader } from './reader.ts'

export type OutsideGroupParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly locations: LocationIndex
  readonly reader: Reader
}

/** Returns a 404 that names the repository, if the principal can download the file from it. */
export async function explainOutsideGroup(
  parts: OutsideGroupParts,
  principal: Principal,
  { name, layout }: { readonly name: string; readonly layout: LayoutPath },
): Promise<Refusal | undefined> {
  const { repositories, reader } = parts
  if (layout.kind !== 'artifact' && layout.kind !== 'metadata') return undefined
  const group = repositories.find(name)
  if (!group.ok || group.value.type !== 'group') return undefined
  const members = new Set(membersOf(group.value).map((member) => member.name))
  const outside = repositories.hosted().filter((each) => !each.adminOnly && !members.has(each.name))
  for (const hosted of await likelyHolders(parts, outside, layout)) {
    const readable = await findReadableFor(parts, principal, hosted.name, layout)
    if (!readable.ok) continue
    const found =
      layout.kind === 'metadata'
        ? await reader.metadata(readable.value, layout)
        : await reader.file(readable.value, layout)
    if (!found.ok) continue
    const detail = `'${name}' has no ${layout.path}. It is in '${hosted.name}', which is not a member of '${name}'. If your POM names that repository, run aether setup maven --write in the project.`
    return { ...refusal('not-found', detail), summary: `it is only in ${hosted.name}` }
  }
  return undefined
}

/** Builds cause many 404s, so the location index keeps them from reading every repository. */
async function likelyHolders(
  { locations, store }: OutsideGroupParts,
  outside: readonly HostedRepository[],
  layout: ArtifactPath | MetadataPath,
): Promise<readonly HostedRepository[]> {
  if (outside.length === 0) return []
  const isSnapshot =
    layout.kind === 'artifact' ? layout.snapshot !== undefined : layout.level.kind === 'version'
  // The index lists only releases.
  if (isSnapshot) return outside.filter(({ versions }) => versions !== 'release')
  const { artifactDirectory } = layout
  const cached = await store.withoutBlocking(() => locations.peek(artifactDirectory))
  const read = cached === undefined ? await locations.read(artifactDirectory) : undefined
  const holders = cached ?? (read?.ok ? read.value : [])
  return outside.filter(({ name }) => holders.includes(name))
}
