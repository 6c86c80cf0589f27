/** Tells the user what else is tied to a blueprint's name. */

import { rightOfGrant } from '../../api-types/grant-right.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PlatformRefusal } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { RepositoryRight } from '../../slice/index.ts'
import type { AccessControl } from '../access/access-control.ts'

type Rights = Result<readonly RepositoryRight[], PlatformRefusal>

/** Returns a warning if a service has this name, even one that is not installed yet. */
export async function serviceNameWarnings(name: string, { services }: Platform): Promise<string[]> {
  const listed = await services.list()
  const installed = listed.ok ? listed.value : []
  const installable = await services.installable(installed)
  if (!installed.some((it) => it.name === name) && !installable.includes(name)) return []
  return [
    `${name} is also the name of a service, so administrators see the logs of both together. Consider another blueprint name`,
  ]
}

/** Lists the tokens, trust rules and grants that name a blueprint, and outlive it. */
export async function listBlueprintRights(name: string, access: AccessControl): Promise<Rights> {
  const [tokens, rules, grants] = await Promise.all([
    access.tokens.list(),
    access.trust.list(),
    access.grants.list(),
  ])
  if (!tokens.ok || !rules.ok || !grants.ok) {
    return err({ kind: 'unavailable', detail: `the permissions on ${name} cannot be read now` })
  }
  const isOnBlueprint = ({ blueprint }: { blueprint?: string | undefined }) => blueprint === name
  return ok([
    ...tokens.value.filter(isOnBlueprint).map((token) => ({
      description: `token ${token.name}`,
      revokeCommand: `aether token revoke ${shellWord(token.name)}`,
    })),
    ...rules.value.filter(isOnBlueprint).map((rule) => ({
      description: `trust rule ${rule.name}`,
      revokeCommand: `aether trust remove ${shellWord(rule.name)}`,
    })),
    ...grants.value
      .filter((grant) => isOnBlueprint(grant) || grant.subject === `blueprint:${name}`)
      .map(rightOfGrant),
  ])
}

/** Describes what outlives a blueprint and its data. */
export function leftoverNotes(name: string, rights: Rights): string[] {
  const logs = `the logs of ${name} remain until newer logs replace them: aether logs ${shellWord(name)}`
  if (!rights.ok) {
    return [logs, `any tokens, trust rules and grants for ${name} remain, but could not be listed`]
  }
  const describe = ({ description, revokeCommand }: RepositoryRight) =>
    `the ${description} remains. To revoke it: ${revokeCommand}`
  return [logs, ...rights.value.map(describe)]
}
