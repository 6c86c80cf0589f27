import { ARTIFACT_REPO, listRepositories } from '../../api-types/repositories.ts'
import { alternatives } from '../output/unmatched-name.ts'
import { warn } from '../output/warn.ts'
import { callAdmin } from './call-admin.ts'
import type { Session } from './session.ts'

/**
 * For commands that take `--repository` as a filter, and so succeed with any name. Only
 * administrators may list the repositories, so others get no warning.
 */
export async function warnUnlessHosted(session: Session): Promise<void> {
  const { repository: name } = session
  if (name === undefined) return
  const listed = await callAdmin(session, ARTIFACT_REPO, listRepositories, {})
  if (!listed.ok) return
  const hosted = listed.value.repositories.filter(({ type }) => type === 'hosted')
  const names = hosted.map((repository) => repository.name)
  if (names.includes(name)) return
  warn(session, `no results: ${name} is not a hosted repository. ${alternatives(name, names)}`)
}
