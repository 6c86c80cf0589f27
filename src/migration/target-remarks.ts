import { checkAccess } from '../api-types/grants.ts'
import { listTokens, type ScopedRole } from '../api-types/tokens.ts'
import { ok, type Result } from '../base/result.ts'
import { callApi } from '../client/api.ts'
import type { Failure } from '../client/failure.ts'
import type { Server } from '../client/server.ts'
import type { Plan } from '../configuration/plan.ts'
import { describePermission } from '../slice/index.ts'
import { someLines } from './some-lines.ts'

/** The `source` values of the anonymous permissions that come from settings instead of grants. */
const SETTING_SOURCES: readonly string[] = ['loopback', 'anonymous_read']

/**
 * Warns about existing permissions in Aether that will cover the copied files, and about existing
 * files that the new permissions and rules will cover.
 */
export async function remarksOnTarget(
  { file, state }: Plan,
  server: Server,
): Promise<Result<readonly string[], Failure>> {
  const query = { subject: 'anonymous', action: 'read' }
  const anonymous = await callApi(server, checkAccess, { query })
  if (!anonymous.ok) return anonymous
  const tokens = await callApi(server, listTokens)
  if (!tokens.ok) return tokens
  const coversMigrated = (name: string | undefined) =>
    name === undefined || file.repositories.has(name)
  const roleCoversMigrated = ({ role, repositories }: ScopedRole) =>
    role !== 'admin' && (repositories?.some(coversMigrated) ?? true)
  const existingGrants = [...state.grants]
    .filter(([key]) => !file.grants.has(key))
    .filter(([, { action, repository }]) => action !== 'administer' && coversMigrated(repository))
  const descriptions = [
    ...anonymous.value.permissions
      .filter(({ source }) => SETTING_SOURCES.includes(source))
      .map((each) => `anybody may ${describePermission(each)}, via ${each.source}`),
    ...existingGrants.map(([key, { subject }]) =>
      subject.startsWith('token:')
        ? `the token ${subject.slice('token:'.length)}`
        : `the grant ${key}`,
    ),
    ...tokens.value.tokens.filter(roleCoversMigrated).map(({ name }) => `the token ${name}`),
    ...[...state.trust.values()]
      .filter(roleCoversMigrated)
      .map(({ name }) => `the trust rule ${name}`),
  ]
  const distinct = [...new Set(descriptions)]
  const nonEmptyTargets = [...state.nonEmpty].filter((name) => file.repositories.has(name))
  const remarks: string[] = []
  if (distinct.length > 0) {
    const heading = "This server's existing permissions also apply to the copied files:"
    remarks.push([heading, ...someLines(distinct)].join('\n'))
  }
  if (nonEmptyTargets.length > 0) {
    remarks.push(
      `The new permissions and rules also apply to the existing files in: ${nonEmptyTargets.join(', ')}.`,
    )
  }
  return ok(remarks)
}
