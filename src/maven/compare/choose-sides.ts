/** Turns a request into the two sides of a comparison, and fills in the default versions. */
import type { CompareRequest } from '../../api-types/compare.ts'
import type { Ids } from '../model/artifact-ids.ts'
import { compareVersions } from '../model/version.ts'
import { latestOf } from '../read/stored-versions.ts'
import type { Pause } from './classes/steps.ts'
import { type LocalJar, localSide } from './local-side.ts'
import { openStoredSide, type Side } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

export type Sides = { readonly artifact: string; readonly from: Side; readonly to: Side }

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
  const version = request.from ?? (await versionBefore(files, newer, newer.version))
  if (version === undefined) {
    fail(
      'not-found',
      `No version of ${artifact} before ${to.label} is stored. Specify both versions.`,
    )
  }
  const from = await openStoredSide(files, await files.choose(artifact, version), pause)
  return { artifact, from, to }
}

export async function chooseLocalSides(
  files: VisibleFiles,
  jar: LocalJar,
  pause: Pause,
): Promise<Sides> {
  const { artifact, from, to } = jar.request
  const gav = await files.choose(artifact, jar.side === 'to' ? from : to)
  const stored = await openStoredSide(files, gav, pause)
  const local = localSide(files, jar)
  return jar.side === 'to'
    ? { artifact, from: stored, to: local }
    : { artifact, from: local, to: stored }
}

async function versionBefore(files: VisibleFiles, ids: Ids, version: string) {
  const versions = await files.versions(ids)
  return latestOf(versions.filter((each) => compareVersions(each, version) < 0))
}
