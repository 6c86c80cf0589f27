import { listSiteSources, setSiteSources } from '../../../api-types/mirror.ts'
import { concurrently } from '../../../base/concurrently.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { Server } from '../../../client/server.ts'
import { FETCHES_MAX } from '../../../mirror/recorded-files.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { withRecording } from './recording.ts'

/** The sources jars that this run has recorded, and those that it could not get. */
export type AddedSources = {
  readonly added: number
  readonly unavailable: number
  /** Whether a failure has left some for the next export. */
  readonly isIncomplete?: true
}

/**
 * Stores `choice` if there is one, and records the sources jars that the site lacks. Returns
 * undefined if the site gets no sources. A failing upstream does not hold up the bundle.
 */
export async function addSources(
  site: string,
  choice: boolean | undefined,
  session: Session,
): Promise<Result<AddedSources | undefined, Failure>> {
  const { server } = session
  if (choice !== undefined) {
    const stored = await callRepository(server, setSiteSources, { site, sources: choice })
    if (!stored.ok) return stored
  }
  const listed = await callRepository(server, listSiteSources, { site })
  if (!listed.ok) return listed
  const { sources, unrecorded } = listed.value
  if (!sources) return ok(undefined)
  if (unrecorded.length === 0) return ok({ added: 0, unavailable: 0 })
  let added = 0
  const recorded = await withRecording(site, session, async (token) => {
    using progress = new TaskProgress(session)
    const recorder = new Server(server.url, token, (line) => warn(session, line))
    let failure: Failure | undefined
    await concurrently(unrecorded.entries(), FETCHES_MAX, async ([done, { repository, path }]) => {
      if (failure !== undefined) return
      progress.show({ message: 'Fetching sources', done, total: unrecorded.length })
      const url = server.urlOf(repository, path)
      // A recorded request stays recorded if its upstream fails, and would then fail the export.
      let found = await server.stat(url)
      if (found.ok && found.value) found = await recorder.stat(url)
      if (found.ok && found.value) added++
      if (!found.ok && found.error.statusCode !== 403) failure ??= found.error
    })
    return failure === undefined ? ok(undefined) : err(failure)
  })
  const counts = { added, unavailable: unrecorded.length - added }
  if (recorded.ok) return ok(counts)
  warn(session, `Some sources are left for the next export: ${recorded.error.message}`)
  return ok({ ...counts, isIncomplete: true })
}
