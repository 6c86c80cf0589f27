/** Finds the groupIds to propose for the `exclusive` setting of a proxy with credentials. */

import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import { organisationAt } from '../model/organisation.ts'
import type { Refusal } from '../model/refusal.ts'
import { type EvidenceParts, firstFile, hasCopies } from '../policy/claims/claim-evidence.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { hasCredentials } from './classification.ts'

/** Limit on proposed groupIds. An upstream with more probably mirrors public libraries. */
const GROUPS_MAX = 10

/** Limit on examined directories, since every repository listing includes the proposal. */
const LOOKUPS_MAX = 100

/** Artifacts per groupId that are checked for patched versions. A vendor patches only a few. */
const SAMPLED_ARTIFACTS_MAX = 5

/** A public version with an unusual suffix, such as `1.0-acme`. */
const PATCHED_VERSION = /^[\d.]+[-.](?!(?:alpha|beta|m|rc|final|release|snapshot)(?![a-z]))[a-z]/i

/**
 * Reports whether the proxy has credentials but no `exclusive` setting. Such a proxy is treated as
 * exclusive for the artifacts that it has supplied.
 */
export function isImplicitlyExclusive(proxy: ProxyRepository): boolean {
  return proxy.exclusive === undefined && hasCredentials(proxy)
}

/**
 * Reports whether the proxy is limited to groupIds that other proxies may supply too. A proxy of
 * SNAPSHOTs does not count, since their releases are meant to come from elsewhere.
 */
export function isAllowedButShared(
  proxy: ProxyRepository,
  all: readonly ProxyRepository[],
): boolean {
  if (proxy.exclusive !== undefined || proxy.versions === 'snapshot') return false
  return proxy.allow.length > 0 && all.length > 1
}

/**
 * Returns the proxy's allowed or cached groupIds, except those that other proxies have cached.
 * Returns none if they cannot all be determined, or if one may be public, since a partial list
 * would leave the rest unprotected.
 */
export async function exclusiveProposal(
  parts: EvidenceParts,
  proxy: ProxyRepository,
): Promise<Result<readonly string[], Refusal>> {
  const candidates = proxy.allow.length > 0 ? ok(proxy.allow) : await cachedGroups(parts, proxy)
  if (!candidates.ok) return candidates
  const others = parts.repositories.proxies().filter(({ name }) => name !== proxy.name)
  const proposed: string[] = []
  for (const groupId of candidates.value) {
    const directory = groupId.replaceAll('.', '/')
    const cached = await Promise.all(others.map(({ name }) => parts.tree.has(name, directory)))
    const failed = cached.find((has) => !has.ok)
    if (failed !== undefined) return failed
    if (cached.some((has) => has.ok && has.value)) continue
    const isDoubtful = await mayBePublic(parts, proxy, directory)
    if (!isDoubtful.ok) return isDoubtful
    if (isDoubtful.value) return ok([])
    proposed.push(groupId)
  }
  return ok(proposed)
}

/**
 * Reports whether a groupId that no other proxy has cached may still be a public library's: another
 * proxy has supplied a related groupId, or this proxy has supplied a patched version.
 */
async function mayBePublic(
  { store, tree, repositories }: EvidenceParts,
  { name: repository }: ProxyRepository,
  directory: string,
): Promise<Result<boolean, Refusal>> {
  const owner = organisationAt(directory).replaceAll('.', '/')
  for (const { name } of repositories.proxies().filter((each) => each.name !== repository)) {
    const hasRelated = await tree.has(name, owner)
    if (!hasRelated.ok || hasRelated.value) return hasRelated
  }
  const names = await tree.directories(repository, directory, SAMPLED_ARTIFACTS_MAX)
  if (!names.ok) return names
  for (const name of names.value) {
    const key = { repository, artifactDirectory: `${directory}/${name}` }
    const file = await firstFile(store, key, 'artifact')
    if (!file.ok) return file
    const layout = file.value && parseLayout(file.value.sortKey)
    if (layout?.kind === 'artifact' && PATCHED_VERSION.test(layout.baseVersion)) return ok(true)
  }
  return ok(false)
}

/** Returns the topmost groupIds with cached artifacts, or none if the search exceeds a limit. */
async function cachedGroups(
  { store, tree }: EvidenceParts,
  { name: repository }: ProxyRepository,
): Promise<Result<readonly string[], Refusal>> {
  const groups: string[] = []
  const pending = ['']
  let lookups = 0
  for (let directory = pending.pop(); directory !== undefined; directory = pending.pop()) {
    const names = await tree.directories(repository, directory, LOOKUPS_MAX)
    if (!names.ok) return names
    const children = names.value.map((name) => (directory === '' ? name : `${directory}/${name}`))
    let isGroup = false
    for (const artifactDirectory of children) {
      lookups += 1
      if (lookups >= LOOKUPS_MAX) return ok([])
      const isArtifact = await hasCopies(store, { repository, artifactDirectory })
      if (!isArtifact.ok) return isArtifact
      isGroup = isArtifact.value
      if (isGroup) break
    }
    if (isGroup) groups.push(directory.replaceAll('/', '.'))
    else pending.push(...children)
    if (groups.length > GROUPS_MAX) return ok([])
  }
  return ok(groups.sort())
}
