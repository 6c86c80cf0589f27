/**
 * Derives the builds of a `-SNAPSHOT` version from file records: the newest build, its files, and
 * the name of the next build.
 *
 * Usually a client names a build and deploys all its files. A file with a literal name such as
 * `app-1.0-SNAPSHOT.jar` instead gets its own server-assigned build. Each finished build inherits
 * the files that it lacks from earlier builds, as if its files were replaced in a directory. Gradle
 * and Coursier need that, because they request all files under the newest build's name.
 *
 * Builds are ordered by timestamp. A future timestamp, from a client whose clock is ahead, is
 * replaced by the arrival time. Build numbers cannot define the order, because they restart for
 * each client that may not read the metadata.
 */

import { compareText } from '../../../base/text.ts'
import { isComplete } from '../completeness.ts'
import { endingOf, type FileKind } from '../coordinates.ts'
import type { ArtifactFacts, FileFact } from '../file-fact.ts'
import type { ArtifactPath, SnapshotName } from '../layout.ts'
import { FileKinds } from './file-kind.ts'
import {
  formatTime,
  type Metadata,
  marksByVersion,
  newestTimeMs,
  type SnapshotBuild,
  type SnapshotVersion,
} from './metadata.ts'

/** An immutable view of the builds of one `-SNAPSHOT` version. It ignores quarantined files. */
export class SnapshotBuilds {
  readonly #directory: SnapshotDirectory
  /** All builds, oldest first. */
  readonly #builds: readonly Build[]
  /** Finished builds. The others are still being uploaded, or were interrupted. */
  readonly #finished: readonly Build[]
  /**
   * The newest file of each kind. It is from an unfinished build only if no finished build has it.
   */
  readonly #currentFiles: ReadonlyMap<string, CurrentFile>
  /**
   * The build that the metadata names: the newest finished build. A server-assigned build qualifies
   * only if it is complete with its inherited files. If no build qualifies, it is the newest build.
   */
  readonly #newest: Build | undefined
  /** Files stored under their literal names. */
  readonly #literalFiles: readonly FileFact[]
  /** A build does not inherit a substitute for these files. */
  readonly #quarantinedFiles: readonly FileFact[]
  readonly #kinds: FileKinds
  #metadata: Metadata | undefined
  #histories: ReadonlyMap<string, readonly CurrentFile[]> | undefined

  constructor({ files, marks }: ArtifactFacts, directory: SnapshotDirectory) {
    const { baseVersion } = directory
    const readable = files.filter((fact) => fact.baseVersion === baseVersion && !fact.quarantined)
    const markOf = marksByVersion(marks)
    this.#directory = directory
    this.#kinds = new FileKinds(files)
    this.#literalFiles = readable.filter(({ snapshot }) => snapshot?.kind === 'literal')
    this.#quarantinedFiles = files.filter(({ quarantined }) => quarantined)
    this.#builds = buildsOf(readable)
    this.#finished = this.#builds.filter(
      (build) => build.isServerAssigned || isComplete(build.files, markOf.get(build.version)),
    )
    const finishedFiles = new Map<string, CurrentFile>()
    let newest: Build | undefined
    for (const build of this.#finished) {
      for (const fact of build.files) finishedFiles.set(endingOf(fact), { fact, build })
      const hasRequiredFiles =
        !build.isServerAssigned || isComplete([...finishedFiles.values()].map(({ fact }) => fact))
      if (hasRequiredFiles) newest = build
    }
    this.#newest = newest ?? this.#builds.at(-1)
    this.#currentFiles = new Map([...newestFilesByEnding(this.#builds), ...finishedFiles])
  }

  /**
   * The directory's metadata, or undefined if it has no timestamped file. Gradle takes all files
   * from the build named as the newest, while Maven takes each file from the newest build that has
   * it.
   */
  get metadata(): Metadata | undefined {
    this.#metadata ??= this.#newest && this.#deriveMetadata(this.#newest)
    return this.#metadata
  }

  /** All builds and the finished builds, oldest first, and the build that the metadata names. */
  get order(): { builds: readonly Build[]; finished: readonly Build[]; newest: Build | undefined } {
    return { builds: this.#builds, finished: this.#finished, newest: this.#newest }
  }

  /**
   * Returns the file that a name resolves to. `version` is the `-SNAPSHOT` version, or the
   * timestamped version of a build.
   */
  resolve(version: string, file: FileKind): FileFact | undefined {
    if (version === this.#directory.baseVersion) return this.newest(file)
    const ownFiles = this.#builds.find((build) => build.version === version)?.files
    const own = ownFiles?.find((fact) => endingOf(fact) === endingOf(file))
    return own ?? this.inherited(version, file)
  }

  /**
   * Returns the file that a literal `-SNAPSHOT` name resolves to: the file in the metadata, or a
   * newer file that is stored under the literal name.
   */
  newest(file: FileKind): FileFact | undefined {
    const timestamped = this.#currentFiles.get(endingOf(file))?.fact
    const literal = this.#literalFiles.find((fact) => endingOf(fact) === endingOf(file))
    if (literal === undefined || timestamped === undefined) return literal ?? timestamped
    return literal.timeMs > timestamped.timeMs ? literal : timestamped
  }

  /**
   * Returns one file of a finished build, either its own or an inherited file. `version` is the
   * build's timestamped version.
   */
  inherited(version: string, file: FileKind): FileFact | undefined {
    return this.inheritedBy(version).find((fact) => endingOf(fact) === endingOf(file))
  }

  /**
   * Returns all files of a finished build, both its own and the inherited files. Returns no files
   * for any other build.
   */
  inheritedBy(version: string): readonly FileFact[] {
    const build = this.#finished.findLast((each) => each.version === version)
    if (build === undefined) return []
    const files = new Map<string, CurrentFile>()
    for (const [ending, listed] of this.#currentFiles) {
      const history = this.#historyOf(ending)
      // The metadata also lists a file that only an unfinished build has.
      const isOnlyListed = history.length === 0 && build === this.#newest && !describedBy(ending)
      const file = isOnlyListed
        ? listed
        : history.findLast((each) => compareBuilds(each.build, build) <= 0)
      if (file !== undefined) files.set(ending, file)
    }
    const quarantined = this.#quarantinedFiles
      .filter(({ fileVersion }) => fileVersion === version)
      .map(endingOf)
    return [...files]
      .filter(([ending]) => !quarantined.includes(ending) && !isStale(ending, files))
      .map(([, { fact }]) => fact)
  }

  /** Returns the files of finished builds that have this ending, oldest first. */
  #historyOf(ending: string): readonly CurrentFile[] {
    this.#histories ??= Map.groupBy(
      this.#finished.flatMap((build) => build.files.map((fact) => ({ fact, build }))),
      ({ fact }) => endingOf(fact),
    )
    return this.#histories.get(ending) ?? []
  }

  /**
   * Returns the files of builds older than the newest `count` publications. Excludes files that the
   * metadata names or that newer builds inherit.
   */
  surplus(count: number): readonly FileFact[] {
    const oldestKeptPublication = publicationsOf(this.#finished).at(-count) ?? []
    const [oldestKeptBuild] = oldestKeptPublication
    if (oldestKeptBuild === undefined) return []
    const publicationEnd = this.#finished.indexOf(oldestKeptBuild) + oldestKeptPublication.length
    const inherited = newestFilesByEnding(this.#finished.slice(0, publicationEnd))
    const used = new Set(
      [...this.#currentFiles.values(), ...inherited.values()].map(({ fact }) => fact),
    )
    const older = this.#builds.slice(0, this.#builds.indexOf(oldestKeptBuild))
    return older.flatMap(({ files }) => files).filter((fact) => !used.has(fact))
  }

  #deriveMetadata({ timestamp, buildNumber }: Build): Metadata {
    const { groupId, artifactId, baseVersion } = this.#directory
    return {
      groupId,
      artifactId,
      version: baseVersion,
      versions: [],
      snapshot: { timestamp, buildNumber },
      snapshotVersions: [...this.#currentFiles.values()]
        .map(({ fact, build }) => ({
          ...this.#kinds.of(fact),
          value: fact.fileVersion,
          updated: build.sortTimestamp.replace('.', ''),
        }))
        .sort(compareFileKinds),
      lastUpdated: formatTime(newestTimeMs(this.#builds.flatMap(({ files }) => files))),
      plugins: [],
    }
  }
}

/** Limit on the results of `literalUploads`. Each upload may need a checksum computation. */
export const LITERAL_UPLOADS_MAX = 8

/** Returns a file's latest uploads under its literal name, newest first, even if quarantined. */
export function literalUploads(
  facts: readonly FileFact[],
  { baseVersion, coordinates: file }: ArtifactPath,
): readonly FileFact[] {
  return buildsOf(facts.filter((fact) => fact.baseVersion === baseVersion))
    .toReversed()
    .flatMap(({ files }) =>
      files.filter((fact) => fact.assigned && endingOf(fact) === endingOf(file)),
    )
    .slice(0, LITERAL_UPLOADS_MAX)
}

/**
 * Assigns the build for a file uploaded under its literal name. It is newer than every build in
 * `files`, even if a client's clock was ahead.
 */
export function nextSnapshotBuild(files: readonly FileFact[], nowMs: number): SnapshotBuild {
  const builds = buildsOf(files)
  return {
    timestamp: builds.reduce(
      (newest, { timestamp }) => (compareText(timestamp, newest) > 0 ? timestamp : newest),
      buildTime(nowMs),
    ),
    buildNumber: 1 + builds.reduce((last, { buildNumber }) => Math.max(last, buildNumber), 0),
  }
}

/** Returns the version in a build's file names: `1.0-SNAPSHOT` → `1.0-20240102.030405-6`. */
export function timestampedVersion(
  baseVersion: string,
  { timestamp, buildNumber }: SnapshotBuild,
): string {
  return `${baseVersion.slice(0, -'SNAPSHOT'.length)}${timestamp}-${buildNumber}`
}

export type SnapshotDirectory = {
  readonly groupId: string
  readonly artifactId: string
  readonly baseVersion: string
}

export type Build = Extract<SnapshotName, { readonly kind: 'timestamped' }> & {
  /** The timestamped version in the build's file names. */
  readonly version: string
  readonly files: readonly FileFact[]
  readonly isServerAssigned: boolean
  /**
   * Timestamp that orders the build: its own timestamp or its arrival time, whichever is earlier.
   */
  readonly sortTimestamp: string
}

type CurrentFile = { readonly fact: FileFact; readonly build: Build }

/** Groups one version's files into builds, oldest first. */
export function buildsOf(facts: readonly FileFact[]): readonly Build[] {
  return [...Map.groupBy(facts, ({ fileVersion }) => fileVersion)]
    .flatMap(([version, files]): Build[] => {
      const snapshot = files[0]?.snapshot
      if (snapshot?.kind !== 'timestamped') return []
      const arrivalTimestamp = buildTime(Math.min(...files.map(({ timeMs }) => timeMs)))
      const sortTimestamp =
        compareText(snapshot.timestamp, arrivalTimestamp) < 0
          ? snapshot.timestamp
          : arrivalTimestamp
      const isServerAssigned = files.some(isAssigned)
      return [{ ...snapshot, version, files, isServerAssigned, sortTimestamp }]
    })
    .sort(compareBuilds)
}

/**
 * Groups builds into publications. A build that a client named is one publication. sbt, Ivy and
 * curl upload literal names, so each of their files is a build, and their next publication begins
 * when a file kind repeats.
 */
function publicationsOf(builds: readonly Build[]): readonly (readonly Build[])[] {
  const publications: Build[][] = []
  const endings = new Set<string>()
  for (const build of builds) {
    const buildEndings = build.files.map(endingOf)
    const last = publications.at(-1)
    const areBothServerAssigned = build.isServerAssigned && last?.[0]?.isServerAssigned
    const repeatsKind = buildEndings.some((ending) => endings.has(ending))
    if (areBothServerAssigned && !repeatsKind) {
      last.push(build)
    } else {
      publications.push([build])
      endings.clear()
    }
    for (const ending of buildEndings) endings.add(ending)
  }
  return publications
}

const SIGNATURE_SUFFIX = /\.(?:asc|sigstore|sigstore\.json)$/

/** Returns the ending of the file that a signature signs, or of the POM for Gradle's module file. */
function describedBy(ending: string): string | undefined {
  if (ending === '.module') return '.pom'
  return SIGNATURE_SUFFIX.test(ending) ? ending.replace(SIGNATURE_SUFFIX, '') : undefined
}

/**
 * Reports whether the file describes another, which a client's later build has replaced. Files with
 * literal names arrive in any order, so their signatures may be older.
 */
function isStale(ending: string, files: ReadonlyMap<string, CurrentFile>): boolean {
  const describedEnding = describedBy(ending) ?? ''
  const [file, described] = [files.get(ending), files.get(describedEnding)]
  if (describedEnding === '' || file === undefined || described === undefined) return false
  const isReplaced =
    !described.build.isServerAssigned && compareBuilds(file.build, described.build) < 0
  return isReplaced || isStale(describedEnding, files)
}

function compareBuilds(a: Build, b: Build): number {
  return (
    compareText(a.sortTimestamp, b.sortTimestamp) ||
    compareText(a.timestamp, b.timestamp) ||
    a.buildNumber - b.buildNumber ||
    compareText(a.version, b.version)
  )
}

function newestFilesByEnding(builds: readonly Build[]): ReadonlyMap<string, CurrentFile> {
  return new Map(
    builds.flatMap((build) => build.files.map((fact) => [endingOf(fact), { fact, build }])),
  )
}

function isAssigned({ assigned }: FileFact): boolean {
  return assigned === true
}

function compareFileKinds(a: SnapshotVersion, b: SnapshotVersion): number {
  return (
    compareText(a.classifier ?? '', b.classifier ?? '') || compareText(a.extension, b.extension)
  )
}

/** Formats a time as `yyyyMMdd.HHmmss` in UTC. */
function buildTime(timeMs: number): string {
  const time = formatTime(timeMs)
  return `${time.slice(0, 8)}.${time.slice(8)}`
}
