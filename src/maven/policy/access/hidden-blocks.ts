/**
 * A block names an artifact, and its reason may say more. Neither shows if the artifact is hidden.
 */
import { ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { mavenDirectoryOf, versionsContaining } from '../../model/version-membership.ts'
import type { Member, Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'
import { artifactAt, mayUseFile } from './group-id.ts'

type Parts = { readonly repositories: Repositories; readonly tree: Tree }

/** Whether the principal may know of a block on the artifact in `artifactDirectory`. */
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

/** The refusal of a read in the repository `name`, as a miss if it tells of a hidden block. */
export async function withoutHiddenBlock(
  parts: Parts,
  principal: Principal,
  { name, layout }: { readonly name: string; readonly layout: LayoutPath },
  why: Refusal,
): Promise<Refusal> {
  if (why.kind !== 'blocked' || principal.may('read')) return why
  const file = layout.kind === 'checksum' ? layout.target : layout
  const mayRead = (member: Member) => mayUseFile(principal, 'read', member.name, file)
  const versions = versionsContaining(file)
  for (const { artifactDirectory } of versions.length > 0 ? versions : [file]) {
    const visible = await isVisible(parts, artifactDirectory, mayRead)
    if (!visible.ok) return visible.error
    if (!visible.value) return refusal('not-found', `'${name}' has no ${file.path}.`)
  }
  return why
}

/**
 * An artifact that was ever deployed here is visible only where it is or was stored, so deleting it
 * does not reveal its block. Any other is visible to whoever could get it.
 */
async function isVisible(
  { repositories, tree }: Parts,
  artifactDirectory: string,
  mayRead: (member: Member) => boolean,
): Promise<Result<boolean, Refusal>> {
  const members = [...repositories.hosted(), ...repositories.proxies()]
  if (!members.some(mayRead)) return ok(false)
  const holders: Member[] = []
  for (const directory of spellingsOf(artifactDirectory)) {
    for (const member of members) {
      const has = await tree.has(member.name, directory)
      if (!has.ok) return has
      if (has.value) holders.push(member)
    }
  }
  return ok(holders.some(mayRead) || holders.every(({ type }) => type === 'proxy'))
}

/** Returns the artifact's directories in the layouts of Maven and Ivy. A block covers both. */
function spellingsOf(artifactDirectory: string): ReadonlySet<string> {
  const ofIvy = artifactDirectory.replace(/\/(?=.*\/)/g, '.')
  return new Set([artifactDirectory, mavenDirectoryOf(artifactDirectory), ofIvy])
}
