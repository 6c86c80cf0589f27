/** Tells the user what else is tied to a blueprint's name. */
import { shellWord } from '../../base/shell-word.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AccessControl } from '../access/access-control.ts'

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

/** Lists what outlives a blueprint and its data, and would pass to a new blueprint of that name. */
export async function leftoverNotes(name: string, access: AccessControl): Promise<string[]> {
  const [tokens, rules, grants] = await Promise.all([
    access.tokens.list(),
    access.trust.list(),
    access.grants.list(),
  ])
  const notes = [
    `the logs of ${name} remain until newer logs replace them, and a new blueprint of this name would show them: aether logs ${shellWord(name)}`,
  ]
  if (!tokens.ok || !rules.ok || !grants.ok) {
    return [
      ...notes,
      `any tokens, trust rules and grants for ${name} remain, but could not be listed`,
    ]
  }
  const effect = `remains, and would apply to a new blueprint named ${name}`
  for (const token of tokens.value.filter(({ blueprint }) => blueprint === name)) {
    notes.push(
      `the token ${token.name} ${effect}. To revoke it: aether token revoke ${shellWord(token.name)}`,
    )
  }
  for (const rule of rules.value.filter(({ blueprint }) => blueprint === name)) {
    notes.push(
      `the trust rule ${rule.name} ${effect}. To remove it: aether trust remove ${shellWord(rule.name)}`,
    )
  }
  for (const grant of grants.value) {
    const { subject, action } = grant
    const isOnBlueprint = grant.action === 'view' && grant.blueprint === name
    if (!isOnBlueprint && subject !== `blueprint:${name}`) continue
    notes.push(
      `a ${action} grant to ${subject} ${effect}. To see it: aether access list ${shellWord(subject)}`,
    )
  }
  return [...new Set(notes)]
}
