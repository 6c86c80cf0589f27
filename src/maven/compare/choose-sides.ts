/** Turns a request into the two sides of a comparison, and fills in the default versions. */
import type { CompareRequest } from '../../api-types/compare.ts'
import { libraryOf } from '../../api-types/upgrades-text.ts'
import type { Ids } from '../model/artifact-ids.ts'
import { type Gav, parseGav } from '../model/coordinates.ts'
import { compareVersions, isSnapshot, sortVersions } from '../model/version.ts'
import { Scope } from '../policy/access/scope.ts'
import { latestOf } from '../read/stored-versions.ts'
import { parseArtifact } from '../search/details/artifact-details.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import type { Pause } from './classes/steps.ts'
import { findDependents, isCertain, usedVersion } from './dependents/find-dependents.ts'
import { type LocalJar, localSide } from './local-side.ts'
import { findNeededGrant } from './needed-grant.ts'
import { openStoredSide, type Role, type Side } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

export type Sides = {
  readonly artifact: string
  readonly from: Side
  readonly to: Side
  /** The other local jars of the same release, by `g:a`. */
  readonly siblings: ReadonlyMap<string, Side>
}

/** A version in use may exist only inside a fat jar. Each attempt can cost an upstream request. */
const USED_VERSIONS_TRIED_MAX = 3

export async function chooseStoredSides(
  files: VisibleFiles,
  request: CompareRequest,
  pause: Pause,
): Promise<Sides> {
  const { artifact } = request
  const newer = await files.choose(artifact, request.to)
  if (!request.to && request.from && compareVersions(request.from, newer.version) >= 0) {
    fail(
      'not-found',
      `No release of ${artifact} after ${request.from} is stored. Specify both versions.`,
    )
  }
  const to = await openStoredSide(files, newer, pause)
  const siblings = new Map<string, Side>()
  if (request.fromUsed && !request.from) {
    const lowest = await openLowestUsed(files, newer, request.only, pause)
    return { artifact, from: lowest ?? to, to, siblings }
  }
  const version = request.from ?? (await versionBefore(files, newer, newer.version))
  if (version === undefined) {
    fail(
      'not-found',
      `No version of ${artifact} before ${to.label} is stored. Specify both versions.`,
    )
  }
  const from = await openStoredSide(files, await files.choose(artifact, version), pause, 'old')
  return { artifact, from, to, siblings }
}

/** Opens the further libraries of an upgrade, by `g:a`. */
export async function openCompanions(files: VisibleFiles, request: CompareRequest, pause: Pause) {
  const sides = new Map<string, Side>()
  for (const name of request.with ?? []) {
    if (!request.fromUsed) fail('invalid', '"with" needs "fromUsed".')
    if (name.split(':').length !== 3) fail('invalid', `"${name}" is not group:artifact:version.`)
    const artifact = libraryOf(name)
    if (artifact === request.artifact || sides.has(artifact)) {
      fail('invalid', `${artifact} is named twice. Specify one version of each library.`)
    }
    const gav = await files.choose(artifact, parseGav(name).version)
    sides.set(artifact, await openStoredSide(files, gav, pause))
  }
  return sides
}

/** Chooses the sides for one of the jars of a release. */
export async function chooseLocalSides(
  files: VisibleFiles,
  jar: LocalJar,
  release: readonly LocalJar[],
  pause: Pause,
): Promise<Sides> {
  const { artifact, from, to } = jar.request
  const local = localSide(files, jar)
  const others = release.filter((it) => it !== jar)
  const siblings = new Map(others.map((it) => [it.request.artifact, localSide(files, it)]))
  const open = async (version: string | undefined, role: Role) =>
    openStoredSide(files, await files.choose(artifact, version), pause, role)
  if (jar.side === 'from') return { artifact, from: local, to: await open(to, 'new'), siblings }
  const previous = (await releasesOf(files, artifact)).findLast(
    (version) => local.version !== undefined && compareVersions(version, local.version) <= 0,
  )
  return { artifact, from: await open(from ?? previous, 'old'), to: local, siblings }
}

/** Reports whether a jar's artifact has no release. Rejects if grants could hide one. */
export async function isFirstRelease(files: VisibleFiles, { request, side }: LocalJar) {
  const { artifact, from } = request
  if (side === 'from' || from || (await releasesOf(files, artifact)).length > 0) return false
  const { principal, members } = files.scope
  const hosted = new Scope(
    principal,
    members.filter(({ type }) => type === 'hosted'),
  )
  const grant = findNeededGrant(hosted, idsOfArtifact(artifact))
  if (grant === undefined) return true
  return fail('not-found', `${artifact} may have releases that you cannot read. You need: ${grant}`)
}

export function idsOfArtifact(artifact: string): Ids {
  const { groupId, artifactId } = orThrow(parseArtifact(artifact))
  return { groupId, artifactId }
}

async function releasesOf(files: VisibleFiles, artifact: string): Promise<string[]> {
  return (await files.versions(idsOfArtifact(artifact))).filter((it) => !isSnapshot(it))
}

async function openLowestUsed(
  files: VisibleFiles,
  { version: target, ...ids }: Gav,
  only: CompareRequest['only'],
  pause: Pause,
) {
  const { dependents } = await findDependents(files.everywhere(), ids, { only })
  const certain = dependents.filter(isCertain)
  const used = sortVersions(new Set(certain.flatMap((it) => usedVersion(it) ?? [])))
  const lowest = used
    .filter((it) => compareVersions(it, target) < 0)
    .slice(0, USED_VERSIONS_TRIED_MAX)
  for (const version of lowest.concat((await versionBefore(files, ids, target)) ?? [])) {
    const side = await orRefusal(openStoredSide(files, { ...ids, version }, pause, 'old'))
    if (side.ok) return side.value
  }
  return undefined
}

async function versionBefore(files: VisibleFiles, ids: Ids, version: string) {
  const versions = await files.versions(ids)
  return latestOf(versions.filter((each) => compareVersions(each, version) < 0))
}
