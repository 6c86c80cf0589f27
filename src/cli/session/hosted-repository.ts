import { ARTIFACT_REPO, listRepositories } from '../../api-types/repositories.ts'
import { alternatives } from '../output/unmatched-name.ts'
import { warn } from '../output/warn.ts'
import { callAdmin } from './call-admin.ts'
import type { Session } from './session.ts'

/**
 * Warns if `--repository` is not a hosted repository. Commands that use the option as a filter
 * would otherwise accept any name silently. Only administrators may list repositories, so other
 * users get no warning.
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
