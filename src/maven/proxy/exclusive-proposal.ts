/** Finds the groupIds to propose for the `exclusive` setting of a proxy with credentials. */
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { type EvidenceParts, hasCopies } from '../policy/claims/claim-evidence.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { hasCredentials } from './classification.ts'

/** Limit on proposed groupIds. An upstream with more probably mirrors public libraries. */
const GROUPS_MAX = 10

/** Limit on examined directories, since every repository listing includes the proposal. */
const LOOKUPS_MAX = 100

/**
 * Reports whether the proxy has credentials but no `exclusive` setting. Such a proxy is treated as
 * exclusive for the artifacts that it has supplied.
 */
export function isImplicitlyExclusive(proxy: ProxyRepository): boolean {
  return proxy.exclusive === undefined && hasCredentials(proxy)
}

/**
 * Returns the proxy's allowed or cached groupIds, except those that other proxies have cached.
 * Returns none if they cannot all be determined, since a partial list would leave the rest
 * unprotected.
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
    if (!cached.some((has) => has.ok && has.value)) proposed.push(groupId)
  }
  return ok(proposed)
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
