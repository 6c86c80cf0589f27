import { browse } from '../../../api-types/catalog.ts'
import { listTrash } from '../../../api-types/lifecycle.ts'
import { explainArtifact, refreshArtifact } from '../../../api-types/repositories.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { formatGav } from '../../../maven/index.ts'
import { readFailedRequest } from '../../../safeguards/failed-request.ts'
import {
  explainLoginLoop,
  FILES_MAX,
  type Reason,
  reasonsFor,
  versionDirectory,
} from '../../../safeguards/why.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const COORDINATES = /^[^:/]+:[^:/]+:[^:/]+$/

/**
 * Implements `aether why`, which explains where a version comes from or why it is missing. `text`
 * is `group:artifact:version`, or the URL of one of the version's files.
 */
export async function why(
  text: string,
  { server, repository: repositoryFlag }: Session,
): CommandOutcome {
  const request = COORDINATES.test(text) ? undefined : readFailedRequest(text)
  const reason = request ? undefined : explainLoginLoop(text)
  if (reason !== undefined) return ok({ data: { reason }, text: reason })
  const artifact = request?.version ? formatGav({ ...request, version: request.version }) : text
  if (!COORDINATES.test(artifact)) {
    return err(badUsage(`"${text}" is not group:artifact:version, or the URL of a version's file`))
  }
  const repository = repositoryFlag ?? request?.repository ?? 'public'
  const input = { artifact, repository, withErrors: true }
  const source = await callRepository(server, explainArtifact, input)
  if (!source.ok) return source
  const traces = await findTraces(artifact, server)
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

/** Looks for the version's files in the trash and in all repositories. Read errors are ignored. */
async function findTraces(artifact: string, server: Server) {
  const [trash, listing] = await Promise.all([
    callRepository(server, listTrash, { target: artifact, limit: 1 }),
    callRepository(server, browse, { path: versionDirectory(artifact), limit: FILES_MAX }),
  ])
  return {
    deletions: trash.ok ? trash.value.items : [],
    files: listing.ok ? listing.value.entries : [],
  }
}

function formatReason(reason: Reason): string {
  if (reason.kind === 'skipped') return `${reason.text} ${reason.remedy ?? ''}`.trim()
  if (reason.kind !== 'deleted') return reason.text
  const { name, repository } = reason.deletion
  const restore = `aether trash restore ${shellWord(name)} --repository ${shellWord(repository)}`
  return `${reason.text} To undo that: ${restore}`
}
