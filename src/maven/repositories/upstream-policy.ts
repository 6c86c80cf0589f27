import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { isSnapshot } from '../model/version.ts'
import type { ExclusiveGroup, ProxyRepository } from './repository.ts'

/**
 * Returns the reason, as a clause, why the proxy's settings forbid requesting the path from its
 * upstream, or undefined if they allow it. Does not consider `offline`, claims or private groups.
 */
export function reasonNotToRequest(
  proxy: Pick<ProxyRepository, 'name' | 'versions' | 'allow' | 'deny' | 'exclusiveGroups'>,
  layout: ArtifactPath | MetadataPath | OtherPath,
): string | undefined {
  const kind = versionKindOf(layout)
  if (kind !== undefined && proxy.versions !== 'any' && proxy.versions !== kind) {
    return `it serves ${proxy.versions} versions only`
  }
  return (
    reasonToExcludeGroup(proxy, layout) ??
    (exclusiveElsewhere(proxy, layout) && 'the groupId is exclusive to another proxy')
  )
}

/** Returns the reason, as a clause, why `allow` or `deny` excludes the path, also from the cache. */
export function reasonToExcludeGroup(
  proxy: Pick<ProxyRepository, 'allow' | 'deny'>,
  layout: { readonly artifactDirectory: string },
): string | undefined {
  if (isBelow(proxy.deny, layout)) return "the groupId is on the proxy's deny list"
  const isAllowed = proxy.allow.length === 0 || isBelow(proxy.allow, layout)
  return isAllowed ? undefined : "the groupId is not on the proxy's allow list"
}

/** Finds the `exclusive` entry that excludes this proxy. The most specific groupId decides. */
export function exclusiveElsewhere(
  { name, exclusiveGroups }: Pick<ProxyRepository, 'name' | 'exclusiveGroups'>,
  path: { readonly artifactDirectory: string },
): ExclusiveGroup | undefined {
  const nearest = exclusiveGroups?.find(({ groupId }) => isBelow([groupId], path))
  if (nearest === undefined) return undefined
  const includesThisProxy = exclusiveGroups?.some(
    ({ groupId, proxy }) => groupId === nearest.groupId && proxy === name,
  )
  return includesThisProxy ? undefined : nearest
}

/** Returns the path's kind of version, or undefined if it is not specific to one version. */
function versionKindOf(
  layout: ArtifactPath | MetadataPath | OtherPath,
): 'release' | 'snapshot' | undefined {
  if (layout.kind === 'metadata') return layout.level.kind === 'version' ? 'snapshot' : undefined
  const version = layout.kind === 'other' ? layout.version : layout.baseVersion
  if (version === undefined) return undefined
  return isSnapshot(version) ? 'snapshot' : 'release'
}

/**
 * Reports whether the path is below one of the groupIds. Whole segments are compared, so `com.acme`
 * does not match `com.acmeevil`.
 */
export function isBelow(
  groupIds: readonly string[],
  { artifactDirectory }: { readonly artifactDirectory: string },
): boolean {
  return groupIds.some((each) =>
    `${artifactDirectory}/`.startsWith(`${each.replaceAll('.', '/')}/`),
  )
}
