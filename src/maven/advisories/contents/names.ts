/** Derives information about libraries from file names, groupIds and package names. */

import { parseSliceArtifact } from '../../../slice/index.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { rootOf } from '../../model/name-root.ts'

/** Length limit of `g:a:v`, which keeps posting keys within their size limit. */
const GAV_LENGTH_MAX = 250

export function isIndexable(gav: Gav): boolean {
  return formatGav(gav).length <= GAV_LENGTH_MAX && isValidGav(gav)
}

/** Parses Maven's `group:artifact[:extension[:classifier]]:version`. */
export function parseMavenNotation(coordinates: string): Gav {
  const parts = coordinates.split(':')
  const [groupId = '', artifactId = ''] = parts
  return { groupId, artifactId, version: parts.at(-1) ?? '' }
}

/** Parses a slice's artifact as it is written in its blueprint, in Maven's or Gradle's notation. */
export function parseSliceGav(artifact: string): Gav {
  const { groupId, artifactId, version } =
    parseSliceArtifact(artifact) ?? parseMavenNotation(artifact)
  return { groupId, artifactId, version }
}

export function isSameArtifact(
  a: Omit<Gav, 'version'>,
  b: Omit<Gav, 'version'> | undefined,
): boolean {
  return a.artifactId === b?.artifactId && a.groupId === b.groupId
}

/**
 * Guesses the artifactId and version from a file name. For example,
 * `WEB-INF/lib/guava-33.0-jre.jar` gives `guava` and `33.0-jre`.
 */
export function parseFileName(path: string): Omit<Gav, 'groupId'> | undefined {
  const stem = stemOf(path)
  const match =
    NAME_WITH_NUMBER.exec(stem) ?? NAME_AND_DOTTED_VERSION.exec(stem) ?? NAME_AND_VERSION.exec(stem)
  const [, artifactId, version] = match ?? []
  if (artifactId === undefined || version === undefined) return undefined
  // The groupId is unknown, so validate the rest with a placeholder.
  return isIndexable({ groupId: 'g', artifactId, version }) ? { artifactId, version } : undefined
}

/**
 * Patterns that capture an artifactId and a version, from the most specific to the least. The first
 * allows a number in the artifactId, as in `log4j-1.2-api-2.17.1`.
 */
const NAME_WITH_NUMBER = /^(.+?-\d[\d.]*-[a-z][\w-]*?)-(\d+\.\d.*)$/
const NAME_AND_DOTTED_VERSION = /^(.+?)-(\d+\..*)$/
const NAME_AND_VERSION = /^(.+?)-(\d.*)$/

/**
 * Returns a library whose artifactId occurs in the file name, if any. Prefers a library whose
 * version follows its artifactId there, and then the longest artifactId.
 */
export function findByFileName<T extends Gav>(
  libraries: readonly T[],
  path: string,
): T | undefined {
  const stem = stemOf(path)
  const named = libraries
    .filter(({ artifactId }) => stem.includes(artifactId))
    .sort((a, b) => b.artifactId.length - a.artifactId.length)
  return named.find((it) => stem.includes(`${it.artifactId}-${it.version}`)) ?? named[0]
}

/**
 * Reports whether the path has Maven's file name for this version, with or without a classifier.
 */
export function isFileOf({ artifactId, version }: Gav, path: string): boolean {
  const stem = stemOf(path)
  const prefix = `${artifactId}-${version}`
  return stem.startsWith(prefix) && CLASSIFIER.test(stem.slice(prefix.length))
}

/**
 * Matches an optional classifier, but not a qualifier such as `-rc1` that denotes another version.
 */
const CLASSIFIER = /^(?:-(?!(?:alpha|beta|rc|cr|m|sp|snapshot)(?![a-z]))[a-z].*)?$/i

function stemOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1).replace(/(?:\.tar)?\.\w+$/, '')
}

/** Truncates a package name to `levels` levels below its organisation. */
export function shortPackage(name: string, levels: number): string {
  return name.split('.', rootOf(name).split('.').length + levels).join('.')
}
