/**
 * Reduces the facts of a `-SNAPSHOT` version with thousands of builds to the few builds that decide
 * its metadata, its entry in the list of versions and its next deploy. Law: these results are the
 * same for the reduced facts as for all, also after files of recent builds are added to both.
 */
import { endingOf } from '../coordinates.ts'
import type { ArtifactFacts, FileFact } from '../file-fact.ts'
import { statedKinds } from './file-kind.ts'
import { type Build, buildsOf, LITERAL_UPLOADS_MAX, SnapshotBuilds } from './snapshot-builds.ts'

/** Builds with a timestamp up to `omittedUpTo` may be missing. All later builds are included. */
export type RecentFacts = ArtifactFacts & { readonly omittedUpTo?: string | undefined }

/** Deploys that run concurrently may still add files to this many builds before the newest. */
const OPEN_BUILDS = 8

/** Omits the old builds that decide nothing. `facts` are those of `baseVersion` alone. */
export function withoutOldBuilds(facts: RecentFacts, baseVersion: string): RecentFacts {
  const { builds, offered, newest } = new SnapshotBuilds(facts, {
    groupId: '',
    artifactId: '',
    baseVersion,
  }).order
  const limit = builds.filter(({ since }) => since < (newest?.since ?? '')).at(-OPEN_BUILDS)?.since
  if (limit === undefined || limit <= (facts.omittedUpTo ?? '')) return facts
  const isOld = ({ timestamp }: Build) => timestamp <= limit
  const old = builds.filter(isOld)
  const omitted = new Set(old.map(({ version }) => version))
  const deciding = [
    ...decidingFiles(old.flatMap(({ files }) => files)),
    ...lastOfEachEnding(offered.filter(isOld).flatMap(({ files }) => files)),
    ...facts.files.filter(({ quarantined }) => quarantined),
  ]
  for (const { fileVersion } of deciding) omitted.delete(fileVersion)
  return {
    files: facts.files.filter(({ fileVersion }) => !omitted.has(fileVersion)),
    marks: facts.marks.filter(({ version }) => !omitted.has(version)),
    omittedUpTo: limit,
  }
}

/** Tells whether `build`, the version in the names of its files, follows all omitted builds. */
export function isRecentBuild({ files, omittedUpTo }: RecentFacts, build: string): boolean {
  if (omittedUpTo === undefined) return true
  const own = buildsOf(files.filter(({ fileVersion }) => fileVersion === build))
  return isNamedAfter(build, omittedUpTo) && own.every(({ since }) => since > omittedUpTo)
}

/** Tells whether `build` has a later timestamp in its name, or none. */
export function isNamedAfter(build: string, timestamp: string): boolean {
  const own = /(\d{8}\.\d{6})-\d+$/.exec(build)?.[1]
  return own === undefined || own > timestamp
}

/** `files` are in the order of their builds. */
function decidingFiles(files: readonly FileFact[]): readonly FileFact[] {
  const byTime = files.toSorted((a, b) => a.timeMs - b.timeMs)
  const byNumber = files.toSorted((a, b) => buildNumberOf(a) - buildNumberOf(b))
  const literalUploads = files.filter(({ assigned }) => assigned)
  const extremes = [
    byTime.at(0),
    byTime.at(-1),
    byNumber.at(-1),
    files.findLast(({ packaging }) => packaging === 'pom'),
  ]
  return [
    ...extremes.filter((file) => file !== undefined),
    ...lastOfEachEnding(files),
    ...lastOfEachEnding(literalUploads, LITERAL_UPLOADS_MAX),
    ...statedKinds(files),
  ]
}

function lastOfEachEnding(files: readonly FileFact[], count = 1): readonly FileFact[] {
  return [...Map.groupBy(files, endingOf).values()].flatMap((same) => same.slice(-count))
}

function buildNumberOf({ snapshot }: FileFact): number {
  return snapshot?.kind === 'timestamped' ? snapshot.buildNumber : 0
}
