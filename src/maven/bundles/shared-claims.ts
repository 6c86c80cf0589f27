/**
 * Transfers `aether claim share` settings to an air-gapped site, so that version ranges resolve the
 * same way there.
 */

import { ok, type Result } from '../../base/result.ts'
import type { VersionList } from '../../bundle-format/index.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import { type ClaimStore, isSharedWith, unclaimed } from '../policy/claims/claim-store.ts'
import { targetAt, withEnclosing } from '../policy/claims/claim-target.ts'
import type { Claims } from '../policy/claims/claims.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { ArtifactStore } from '../store/store.ts'

export type SharedClaimsParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly claims: Claims
  readonly claimStore: ClaimStore
  readonly audit: AuditRecorder
}

/**
 * Sets `isShared` on each version list whose artifact or groupId is shared with the list's proxy.
 */
export async function markShared(
  { repositories, claims }: SharedClaimsParts,
  lists: readonly VersionList[],
): Promise<Result<readonly VersionList[], Refusal>> {
  const marked: VersionList[] = []
  for (const list of lists) {
    const proxy = repositories.proxies().find(({ name }) => name === list.repository)
    if (proxy === undefined) {
      marked.push(list)
      continue
    }
    const found = await claims.find(withEnclosing(targetAt('artifact', list.path)))
    if (!found.ok) return found
    const isShared = found.value.some(({ entry }) => isSharedWith(entry, proxy))
    marked.push(isShared ? { ...list, isShared } : list)
  }
  return ok(marked)
}

/**
 * Shares the marked artifacts with their proxies. Online proxies are skipped, so that a bundle
 * never exposes a claimed artifact to an upstream.
 */
export async function importShares(
  parts: SharedClaimsParts,
  lists: readonly VersionList[],
  by: string,
): Promise<Result<void, Refusal>> {
  const { repositories, claims, claimStore, store, audit } = parts
  for (const { repository, path } of lists.filter(({ isShared }) => isShared)) {
    const proxy = repositories.proxies().find(({ name, offline }) => name === repository && offline)
    if (proxy === undefined) continue
    const target = targetAt('artifact', path)
    const found = await claims.find([target])
    if (!found.ok) return found
    if (found.value.some(({ entry }) => isSharedWith(entry, proxy))) continue
    // The claim may not exist yet, because the part with the hosted version may be imported later.
    const initial = found.value[0]?.entry ?? unclaimed({ repository, by, timeMs: store.nowMs() })
    const written = await claimStore.share(target, proxy, initial)
    if (!written.ok) return written
    await audit.record({ by, action: 'share', subject: `${target.name} with ${repository}` })
  }
  return ok(undefined)
}
