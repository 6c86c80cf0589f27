/** The URLs of the developers' pages, which stay as they are: people share them. */
import type { Crumb } from '../components/page.tsx'
import { encodePath, href } from '../location.ts'

export type ArtifactId = { readonly groupId: string; readonly artifactId: string }

export function artifactHref(
  { groupId, artifactId }: ArtifactId,
  version?: string,
  repository = '',
): string {
  const query = repository === '' ? '' : href`?repository=${repository}`
  return href`/artifacts/${groupId}/${artifactId}` + (version ? href`/${version}` : '') + query
}

/** The link to `group:artifact` or `group:artifact:version`. */
export function coordinatesHref(coordinates: string, repository = ''): string {
  const [groupId = '', artifactId = '', version] = coordinates.split(':')
  return artifactHref({ groupId, artifactId }, version, repository)
}

/** The page of what a block names: a version, the versions of an artifact, or a search. */
export function blockedHref(target: string): string {
  const [, checksum] = /^sha(?:1|256):([0-9a-f]+)$/.exec(target) ?? []
  if (checksum !== undefined) return href`/search?q=${checksum}`
  const [groupId = '', artifactId = '', version] = target.split(':')
  const isOne = version !== undefined && !/^[[(]/.test(version)
  return isOne ? coordinatesHref(target) : `${artifactHref({ groupId, artifactId })}?tab=versions`
}

export function browseHref(path: string, repository = ''): string {
  const query = repository === '' ? '' : href`?repository=${repository}`
  return `/browse${path === '' ? '' : `/${encodePath(path)}`}${query}`
}

/** The top of the tree, and each directory on the way to the last of `segments`. */
export function browseCrumbs(segments: readonly string[], repository = ''): Crumb[] {
  const below = segments.map((label, at) => ({
    label,
    href: browseHref(segments.slice(0, at + 1).join('/'), repository),
  }))
  return [{ label: 'Browse', href: browseHref('', repository) }, ...below]
}

/** Where the node serves a file. */
export function filePath(repository: string, path: string): string {
  return `/repository/${encodeURIComponent(repository)}/${encodePath(path)}`
}

/** The page that shows a file. */
export function fileHref(repository: string, path: string): string {
  return `/files/${encodeURIComponent(repository)}/${encodePath(path)}`
}
