/** Which groupId decides who may use a path. Undefined asks for a right on the whole repository. */
import type { LayoutPath } from '../model/layout.ts'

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
      return groupIdOfDirectory(layout.home)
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

/** The groupId of the artifact whose directory this is, if it is one's. */
export function groupIdOfArtifactAt(home: string): string | undefined {
  return groupIdOfDirectory(home.slice(0, Math.max(0, home.lastIndexOf('/'))))
}
