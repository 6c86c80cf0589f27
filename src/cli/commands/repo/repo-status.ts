import {
  listRepositories,
  listUpstreams,
  type Repository,
} from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { alternatives } from '../../output/unmatched-name.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { formatUpstreams, status } from '../mirror/status.ts'
import { printWarnings, tableOf } from './repo-list.ts'

/**
 * Implements `aether repo status`. With a name, it shows that repository's settings, and the
 * upstreams behind it.
 */
export async function repoStatus(name: string | undefined, session: Session): CommandOutcome {
  if (name === undefined) return status(session)
  const [listed, upstreams] = await Promise.all([
    callRepository(session.server, listRepositories, {}),
    callRepository(session.server, listUpstreams, {}),
  ])
  if (!upstreams.ok) return upstreams
  const all = listed.ok ? listed.value.repositories : []
  const repository = all.find((each) => each.name === name)
  const names = withMembers(name, all)
  const remotes = upstreams.value.remotes.filter((remote) => names.has(remote.name))
  // Only administrators may list the settings, but every reader may see a proxy's state.
  if (repository === undefined && remotes.length === 0) {
    if (!listed.ok) return listed
    const known = all.map((each) => each.name)
    return err(refused(plain(`there is no repository ${name}`), plain(alternatives(name, known))))
  }
  const data = { ...upstreams.value, remotes, repository }
  if (repository !== undefined) printWarnings([repository], session)
  const parts = [
    ...(repository === undefined ? [] : [tableOf([repository])]),
    ...(remotes.length === 0 ? [] : [formatUpstreams(data)]),
    ...(repository?.type === 'hosted' ? ['To see its size: aether storage'] : []),
  ]
  return ok({ data, text: parts.join('\n\n') })
}

/** Returns `name` and its members, including those of nested groups. */
function withMembers(name: string, all: readonly Repository[]): ReadonlySet<string> {
  const names = new Set([name])
  for (const group of names) {
    for (const member of all.find((each) => each.name === group)?.members ?? []) names.add(member)
  }
  return names
}
