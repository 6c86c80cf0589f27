/** Decides whether a group may ignore the outage or the rejected password of a member. */
import { parentOf } from '../model/selector.ts'
import { withCoordinates } from '../model/version-membership.ts'
import { type EvidenceParts, isGroupFetched } from '../policy/claims/claim-evidence.ts'
import { targetAt } from '../policy/claims/claim-target.ts'
import type { ProxyRepository, Repository } from '../repositories/repository.ts'
import { isBelow } from '../repositories/upstream-policy.ts'
import type { UpstreamCopies, UpstreamPath } from './upstream-copies.ts'

export type KnownAbsenceParts = EvidenceParts & { readonly copies: UpstreamCopies }

/**
 * Reports whether a group's member is known to lack a file: either its last response for the path
 * was "not found", however long ago, or its `exclusive` list shows that it has other groupIds.
 * Returns false if the evidence cannot be read.
 */
export async function isKnownToLack(
  parts: KnownAbsenceParts,
  { repository, layout }: { readonly repository: Repository; readonly layout: UpstreamPath },
  proxy: ProxyRepository,
): Promise<boolean> {
  if (repository.type !== 'group') return false
  const lastResponse = parts.copies.lastResponse(proxy, layout)
  if (lastResponse !== undefined) return lastResponse === 'missing'
  const { exclusive = [] } = proxy
  // An empty list marks a mirror, and a path without coordinates has no groupId.
  const path = layout.kind === 'other' ? withCoordinates(layout) : layout
  if (exclusive.length === 0 || path === undefined || isBelow(exclusive, path)) return false
  // The directory also exists if the member has supplied only a version list.
  const hasDirectory = await parts.tree.has(proxy.name, path.artifactDirectory)
  if (!hasDirectory.ok || hasDirectory.value) return false
  const group = targetAt('group', parentOf(path.artifactDirectory))
  const hasSupplied = await isGroupFetched(parts, group, [proxy])
  return hasSupplied.ok && !hasSupplied.value
}
