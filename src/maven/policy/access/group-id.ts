/**
 * Maps a path to the groupId whose permissions apply to it. If that groupId is undefined, access
 * requires a permission on the whole repository.
 */
import type { Action, Principal, Target } from '../../../slice/index.ts'
import type { LayoutPath } from '../../model/layout.ts'

/** Reports whether a permission on the file's group or artifact allows the action. */
export function mayUseFile(
  principal: Principal,
  action: Action,
  repository: string | undefined,
  layout: LayoutPath,
): boolean {
  if (principal.may(action, { repository, groupId: groupIdOfFile(layout) })) return true
  const artifact = artifactOfFile(layout)
  if (artifact === undefined) return false
  const { groupId, artifactId } = artifact
  return principal.may(action, { repository, groupId, artifactId })
}

/**
 * Returns the file's artifact. Undefined for files outside Maven's layout, and for metadata that
 * can only belong to a group.
 */
function artifactOfFile(layout: LayoutPath): Target | undefined {
  switch (layout.kind) {
    case 'artifact':
      return layout.coordinates
    case 'checksum':
      return artifactOfFile(layout.target)
    case 'metadata':
      return layout.level.kind === 'version' ? layout.level : layout.level.artifact
    case 'other':
      return undefined
  }
}

/**
 * Returns the file's groupId. Metadata that may belong to a group or an artifact counts as a
 * group's.
 */
export function groupIdOfFile(layout: LayoutPath): string | undefined {
  switch (layout.kind) {
    case 'artifact':
      return layout.coordinates.groupId
    case 'checksum':
      return groupIdOfFile(layout.target)
    case 'metadata':
      if (layout.level.kind === 'version') return layout.level.groupId
      return layout.level.groupId ?? layout.level.artifact?.groupId
    case 'other':
      return groupIdOfDirectory(layout.artifactDirectory)
  }
}

/**
 * Returns the longest groupId that can contain the directory. Group directories have no dot, so the
 * first name with a dot is an artifact, or a version if it begins with a digit. At the top level it
 * is an Ivy organisation.
 */
export function groupIdOfDirectory(directory: string): string | undefined {
  const names = directory.split('/')
  const dottedIndex = names.findIndex((name) => name.includes('.'))
  if (dottedIndex === 0) return names[0]
  if (dottedIndex < 0) return names.join('.') || undefined
  const isVersion = /^\d/.test(names[dottedIndex] ?? '')
  const artifactIndex = isVersion ? dottedIndex - 1 : dottedIndex
  return names.slice(0, artifactIndex).join('.') || undefined
}

/** Interprets a directory as an artifact directory, and returns its permission target. */
export function artifactAt(artifactDirectory: string): Target {
  const slash = artifactDirectory.lastIndexOf('/')
  const parent = artifactDirectory.slice(0, Math.max(0, slash))
  // A parent whose path has a dot is not a group directory, so its children are not artifacts.
  const artifactId = parent.includes('.') ? undefined : artifactDirectory.slice(slash + 1)
  return { groupId: groupIdOfDirectory(parent), artifactId }
}
