/**
 * Determines which version a file belongs to. A version consists of all files in and below its
 * directory, whatever their names. `store/whole-versions.ts` reads them by the same rule.
 */

import type { Gav } from './coordinates.ts'
import { type ArtifactPath, type LayoutPath, parseLayout } from './layout.ts'
import { parentOf } from './selector.ts'

export type VersionRef = { readonly artifactDirectory: string; readonly version: string }

/** Matches `1.0`, `v2` and `main-SNAPSHOT`, but not the group `3rdparty`. */
const VERSION_NUMBER = /^v?\d+(?:[.+_-]|$)|-SNAPSHOT$/

/** The Scala and sbt versions in a plugin's directory name, as in `tool_2.12_1.0`. */
const SBT_SUFFIX = /_\d[\d.]*_\d[\d.]*$/

/** Minimum number of directories above a version: one for the group and one for the artifact. */
const VERSION_DEPTH_MIN = 2

export function isVersionNumber(name: string): boolean {
  return VERSION_NUMBER.test(name)
}

/** Returns the versions that may contain the file. Only a Maven file name is unambiguous. */
export function versionsContaining(layout: LayoutPath): readonly VersionRef[] {
  const { artifactDirectory } = layout
  switch (layout.kind) {
    case 'artifact':
      return [{ artifactDirectory, version: layout.baseVersion }]
    case 'checksum':
      return versionsContaining(layout.target)
    case 'metadata':
      if (layout.level.kind !== 'version') return []
      return [{ artifactDirectory, version: layout.level.baseVersion }]
    case 'other':
      return versionsAt(artifactDirectory)
  }
}

/**
 * Returns the version that the file most likely belongs to, or undefined if its path shows no
 * version. Unlike `versionsContaining`, it chooses one candidate for an ambiguous path.
 */
export function versionOfFile(layout: LayoutPath): VersionRef | undefined {
  if (layout.kind !== 'other') return versionsContaining(layout)[0]
  if (layout.version !== undefined)
    return { artifactDirectory: parentOf(layout.artifactDirectory), version: layout.version }
  return likeliestVersionAt(layout.artifactDirectory)
}

function likeliestVersionAt(directory: string): VersionRef | undefined {
  const numbered = versionsAt(directory).filter(({ version }) => isVersionNumber(version))
  // Prefer a name with a dot, because a group directory never has one.
  return numbered.find(({ version }) => version.includes('.')) ?? numbered[0]
}

/**
 * Returns the versions that may contain the non-Maven files of a directory, outermost first. If no
 * directory on the path is a version number, any of them may be a version such as `Final`.
 */
export function versionsAt(directory: string): readonly VersionRef[] {
  const names = directory.split('/')
  const all = names.slice(VERSION_DEPTH_MIN).map((version, at) => ({
    artifactDirectory: names.slice(0, VERSION_DEPTH_MIN + at).join('/'),
    version,
  }))
  const numbered = all.filter(({ version }) => isVersionNumber(version))
  return numbered.length > 0 ? numbered : all
}

/**
 * Reports whether a directory belongs to `owner.version`, or to any version of the owner's artifact
 * if `owner.version` is undefined.
 */
export function isDirectoryOf(
  owner: { readonly artifactDirectory: string; readonly version: string | undefined },
  directory: string,
): boolean {
  return versionsAt(directory).some(({ artifactDirectory, version }) => {
    if (artifactDirectory !== owner.artifactDirectory) return false
    return owner.version === undefined || version === owner.version
  })
}

/**
 * Reports whether a version, or a directory's files outside Maven's layout, belong to the group in
 * `groupDirectory` or to a subgroup. The artifact `com.acme:shop` shares its directory with the
 * group `com.acme.shop`, but is not in that group.
 */
export function isInGroup(
  groupDirectory: string,
  {
    artifactDirectory,
    version,
  }: { readonly artifactDirectory: string; readonly version?: string | undefined },
): boolean {
  const owner =
    version === undefined ? likeliestVersionAt(artifactDirectory) : { artifactDirectory }
  const group = owner === undefined ? artifactDirectory : parentOf(owner.artifactDirectory)
  return `${group}/`.startsWith(`${groupDirectory}/`)
}

/** Converts Ivy's `com.acme/lib` to Maven's `com/acme/lib`. */
export function mavenDirectoryOf(artifactDirectory: string): string {
  return artifactDirectory.replace(/^[^/]*/, (organisation) => organisation.replaceAll('.', '/'))
}

export function sbtSuffixOf(artifactDirectory: string): string | undefined {
  return SBT_SUFFIX.exec(artifactDirectory)?.[0]
}

/** Adds the name that an sbt plugin has in its POM, which advisories may use too. */
export function withSbtAlias(gav: Gav): readonly Gav[] {
  const artifactId = gav.artifactId.replace(SBT_SUFFIX, '')
  return artifactId === gav.artifactId ? [gav] : [gav, { ...gav, artifactId }]
}

/**
 * Parses the coordinates in a Maven file name or in the legacy file name of an sbt plugin. An sbt
 * file's record is not stored under the `artifactDirectory` of the result.
 */
export function withCoordinates(layout: LayoutPath): ArtifactPath | undefined {
  if (layout.kind === 'artifact') return layout
  if (layout.kind !== 'other' || layout.version === undefined) return undefined
  const { path, artifactDirectory: directory } = layout
  const artifactId = directory.split('/').at(-2) ?? ''
  const pluginName = artifactId.replace(SBT_SUFFIX, '')
  const versionAndEnding = path.slice(`${directory}/${pluginName}`.length)
  const renamed = parseLayout(`${directory}/${artifactId}${versionAndEnding}`)
  return renamed.kind === 'artifact' ? { ...renamed, path } : undefined
}
