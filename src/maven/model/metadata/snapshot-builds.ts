/**
 * The builds of a `-SNAPSHOT` version, derived from the files' records: the newest, its files, and
 * the name of the next one.
 *
 * A client names a build and deploys it as a whole. A file with a literal name such as
 * `app-1.0-SNAPSHOT.jar` gets a build of its own from the server; that build inherits all other
 * files from earlier ones, as if the file was replaced in a directory.
 *
 * Builds are ordered by their timestamps. A timestamp in the future, from a client whose clock is
 * ahead, counts as the time of arrival. Build numbers cannot order them: they start again with each
 * client that may not read the metadata.
 */

import { compareText } from '../../../base/text.ts'
import { endingOf, type FileKind } from '../coordinates.ts'
import type { ArtifactFacts, FileFact, VersionMark } from '../file-fact.ts'
import type { ArtifactPath, SnapshotName } from '../layout.ts'
import { FileKinds } from './file-kind.ts'
import {
  formatTime,
  isComplete,
  isNamed,
  type Metadata,
  marksByVersion,
  newestTimeMs,
  type SnapshotBuild,
  type SnapshotVersion,
} from './metadata.ts'

/**
 * The builds of one `-SNAPSHOT` version in one state of the records; quarantined files are ignored.
 */
export class SnapshotBuilds {
  readonly #directory: SnapshotDirectory
  /** The oldest first. */
  readonly #builds: readonly Build[]
  /** Complete builds. Others are still being uploaded, or were interrupted. */
  readonly #offered: readonly Build[]
  /** The newest file of each kind, from an incomplete build only if no complete one has it. */
  readonly #current: ReadonlyMap<string, CurrentFile>
  /** The newest that has a POM and a main file, or that a client has named. */
  readonly #newest: Build | undefined
  /** Files stored under their literal names. */
  readonly #literal: readonly FileFact[]
  readonly #kinds: FileKinds
  #metadata: Metadata | undefined

  constructor({ files, marks }: ArtifactFacts, directory: SnapshotDirectory) {
    const { baseVersion } = directory
    const readable = files.filter((fact) => fact.baseVersion === baseVersion && !fact.quarantined)
    const markOf = marksByVersion(marks)
    this.#directory = directory
    this.#kinds = new FileKinds(files)
    this.#literal = readable.filter(({ snapshot }) => snapshot?.kind === 'literal')
    this.#builds = buildsOf(readable)
    this.#offered = this.#builds.filter(
      (build) => build.isOfServer || isFinished(build.files, markOf.get(build.version)),
    )
    const whole = new Map<string, CurrentFile>()
    let newest: Build | undefined
    for (const build of this.#offered) {
      for (const fact of build.files) whole.set(endingOf(fact), { fact, build })
      const hasAll = !build.isOfServer || isComplete([...whole.values()].map(({ fact }) => fact))
      if (hasAll) newest = build
    }
    this.#newest = newest ?? this.#builds.at(-1)
    this.#current = new Map([...currentOf(this.#builds), ...whole])
  }

  /**
   * Metadata of the directory; undefined when it has no timestamped file. Gradle takes all files
   * from the build that it names as the newest, Maven takes each from the newest that has it.
   */
  get metadata(): Metadata | undefined {
    this.#metadata ??= this.#newest && this.#describe(this.#newest)
    return this.#metadata
  }

  /** All builds and the complete builds, the oldest first, and the build that the metadata names. */
  get order(): { builds: readonly Build[]; offered: readonly Build[]; newest: Build | undefined } {
    return { builds: this.#builds, offered: this.#offered, newest: this.#newest }
  }

  /**
   * The file that a literal name refers to: the one in the metadata, or one stored under that very
   * name if its record is newer.
   */
  newest(file: FileKind): FileFact | undefined {
    const timestamped = this.#current.get(endingOf(file))?.fact
    const literal = this.#literal.find((fact) => endingOf(fact) === endingOf(file))
    if (literal === undefined || timestamped === undefined) return literal ?? timestamped
    return literal.timeMs > timestamped.timeMs ? literal : timestamped
  }

  /**
   * The file that a server-made build inherits from earlier ones. `version` is the version in the
   * names of the build's files.
   */
  inherited(version: string, file: FileKind): FileFact | undefined {
    return this.inheritedBy(version).find((fact) => endingOf(fact) === endingOf(file))
  }

  /** Returns the files that a server-made build stands for, its own included. */
  inheritedBy(version: string): readonly FileFact[] {
    const at = this.#offered.findIndex((build) => build.isOfServer && build.version === version)
    return Array.from(currentOf(this.#offered.slice(0, at + 1)).values(), ({ fact }) => fact)
  }

  /**
   * The files of builds older than the newest `count` publications, except those that the metadata
   * names or that newer builds inherit.
   */
  surplus(count: number): readonly FileFact[] {
    const kept = publicationsOf(this.#offered).at(-count) ?? []
    const [oldest] = kept
    if (oldest === undefined) return []
    const inherited = currentOf(this.#offered.slice(0, this.#offered.indexOf(oldest) + kept.length))
    const used = new Set([...this.#current.values(), ...inherited.values()].map(({ fact }) => fact))
    const older = this.#builds.slice(0, this.#builds.indexOf(oldest))
    return older.flatMap(({ files }) => files).filter((fact) => !used.has(fact))
  }

  #describe({ timestamp, buildNumber }: Build): Metadata {
    const { groupId, artifactId, baseVersion } = this.#directory
    return {
      groupId,
      artifactId,
      version: baseVersion,
      versions: [],
      snapshot: { timestamp, buildNumber },
      snapshotVersions: [...this.#current.values()]
        .map(({ fact, build }) => ({
          ...this.#kinds.of(fact),
          value: fact.fileVersion,
          updated: build.since.replace('.', ''),
        }))
        .sort(compareFileKinds),
      lastUpdated: formatTime(newestTimeMs(this.#builds.flatMap(({ files }) => files))),
      plugins: [],
    }
  }
}

/** The most uploads that `literalUploads` returns. Each may need a checksum to be computed. */
export const LITERAL_UPLOADS_MAX = 8

/** The latest uploads of a file under its literal name, the newest first; quarantined ones too. */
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
 * The build for a file that is uploaded under its literal name: newer than all others of the
 * version, whose `files` these are, even if their clocks were ahead.
 */
export function nextSnapshotBuild(files: readonly FileFact[], nowMs: number): SnapshotBuild {
  const builds = buildsOf(files)
  return {
    timestamp: builds.reduce(
      (newest, { timestamp }) => (timestamp > newest ? timestamp : newest),
      buildTime(nowMs),
    ),
    buildNumber: 1 + builds.reduce((last, { buildNumber }) => Math.max(last, buildNumber), 0),
  }
}

/** The version in the names of a build's files: `1.0-SNAPSHOT` → `1.0-20240102.030405-6`. */
export function timestampedVersion(
  baseVersion: string,
  { timestamp, buildNumber }: SnapshotBuild,
): string {
  return `${baseVersion.slice(0, -'SNAPSHOT'.length)}${timestamp}-${buildNumber}`
}

/**
 * Whether the build with these readable files is finished: it is complete, or a client has named
 * it.
 */
export function isFinished(files: readonly FileFact[], mark: VersionMark | undefined): boolean {
  return isComplete(files) || isNamed(files, mark)
}

export type SnapshotDirectory = {
  readonly groupId: string
  readonly artifactId: string
  readonly baseVersion: string
}

export type Build = Extract<SnapshotName, { readonly kind: 'timestamped' }> & {
  /** The version in the names of its files. */
  readonly version: string
  readonly files: readonly FileFact[]
  readonly isOfServer: boolean
  /** The build's position in the order, as a timestamp. */
  readonly since: string
}

type CurrentFile = { readonly fact: FileFact; readonly build: Build }

/** The builds of one version's files, the oldest first. */
export function buildsOf(facts: readonly FileFact[]): readonly Build[] {
  return [...Map.groupBy(facts, ({ fileVersion }) => fileVersion)]
    .flatMap(([version, files]): Build[] => {
      const snapshot = files[0]?.snapshot
      if (snapshot?.kind !== 'timestamped') return []
      const came = buildTime(Math.min(...files.map(({ timeMs }) => timeMs)))
      const since = snapshot.timestamp < came ? snapshot.timestamp : came
      return [{ ...snapshot, version, files, isOfServer: files.some(isAssigned), since }]
    })
    .sort(compareBuilds)
}

/**
 * A client's build is one publication. sbt, Ivy and curl send literal names, and each of their
 * files is a build: their next publication begins when a kind of file comes again.
 */
function publicationsOf(builds: readonly Build[]): readonly (readonly Build[])[] {
  const publications: Build[][] = []
  const endings = new Set<string>()
  for (const build of builds) {
    const own = build.files.map(endingOf)
    const last = publications.at(-1)
    const continues =
      build.isOfServer && last?.[0]?.isOfServer && !own.some((it) => endings.has(it))
    if (continues) last.push(build)
    else {
      publications.push([build])
      endings.clear()
    }
    for (const ending of own) endings.add(ending)
  }
  return publications
}

function compareBuilds(a: Build, b: Build): number {
  return (
    compareText(a.since, b.since) ||
    compareText(a.timestamp, b.timestamp) ||
    a.buildNumber - b.buildNumber ||
    compareText(a.version, b.version)
  )
}

function currentOf(builds: readonly Build[]): ReadonlyMap<string, CurrentFile> {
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

/** `yyyyMMdd.HHmmss`, UTC. */
function buildTime(timeMs: number): string {
  const time = formatTime(timeMs)
  return `${time.slice(0, 8)}.${time.slice(8)}`
}
