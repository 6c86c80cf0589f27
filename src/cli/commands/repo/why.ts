import { browse, getArtifact } from '../../../api-types/catalog.ts'
import { listTrash } from '../../../api-types/lifecycle.ts'
import { explainArtifact, refreshArtifact } from '../../../api-types/repositories.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { formatGa } from '../../../maven/index.ts'
import {
  describeUnknownRepository,
  explainFromLog,
  explainWithoutArtifact,
} from '../../../safeguards/build-log/advice.ts'
import { readBuildLog } from '../../../safeguards/build-log/read-log.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import {
  DELETIONS_MAX,
  directoryOf,
  explainedName,
  FILES_MAX,
  groupDirectoryOf,
  type Reason,
  reasonsFor,
  VERSIONS_MAX,
} from '../../../safeguards/why.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const COORDINATES = /^([^:/\s]+):([^:/\s]+):([^:/\s]+)$/

/**
 * Implements `aether why`, which explains where a version comes from or why it is missing. `text`
 * is `group:artifact:version`, the URL of one of the version's files, or a build's log.
 */
export async function why(text: string, session: Session): CommandOutcome {
  const [, groupId, artifactId, version] = COORDINATES.exec(text) ?? []
  if (groupId && artifactId)
    return explain({ groupId, artifactId, version, isDeploy: false }, session)
  const log = readBuildLog(text)
  const [first, ...others] = log.requests
  if (first === undefined) {
    const reason = explainWithoutArtifact(log)
    if (reason !== undefined) return ok({ data: { reason }, text: plain(reason) })
    return err(badUsage(`"${text}" is not group:artifact:version, or the URL of a version's file`))
  }
  const explained = await explain(first, session)
  if (!explained.ok || others.length === 0) return explained
  const names = others.map((it) => [formatGa(it), it.version ?? it.range].filter(Boolean).join(':'))
  const more = plain(`The build also failed for ${names.join(', ')}.`)
  return ok({ ...explained.value, text: `${explained.value.text}\n${more}` })
}

async function explain(request: FailedRequest, session: Session): CommandOutcome {
  const { server } = session
  const reason = explainFromLog(request)
  if (reason !== undefined) return ok({ data: { reason }, text: plain(reason) })
  const repository = session.repository ?? request.repository ?? 'public'
  const input = { artifact: explainedName(request), repository, withErrors: true }
  const source = await callRepository(server, explainArtifact, input)
  if (!source.ok) {
    const mayNotExist = source.error.statusCode === 403 && repository !== 'public'
    return mayNotExist
      ? err({ ...source.error, next: describeUnknownRepository(repository) })
      : source
  }
  const traces = await findTraces(request, repository, server)
  const lines = reasonsFor({ ...traces, source: source.value, request }).map(formatReason)
  return ok({ data: source.value, text: lines.map(plain).join('\n') })
}

/** Implements `aether refresh`, which makes the next build query the upstreams again. */
export async function refresh(artifact: string, { server }: Session): CommandOutcome {
  if (!/^[^:]+:[^:]+$/.test(artifact)) {
    const quotedProxy = RESOURCE_NAME.test(artifact) ? shellWord(artifact) : '<name>'
    const next = `To clear the cached failures and 404s of a whole proxy: aether repo reset ${quotedProxy}`
    return err(badUsage(`"${artifact}" is not group:artifact`, next))
  }
  const done = await callRepository(server, refreshArtifact, { artifact })
  if (!done.ok) return done
  const text = `The next build queries upstreams again for ${artifact}. Maven also caches failed lookups: run it with -U.`
  return ok({ data: done.value, text })
}

/** Looks for the files or versions in the trash and the repositories. Read errors are ignored. */
async function findTraces(request: FailedRequest, repository: string, server: Server) {
  const isVersion = request.version !== undefined
  const artifact = isVersion ? explainedName(request) : formatGa(request)
  const [trash, listing, group, details] = await Promise.all([
    callRepository(server, listTrash, { target: artifact, limit: DELETIONS_MAX }),
    callRepository(server, browse, { path: directoryOf(request), limit: FILES_MAX }),
    callRepository(server, browse, { path: groupDirectoryOf(request), limit: FILES_MAX }),
    isVersion
      ? undefined
      : callRepository(server, getArtifact, { artifact, repository, limit: VERSIONS_MAX }),
  ])
  return {
    deletions: trash.ok ? trash.value.items : [],
    files: listing.ok ? listing.value.entries : [],
    neighbours: group.ok ? group.value.entries : [],
    versions: details?.ok ? details.value.versions : [],
  }
}

function formatReason(reason: Reason): string {
  if (reason.kind === 'skipped') return `${reason.text} ${reason.remedy ?? ''}`.trim()
  if (reason.kind !== 'deleted') return reason.text
  const { name, repository } = reason.deletion
  const restore = `aether trash restore ${shellWord(name)} --repository ${shellWord(repository)}`
  return `${reason.text} To undo that: ${restore}`
}
