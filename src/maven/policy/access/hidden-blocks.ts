/**
 * Hides the blocks on artifacts that a principal may not see. A block names its artifact, and its
 * reason may reveal more.
 */
import { ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Gav } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { mavenDirectoryOf, versionsContaining } from '../../model/version-membership.ts'
import type { Member, Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'
import type { Blocked, DownloadPolicy } from '../download-policy.ts'
import { artifactAt, mayUseFile } from './group-id.ts'

type Parts = { readonly repositories: Repositories; readonly tree: Tree }

/** Reports whether the principal may see a block on the artifact in `artifactDirectory`. */
export function maySeeBlockOn(
  parts: Parts,
  principal: Principal,
  artifactDirectory: string,
): Promise<Result<boolean, Refusal>> {
  const artifact = artifactAt(artifactDirectory)
  return isVisible(parts, artifactDirectory, ({ name }) =>
    principal.may('read', { repository: name, ...artifact }),
  )
}

/** Returns the block on a library's version or on its jar, unless it is hidden. */
export async function visibleBlockOn(
  parts: Parts & { readonly policy: DownloadPolicy },
  principal: Principal,
  library: Gav & { readonly sha1?: string | undefined },
): Promise<Result<Blocked, Refusal>> {
  const { version, sha1 } = library
  const directory = artifactDirectoryOf(library)
  const block = parts.policy.blockOnVersion(directory, version, sha1 ? [{ sha1 }] : [])
  if (block === undefined) return ok(undefined)
  const isVisible = await maySeeBlockOn(parts, principal, directory)
  return isVisible.ok ? ok(isVisible.value ? block : undefined) : isVisible
}

/** Replaces a read error with "not found" if it would reveal a hidden block. */
export async function withoutHiddenBlock(
  parts: Parts,
  principal: Principal,
  { name, layout }: { readonly name: string; readonly layout: LayoutPath },
  error: Refusal,
): Promise<Refusal> {
  if (error.kind !== 'blocked' || principal.may('read')) return error
  const file = layout.kind === 'checksum' ? layout.target : layout
  const mayRead = (member: Member) => mayUseFile(principal, 'read', member.name, file)
  const versions = versionsContaining(file)
  const locations = versions.length > 0 ? versions : [file]
  for (const { artifactDirectory } of locations) {
    const visible = await isVisible(parts, artifactDirectory, mayRead)
    if (!visible.ok) return visible.error
    if (!visible.value) return refusal('not-found', `'${name}' has no ${file.path}.`)
  }
  return error
}

/**
 * Reports whether the artifact is visible. An artifact that was ever deployed here requires read
 * access to a repository that has or had it, so deleting it does not reveal its block. For other
 * artifacts, read access to at least one repository is enough.
 */
async function isVisible(
  { repositories, tree }: Parts,
  artifactDirectory: string,
  mayRead: (member: Member) => boolean,
): Promise<Result<boolean, Refusal>> {
  const members = [...repositories.hosted(), ...repositories.proxies()]
  if (!members.some(mayRead)) return ok(false)
  const holders: Member[] = []
  for (const directory of directoryVariantsOf(artifactDirectory)) {
    for (const member of members) {
      const has = await tree.has(member.name, directory)
      if (!has.ok) return has
      if (has.value) holders.push(member)
    }
  }
  const wasDeployed = holders.some(({ type }) => type !== 'proxy')
  return ok(holders.some(mayRead) || !wasDeployed)
}

/** Returns the artifact's directories in the Maven and Ivy layouts. A block covers both. */
function directoryVariantsOf(artifactDirectory: string): ReadonlySet<string> {
  // Ivy keeps the dots of the groupId, so every slash except the last becomes a dot.
  const ivyDirectory = artifactDirectory.replace(/\/(?=.*\/)/g, '.')
  return new Set([artifactDirectory, mavenDirectoryOf(artifactDirectory), ivyDirectory])
}
