/**
 * Parses paths in Maven's default layout:
 * `group/as/directories/artifactId/baseVersion/artifactId-version[-classifier][.extension]`. The
 * result decides the partition key of a file, and what is derived from the file.
 *
 * Invariant: `artifactPath` of the parsed coordinates returns the original path, so no two paths
 * have the same coordinates. A path that does not fit the layout has the kind `other`.
 */
import { memoize } from '../../base/memoize.ts'
import { type ChecksumAlgorithm, checksumExtension } from './checksum.ts'
import type { Coordinates } from './coordinates.ts'
import { baseVersionOf, isSnapshot } from './version.ts'

/**
 * Reports whether an upload is stored under its own path. False for metadata and checksum files,
 * which the server generates, and for literal SNAPSHOT names, whose uploads become timestamped
 * builds.
 */
export function isStoredAsNamed(layout: LayoutPath): boolean {
  if (layout.kind === 'artifact') return layout.snapshot?.kind !== 'literal'
  return layout.kind === 'other'
}

/** Reports whether the path is an artifact file whose version is not a SNAPSHOT. */
export function isRelease(layout: LayoutPath): layout is ArtifactPath & { snapshot: undefined } {
  return layout.kind === 'artifact' && layout.snapshot === undefined
}

export function isReleasePom(layout: LayoutPath): layout is ArtifactPath & { snapshot: undefined } {
  if (!isRelease(layout)) return false
  return layout.coordinates.extension === 'pom' && layout.coordinates.classifier === undefined
}

/** As many as the cached URLs of requests. */
const CACHED_PATHS_MAX = 8_192

/**
 * Parses a path that has passed `checkPath`. Cached, because each request parses the same few paths
 * several times.
 */
export const parseLayout = /* @__PURE__ */ memoize(CACHED_PATHS_MAX, readLayout)

/**
 * Parses like `parseLayout`, but without the cache, whose library would enlarge the console's
 * bundle.
 */
export function readLayout(path: string): LayoutPath {
  const checksum = checksumExtension(path)
  if (checksum === undefined) return parseFile(path)
  // Some publishers upload checksums of checksums. They are stored as ordinary files.
  if (checksumExtension(checksum.target) !== undefined) return otherPath(path)
  const target = parseFile(checksum.target)
  return {
    kind: 'checksum',
    path,
    artifactDirectory: target.artifactDirectory,
    algorithm: checksum.algorithm,
    target,
  }
}

export type LayoutPath = ArtifactPath | MetadataPath | ChecksumPath | OtherPath

/** The version in a SNAPSHOT's file name: the literal `SNAPSHOT`, or a timestamped build. */
export type SnapshotName =
  | { readonly kind: 'literal' }
  | {
      readonly kind: 'timestamped'
      /** `yyyyMMdd.HHmmss`, UTC. */
      readonly timestamp: string
      readonly buildNumber: number
    }

type PathFields = {
  readonly path: string
  /**
   * The directory in the partition key: the artifact's directory for an artifact's files, and
   * otherwise the file's own directory.
   */
  readonly artifactDirectory: string
}

export type ArtifactPath = PathFields & {
  readonly kind: 'artifact'
  readonly coordinates: Coordinates
  /** Path of the version directory. */
  readonly directory: string
  /** Name of the version directory. */
  readonly baseVersion: string
  /** The version in the file name. It equals `coordinates.version`. */
  readonly fileVersion: string
  /** The SNAPSHOT part of the file name. Undefined for a release. */
  readonly snapshot: SnapshotName | undefined
  /** Path of the signed file, if this file is a signature. */
  readonly signatureOf: string | undefined
}

/**
 * The `maven-metadata.xml` of a `-SNAPSHOT` directory, or of a directory that may be a group, an
 * artifact or both.
 */
export type MetadataPath = PathFields & {
  readonly kind: 'metadata'
  readonly directory: string
  readonly level:
    | {
        readonly kind: 'version'
        readonly groupId: string
        readonly artifactId: string
        readonly baseVersion: string
      }
    | {
        readonly kind: 'group-or-artifact'
        /** The directory interpreted as a group. Undefined if it cannot be a group. */
        readonly groupId: string | undefined
        /** The directory interpreted as an artifact. Undefined if it cannot be an artifact. */
        readonly artifact: { readonly groupId: string; readonly artifactId: string } | undefined
      }
}

export type ChecksumPath = PathFields & {
  readonly kind: 'checksum'
  readonly algorithm: ChecksumAlgorithm
  readonly target: Exclude<LayoutPath, ChecksumPath>
}

/** A file outside Maven's layout. It has no coordinates, and is stored and served by its path. */
export type OtherPath = PathFields & {
  readonly kind: 'other'
  /**
   * The version, if this is a file of an sbt plugin. Its name omits the Scala and sbt versions that
   * are part of the artifact directory's name.
   */
  readonly version: string | undefined
}

export const METADATA_FILE = 'maven-metadata.xml'

/**
 * The timestamp and build number that replace `SNAPSHOT` in a file name. The build number has at
 * most 15 digits, so that it converts to a number exactly.
 */
const BUILD = /^([0-9]{8}\.[0-9]{6})-([0-9]{1,15})/

/**
 * The `-classifier.extension` after the version in a file name. Both may contain dots. The
 * extension does only if it is a known compound, such as `tar.gz`, or a signature.
 */
const CLASSIFIER_AND_EXTENSION =
  /^-(.+?)\.((?:(?:tar|cpio)\.[^.]+|(?:cyclonedx|spdx)\.(?:json|xml)|nk\.os|[^.]+)(?:(?:\.(?:md5|sha1|sha256|sha512))?\.(?:asc|sigstore\.json|sigstore))?)$/

/**
 * The version directory of an sbt plugin, whose artifact directory ends with the Scala and sbt
 * versions: `com/acme/tool_2.12_1.0/1.3`.
 */
const SBT_PLUGIN = /(?:^|\/)([^/]+)_[0-9][0-9.]*_[0-9][0-9.]*\/([0-9][^/]*)$/

const SIGNATURE = /(?<=.)\.(?:asc|sigstore\.json|sigstore)$/

function parseFile(path: string): Exclude<LayoutPath, ChecksumPath> {
  const segments = path.split('/')
  const name = segments.pop() ?? ''
  if (name === METADATA_FILE) return parseMetadataPath(path, segments) ?? otherPath(path)
  return parseArtifactPath(path, segments, name) ?? otherPath(path)
}

function otherPath(path: string): OtherPath {
  const artifactDirectory = path.slice(0, Math.max(0, path.lastIndexOf('/')))
  const [, name, version = ''] = SBT_PLUGIN.exec(artifactDirectory) ?? []
  const stem = `${artifactDirectory}/${name}-${version}`
  // An extension or a classifier must follow the plugin's name and version.
  const isPluginFile = path.startsWith(stem) && /^[.-]/.test(path.slice(stem.length))
  return { kind: 'other', path, artifactDirectory, version: isPluginFile ? version : undefined }
}

function parseArtifactPath(
  path: string,
  directories: readonly string[],
  name: string,
): ArtifactPath | undefined {
  const baseVersion = directories.at(-1)
  const artifactId = directories.at(-2)
  const groupId = groupIdOf(directories.slice(0, -2))
  if (baseVersion === undefined || artifactId === undefined || groupId === undefined) return
  if (!name.startsWith(`${artifactId}-`)) return
  const version = parseVersion(name.slice(artifactId.length + 1), baseVersion)
  if (version === undefined) return
  const ending = parseEnding(version.rest)
  if (ending === undefined) return

  const directory = directories.join('/')
  const signature = SIGNATURE.exec(ending.extension)
  return {
    kind: 'artifact',
    path,
    artifactDirectory: directory.slice(0, directory.lastIndexOf('/')),
    coordinates: { groupId, artifactId, version: version.fileVersion, ...ending },
    directory,
    baseVersion,
    fileVersion: version.fileVersion,
    snapshot: version.snapshot,
    signatureOf: signature === null ? undefined : path.slice(0, -signature[0].length),
  }
}

/** Parses the version at the start of `text`, the part of a file name after `artifactId-`. */
function parseVersion(
  text: string,
  baseVersion: string,
):
  | {
      readonly fileVersion: string
      readonly rest: string
      readonly snapshot: SnapshotName | undefined
    }
  | undefined {
  const isSnapshotDirectory = isSnapshot(baseVersion)
  // Clients store a version like `1.0-20240102.030405-6` in `1.0-SNAPSHOT`, never in its own
  // directory.
  if (isSnapshotDirectory && baseVersionOf(baseVersion) !== baseVersion) return
  if (text.startsWith(baseVersion)) {
    return {
      fileVersion: baseVersion,
      rest: text.slice(baseVersion.length),
      snapshot: isSnapshotDirectory ? { kind: 'literal' } : undefined,
    }
  }
  const stem = baseVersion.slice(0, -'SNAPSHOT'.length)
  if (!isSnapshotDirectory || !text.startsWith(stem)) return
  const build = BUILD.exec(text.slice(stem.length))
  if (build === null) return
  const [matched, timestamp = '', buildNumber] = build
  return {
    fileVersion: stem + matched,
    rest: text.slice(stem.length + matched.length),
    snapshot: { kind: 'timestamped', timestamp, buildNumber: Number(buildNumber) },
  }
}

/** Parses the part of a file name after the version. */
function parseEnding(
  rest: string,
): { readonly classifier?: string; readonly extension: string } | undefined {
  if (rest === '') return { extension: '' }
  if (rest.startsWith('.')) {
    const extension = rest.slice(1)
    // `app-1.0.1.jar` in the directory `1.0` is misplaced. It does not have the extension `1.jar`.
    const continuesVersion = /^[0-9]+(?:\.|$)/.test(extension)
    return extension === '' || continuesVersion ? undefined : { extension }
  }
  const [, classifier, extension] = CLASSIFIER_AND_EXTENSION.exec(rest) ?? []
  if (classifier !== undefined && extension !== undefined) return { classifier, extension }
  return /^-[^.]+$/.test(rest) ? { classifier: rest.slice(1), extension: '' } : undefined
}

function parseMetadataPath(path: string, directories: readonly string[]): MetadataPath | undefined {
  const directory = directories.join('/')
  const name = directories.at(-1) ?? ''
  const parentGroupId = groupIdOf(directories.slice(0, -2))
  const parent = directories.at(-2)
  const isSnapshotDirectory = isSnapshot(name) && baseVersionOf(name) === name
  if (isSnapshotDirectory && parentGroupId !== undefined && parent !== undefined) {
    return {
      kind: 'metadata',
      path,
      artifactDirectory: directory.slice(0, directory.lastIndexOf('/')),
      directory,
      level: { kind: 'version', groupId: parentGroupId, artifactId: parent, baseVersion: name },
    }
  }
  const groupId = groupIdOf(directories)
  const artifactGroupId = groupIdOf(directories.slice(0, -1))
  if (groupId === undefined && artifactGroupId === undefined) return
  const artifact =
    artifactGroupId === undefined ? undefined : { groupId: artifactGroupId, artifactId: name }
  return {
    kind: 'metadata',
    path,
    artifactDirectory: directory,
    directory,
    level: { kind: 'group-or-artifact', groupId, artifact },
  }
}

/**
 * Joins directories into a groupId. Returns undefined if a name contains a dot, because that
 * groupId would map to a different path.
 */
function groupIdOf(directories: readonly string[]): string | undefined {
  if (directories.length === 0 || directories.some((name) => name.includes('.'))) return
  return directories.join('.')
}
