import type { Reason } from '../../../api-types/diagnosis.ts'
import { explainArtifact, refreshArtifact } from '../../../api-types/repositories.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import {
  collectFacts,
  explainInputOf,
  formatGa,
  type LookUp,
  reasonsFor,
} from '../../../maven/index.ts'
import {
  describeUnknownRepository,
  explainFromLog,
  explainWithoutArtifact,
} from '../../../safeguards/build-log/advice.ts'
import { readBuildLog } from '../../../safeguards/build-log/read-log.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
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
    const lines = [reason ?? '', ...log.excerpt, ...log.notes]
    if (reason !== undefined) return ok({ data: { reason }, text: lines.map(plain).join('\n') })
    return err(badUsage(`"${text}" is not group:artifact:version, or the URL of a version's file`))
  }
  const explained = await explain(first, session)
  if (!explained.ok) return explained
  const names = others.map((it) => [formatGa(it), it.version ?? it.range].filter(Boolean).join(':'))
  const more = others[0] ? [`The build also failed for ${names.join(', ')}.`] : []
  const notes = log.notes.map((note) => `The log also says: ${note}`)
  const lines = [explained.value.text, ...[...more, ...notes].map(plain)]
  return ok({ ...explained.value, text: lines.join('\n') })
}

async function explain(logged: FailedRequest, session: Session): CommandOutcome {
  const { server } = session
  const reason = explainFromLog(logged)
  if (reason !== undefined) return ok({ data: { reason }, text: plain(reason) })
  const request = { ...logged, repository: session.repository ?? logged.repository }
  const input = explainInputOf(request)
  const { repository } = input
  const source = await callRepository(server, explainArtifact, input)
  if (!source.ok) {
    const mayNotExist = source.error.statusCode === 403 && repository !== 'public'
    return mayNotExist
      ? err({ ...source.error, next: describeUnknownRepository(repository) })
      : source
  }
  // The reasons are built here, because the previous release has no method `diagnose`.
  const lookUp: LookUp = async (spec, input) => {
    const result = await callRepository(server, spec, input)
    return result.ok ? result.value : undefined
  }
  const lines = reasonsFor(await collectFacts(request, source.value, lookUp)).map(formatReason)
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

function formatReason(reason: Reason): string {
  if (reason.kind === 'skipped') return `${reason.text} ${reason.remedy ?? ''}`.trim()
  if (reason.kind !== 'deleted') return reason.text
  const { name, repository } = reason.deletion
  const restore = `aether trash restore ${shellWord(name)} --repository ${shellWord(repository)}`
  return `${reason.text} To undo that: ${restore}`
}
