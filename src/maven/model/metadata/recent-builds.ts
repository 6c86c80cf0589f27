/**
 * Reduces the facts of a `-SNAPSHOT` version with thousands of builds to the few builds that
 * determine its metadata, its entry in the version list and its next deploy.
 *
 * Invariant: the reduced facts give the same results as the full facts, even after files of recent
 * builds are added to both.
 */
import { endingOf } from '../coordinates.ts'
import type { ArtifactFacts, FileFact } from '../file-fact.ts'
import { filesDeclaringKinds } from './file-kind.ts'
import { type Build, buildsOf, LITERAL_UPLOADS_MAX, SnapshotBuilds } from './snapshot-builds.ts'

/**
 * Reduced facts. Builds up to the timestamp `omittedUpTo` may be missing, but no later build is.
 */
export type RecentFacts = ArtifactFacts & { readonly omittedUpTo?: string | undefined }

/**
 * Distance, in builds, from the newest build back to the last build that may be omitted. Concurrent
 * deploys may still add files to the builds in between.
 */
const OLD_BUILD_DISTANCE = 8

/** Omits the old builds that affect no result. `facts` must cover only `baseVersion`. */
export function withoutOldBuilds(facts: RecentFacts, baseVersion: string): RecentFacts {
  const { builds, finished, newest } = new SnapshotBuilds(facts, {
    groupId: '',
    artifactId: '',
    baseVersion,
  }).order
  if (newest === undefined) return facts
  const beforeNewest = builds.filter(({ sortTimestamp }) => sortTimestamp < newest.sortTimestamp)
  const lastOldTimestamp = beforeNewest.at(-OLD_BUILD_DISTANCE)?.sortTimestamp
  if (lastOldTimestamp === undefined || lastOldTimestamp <= (facts.omittedUpTo ?? '')) return facts
  const isOld = ({ timestamp }: Build) => timestamp <= lastOldTimestamp
  const old = builds.filter(isOld)
  const omitted = new Set(old.map(({ version }) => version))
  const relevant = [
    ...relevantFiles(old.flatMap(({ files }) => files)),
    ...lastOfEachEnding(finished.filter(isOld).flatMap(({ files }) => files)),
    ...facts.files.filter(({ quarantined }) => quarantined),
  ]
  for (const { fileVersion } of relevant) omitted.delete(fileVersion)
  return {
    files: facts.files.filter(({ fileVersion }) => !omitted.has(fileVersion)),
    marks: facts.marks.filter(({ version }) => !omitted.has(version)),
    omittedUpTo: lastOldTimestamp,
  }
}

/**
 * Reports whether `build`, a version such as `1.0-20240102.030405-6`, is newer than all omitted
 * builds.
 */
export function isRecentBuild({ files, omittedUpTo }: RecentFacts, build: string): boolean {
  if (omittedUpTo === undefined) return true
  const matching = buildsOf(files.filter(({ fileVersion }) => fileVersion === build))
  return (
    isNamedAfter(build, omittedUpTo) &&
    matching.every(({ sortTimestamp }) => sortTimestamp > omittedUpTo)
  )
}

/** Reports whether the timestamp in `build` is later than `timestamp`. True if it has none. */
export function isNamedAfter(build: string, timestamp: string): boolean {
  const buildTimestamp = /(\d{8}\.\d{6})-\d+$/.exec(build)?.[1]
  return buildTimestamp === undefined || buildTimestamp > timestamp
}

/**
 * Returns the files of old builds that can still affect a result. `files` must be in build order.
 */
function relevantFiles(files: readonly FileFact[]): readonly FileFact[] {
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
    ...filesDeclaringKinds(files),
  ]
}

function lastOfEachEnding(files: readonly FileFact[], count = 1): readonly FileFact[] {
  return [...Map.groupBy(files, endingOf).values()].flatMap((sameEnding) =>
    sameEnding.slice(-count),
  )
}

function buildNumberOf({ snapshot }: FileFact): number {
  return snapshot?.kind === 'timestamped' ? snapshot.buildNumber : 0
}
