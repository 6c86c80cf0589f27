/** What a proxy may ask for and serve: "Dependency confusion" in proxy-repositories.md. */
import { groupOf, isInGroup, PROXY } from '../universe.ts'
import type { Site, Stored } from './site.ts'

/** A claim on an artifact and `private_groups` always hold; one on a group yields to `allow` and imports. */
export function mayAskUpstream(site: Site, artifact: string): boolean {
  if (site.claims.has(artifact) || isPrivate(site, artifact)) return false
  if (site.repositories.central.allow.length > 0) return isAllowed(site, artifact)
  const isBrought = site.filesAt({ repository: PROXY, artifact }).some(({ by }) => by !== undefined)
  return isBrought || !site.claims.has(groupOf(artifact))
}

export function isStopped(site: Site, file: Stored): boolean {
  return isPrivateCopy(site, file) || (file.repository === PROXY && !isAllowed(site, file.artifact))
}

/** `private_groups` stops what builds have fetched, not what an administrator or a bundle brought. */
function isPrivateCopy(site: Site, file: Stored): boolean {
  return file.by === undefined && isPrivate(site, file.artifact)
}

function isAllowed(site: Site, artifact: string): boolean {
  const { allow } = site.repositories.central
  return allow.length === 0 || allow.some((groupId) => isInGroup(artifact, groupId))
}

function isPrivate(site: Site, artifact: string): boolean {
  return site.privateGroups.some((groupId) => isInGroup(artifact, groupId))
}
