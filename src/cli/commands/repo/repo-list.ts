import { listRepositories, type Repository } from '../../../api-types/repositories.ts'
import { customSettings, flagOf, type Setting } from '../../../api-types/repository-settings.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Implements `aether repo list`. */
export async function repoList(session: Session): CommandOutcome {
  const listed = await callRepository(session.server, listRepositories, {})
  if (!listed.ok) return listed
  printWarnings(listed.value.repositories, session)
  return ok({ data: listed.value, text: tableOf(listed.value.repositories) })
}

export function printWarnings(
  repositories: readonly Pick<Repository, 'name' | 'warnings'>[],
  session: Session,
): void {
  for (const { name, warnings = [] } of repositories) {
    for (const warning of warnings) warn(session, `${name}: ${warning}`)
  }
}

export function tableOf(repositories: readonly Repository[]): string {
  const rows = repositories.map((each) => {
    const { name, type, url, members } = each
    return [name, type, url ?? members?.join(', ') ?? '', describeSettings(each)]
  })
  return plainTable(['name', 'type', 'from', 'settings'], rows)
}

/** Lists the non-default settings, except the URL and members, which have their own column. */
function describeSettings(repository: Repository): string {
  const notes = customSettings(repository)
    .filter(({ name }) => name !== 'url' && name !== 'members')
    .map((setting) => `${flagOf(setting.name)} ${formatSettingValue(setting, repository)}`.trim())
  const { hits, misses } = repository
  if (hits !== undefined) notes.push(`hits ${hits}`, `misses ${misses}`)
  if (repository.isDeclared) notes.push('in aether.toml')
  return notes.join('; ')
}

function formatSettingValue({ name, type }: Setting, repository: Repository): string {
  const value = repository[name]
  const { checksumOverrides, usedBytes } = repository
  if (name === 'checksumOverrides') return `(${checksumOverrides?.length})`
  if (Array.isArray(value) && value.length === 0) return '(none)'
  if (type === 'switch') return ''
  if (type !== 'size') return String(value)
  const used = usedBytes === undefined ? '' : ` (${showBytes(usedBytes)} used)`
  return showBytes(Number(value)) + used
}
