import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { isSnapshot } from '../model/version.ts'
import type { ProxyRepository } from './repository.ts'

/**
 * Why this upstream is never asked for the path, as a clause; undefined when it may be asked.
 * Decided by the settings alone: `offline`, and what is our own, are other matters.
 */
export function reasonNotToAsk(
  proxy: Pick<ProxyRepository, 'versions' | 'allow' | 'deny'>,
  layout: ArtifactPath | MetadataPath | OtherPath,
): string | undefined {
  const kind = versionKindOf(layout)
  if (kind !== undefined && proxy.versions !== 'any' && proxy.versions !== kind) {
    return `it serves ${proxy.versions} versions only`
  }
  if (isBelow(proxy.deny, layout)) return "the groupId is on the proxy's deny list"
  const isAllowed = proxy.allow.length === 0 || isBelow(proxy.allow, layout)
  return isAllowed ? undefined : "the groupId is not on the proxy's allow list"
}

/** Undefined for what belongs to no version, or to all. */
function versionKindOf(
  layout: ArtifactPath | MetadataPath | OtherPath,
): 'release' | 'snapshot' | undefined {
  if (layout.kind === 'metadata') return layout.level.kind === 'version' ? 'snapshot' : undefined
  if (layout.kind === 'other' && layout.version === undefined) return undefined
  const version = layout.kind === 'other' ? layout.version : layout.baseVersion
  return version !== undefined && isSnapshot(version) ? 'snapshot' : 'release'
}

/**
 * Whether the path is below one of the groupIds, by whole segments: `com.acme` is not above
 * `com.acmeevil`.
 */
export function isBelow(
  groupIds: readonly string[],
  { artifactDirectory }: { readonly artifactDirectory: string },
): boolean {
  return groupIds.some((each) =>
    `${artifactDirectory}/`.startsWith(`${each.replaceAll('.', '/')}/`),
  )
}
