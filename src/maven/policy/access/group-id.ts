/** Which groupId decides who may use a path. Undefined asks for a right on the whole repository. */
import type { Action, Principal, Target } from '../../../slice/index.ts'
import type { LayoutPath } from '../../model/layout.ts'

/** Whether the principal may do this to a file, by a right on its group or on its artifact. */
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

/** Undefined for a file outside Maven's layout, and for metadata that can only be a group's. */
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

/** Metadata that can be a group's as well as an artifact's counts as the group's. */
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
 * The longest groupId that the directory can lie in. No directory of a group has a dot, so the
 * first one with a dot is an artifact's, or a version's if it begins with a digit. At the top it
 * is an organisation of Ivy.
 */
export function groupIdOfDirectory(directory: string): string | undefined {
  const names = directory.split('/')
  const dotted = names.findIndex((name) => name.includes('.'))
  if (dotted === 0) return names[0]
  if (dotted < 0) return names.join('.') || undefined
  const isVersion = /^\d/.test(names[dotted] ?? '')
  return names.slice(0, isVersion ? dotted - 1 : dotted).join('.') || undefined
}

/** The artifact whose directory this is, if it is one's. */
export function artifactAt(artifactDirectory: string): Target {
  const slash = artifactDirectory.lastIndexOf('/')
  const parent = artifactDirectory.slice(0, Math.max(0, slash))
  // Below a directory with a dot there is no artifact, and only the group decides.
  const artifactId = parent.includes('.') ? undefined : artifactDirectory.slice(slash + 1)
  return { groupId: groupIdOfDirectory(parent), artifactId }
}
