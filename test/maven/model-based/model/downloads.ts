/** Which bytes a path has, by whatever request: the first member that has it answers. */
import { HOSTED, IMPORTER, PROXY, SNAPSHOT, versionOf } from '../universe.ts'
import { denials, may } from './access.ts'
import { anyOf, type Outcome, when } from './outcome.ts'
import type { Site, Stored } from './site.ts'
import { isStopped, mayAskUpstream } from './upstream.ts'

/** Answers with the name of a build, or a status. */
export function download(site: Site, step, _answer, world): (Outcome & { file?: Stored })[] {
  const { by, artifact, version, extension } = step
  const places = site
    .membersOf(step.repository)
    .map((repository) => ({ repository, artifact, version, extension }))
  const readable = places.filter((place) => may(site, by, 'read', place))
  const denied = places.flatMap((place) => denials(site, by, 'read', place))
  if (readable.length === 0) return anyOf(...denied)

  const file = readable
    .flatMap((place) => site.filesAt(place))
    .find((file) => !isStopped(site, file))
  if (file) {
    if (site.isBlocked(file)) return anyOf(403)
    const effect = () => {
      const isDownload = (step.via ?? 'GET') === 'GET'
      if (!isDownload || file.repository === PROXY) return
      file.isServed = true
      file.canBeTakenBack = false
      if (!site.isWhole(file)) return
      for (const part of site.filesAt(versionOf(file))) part.complete = 'yes'
    }
    return [{ answer: file.build, effect, file }]
  }
  if (site.isBlocked(step)) return anyOf(403, 404, ...denied)
  if (site.isClosed) return anyOf(403, ...when(!mayStillArrive(site, step, world.outside), 404))

  const proxied = readable.find(({ repository }) => repository === PROXY)
  if (!proxied) return anyOf(404, ...denied)
  if (version === SNAPSHOT || !mayAskUpstream(site, artifact)) {
    // A repository that this URL does not show may have it, and Maven would remember a 404.
    const showsAll = HOSTED.every((name) => readable.some(({ repository }) => repository === name))
    return anyOf(404, ...denied, ...when(!showsAll, 403))
  }
  if (site.repositories.central.offline) {
    const hasJar = site.filesAt({ ...proxied, extension: 'jar' }).length > 0
    return anyOf(hasJar ? 404 : 403, ...denied)
  }
  const copy = { ...proxied, build: 'upstream' }
  return [{ answer: copy.build, effect: () => site.store(copy), file: copy }]
}

/** A recorded build asks `public`, and may read everything. */
export function recordedDownload(site: Site, { artifact, version, extension }) {
  return download(site, { by: 'recording', repository: 'public', artifact, version, extension })
}

/** Another version of the artifact came with a bundle, and nothing is known of this one. */
function mayStillArrive(inside: Site, step, outside: Site): boolean {
  if (step.repository !== 'public' || step.version === SNAPSHOT) return false
  const files = inside.files.filter(({ artifact }) => artifact === step.artifact)
  const isImported = files.length > 0 && files.every(({ by }) => by === IMPORTER)
  return isImported && !outside.isRecorded(step)
}
