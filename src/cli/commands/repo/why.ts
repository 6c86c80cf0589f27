import { listTrash } from '../../../api-types/lifecycle.ts'
import {
  type ArtifactSource,
  explainArtifact,
  refreshArtifact,
} from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { showTime } from '../lifecycle/format.ts'

/** `aether why com.acme:app:1.0` */
export async function why(artifact: string, { server, repository = 'public' }: Session): Outcome {
  if (!/^[^:]+:[^:]+:[^:]+$/.test(artifact)) {
    return err(badUsage(`"${artifact}" is not group:artifact:version`))
  }
  const input = { artifact, repository, withErrors: true }
  const source = await callRepository(server, explainArtifact, input)
  if (!source.ok) return source
  const { blocked, refused = [], errors = [] } = source.value
  const failures = errors.map(
    (error) => `${error.repository} failed on ${showTime(error.timeMs)} UTC: ${error.reason}`,
  )
  const block = blocked
    ? [`Builds cannot download it: ${blocked.target} is blocked (${blocked.reason}).`]
    : []
  const deleted = source.value.found === undefined ? await findDeletion(artifact, server) : []
  return ok({
    data: source.value,
    text: [textOf(source.value), failures, deleted, block, refused].flat().map(plain).join('\n'),
  })
}

/** `aether refresh com.acme:app` */
export async function refresh(artifact: string, { server }: Session): Outcome {
  if (!/^[^:]+:[^:]+$/.test(artifact)) {
    return err(badUsage(`"${artifact}" is not group:artifact`))
  }
  const done = await callRepository(server, refreshArtifact, { artifact })
  if (!done.ok) return done
  const text = `The next build queries upstreams again for ${artifact}. Maven also caches failed lookups: run it with -U.`
  return ok({ data: done.value, text })
}

/** No line if the trash lacks the version, or cannot be read. */
async function findDeletion(target: string, server: Server): Promise<readonly string[]> {
  const listed = await callRepository(server, listTrash, { target, limit: 1 })
  if (!listed.ok) return []
  return listed.value.items.map(({ name, repository, cause, by, deletedMs }) => {
    const who = cause === 'clean-up' ? 'A cleanup' : by
    const restore = `aether trash restore ${shellWord(name)} --repository ${shellWord(repository)}`
    return `${who} deleted ${name} on ${showTime(deletedMs)} UTC. To undo that: ${restore}`
  })
}

function textOf({ artifact, through, found, asked, spared }: ArtifactSource): readonly string[] {
  const lines = spared.map(({ repository, reason, remedy = '' }) =>
    `${repository} is not queried, since ${reason}. ${found === undefined || found.url ? remedy : ''}`.trim(),
  )
  if (found === undefined) {
    const others =
      asked.length === 0
        ? 'Aether will not search any upstream'
        : `builds will try to get it from ${asked.join(' or ')}`
    return [`${artifact} is not in ${through}; ${others}.`, ...lines]
  }
  const { repository, publisher, timeMs, url } = found
  const time = new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')
  const how = url === undefined ? `deployed by ${publisher}` : `fetched from ${url}`
  return [`${artifact} comes from ${repository}: ${how} on ${time} UTC.`, ...lines]
}
