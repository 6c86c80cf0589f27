/** Builds the URLs of the developer pages. Users share these URLs, so keep them stable. */
import type { Crumb } from '../components/page.tsx'
import { encodePath, href } from '../location.ts'

export type ArtifactId = { readonly groupId: string; readonly artifactId: string }

export function artifactHref(
  { groupId, artifactId }: ArtifactId,
  version?: string,
  repository = '',
): string {
  const versionSegment = version ? href`/${version}` : ''
  return href`/artifacts/${groupId}/${artifactId}` + versionSegment + repositoryQuery(repository)
}

function repositoryQuery(repository: string): string {
  return repository === '' ? '' : href`?repository=${repository}`
}

/** Matches the opening bracket of a Maven version range, such as `[1.0,2.0)`. */
const VERSION_RANGE = /^[[(]/

/** Returns the page URL of `group:artifact` or `group:artifact:version`. */
export function coordinatesHref(coordinates: string, repository = ''): string {
  const [groupId = '', artifactId = '', version] = coordinates.split(':')
  return artifactHref({ groupId, artifactId }, version, repository)
}

/**
 * Returns the page URL for a block's target: the version's page, the artifact's version list, or a
 * search for the checksum.
 */
export function blockedHref(target: string): string {
  const [, checksum] = /^sha(?:1|256):([0-9a-f]+)$/.exec(target) ?? []
  if (checksum !== undefined) return href`/search?q=${checksum}`
  const [groupId = '', artifactId = '', version] = target.split(':')
  const isExactVersion = version !== undefined && !VERSION_RANGE.test(version)
  return isExactVersion
    ? coordinatesHref(target)
    : `${artifactHref({ groupId, artifactId })}?tab=versions`
}

export function browseHref(path: string, repository = ''): string {
  const page = path === '' ? '/browse' : `/browse/${encodePath(path)}`
  return page + repositoryQuery(repository)
}

/** Returns breadcrumbs for the root and for each directory in `segments`. */
export function browseCrumbs(segments: readonly string[], repository = ''): Crumb[] {
  const directories = segments.map((label, index) => ({
    label,
    href: browseHref(segments.slice(0, index + 1).join('/'), repository),
  }))
  return [{ label: 'Browse', href: browseHref('', repository) }, ...directories]
}

/** Returns the URL path at which the node serves a file. */
export function filePath(repository: string, path: string): string {
  return `/repository/${encodeURIComponent(repository)}/${encodePath(path)}`
}

/** Returns the URL of the console page that shows a file. */
export function fileHref(repository: string, path: string): string {
  return `/files/${encodeURIComponent(repository)}/${encodePath(path)}`
}

/** Returns the permanent URL path at which the node serves a version's Javadoc. */
export function javadocPath({ groupId, artifactId }: ArtifactId, version: string): string {
  return href`/javadoc/${groupId}/${artifactId}/${version}/`
}
