/** Gives a new public proxy the rules of Central, whose libraries it may supply too. */
import { RULES_FROM_CENTRAL } from '../../api-types/repositories.ts'
import { hasCredentials } from '../../api-types/repository-settings.ts'
import { isSameName, type Remotes } from '../../slice/index.ts'
import { isNamedCentral } from '../repositories/public-proxies.ts'
import type { Repositories } from '../repositories/repository.ts'

type Settings = Readonly<Record<string, unknown>>
type Parts = { readonly repositories: Repositories; readonly remotes: Remotes }

/** Adds the rules that `given` does not mention, and removes those that it sets to null. */
export async function withCentralRules(
  parts: Parts,
  name: string,
  given: Settings,
): Promise<Settings> {
  const centrals = Object.entries(parts.repositories.settings).flatMap(([each, settings]) =>
    isNamedCentral(each) && settings.type === 'proxy' ? [settings] : [],
  )
  const isGiven = (rule: string) => Object.keys(given).some((key) => isSameName(key, rule))
  const rules = RULES_FROM_CENTRAL.filter((rule) => !isGiven(rule)).map((rule) => [
    rule,
    centrals.find((it) => it[rule])?.[rule],
  ])
  const inherits = rules.some(([, value]) => value) && (await isPublic(parts, name, given))
  const merged = { ...(inherits && Object.fromEntries(rules)), ...given }
  return Object.fromEntries(Object.entries(merged).filter(([, value]) => value != null))
}

/** An upstream with a login, exclusive groups or a private address has libraries of its own. */
async function isPublic({ remotes }: Parts, name: string, given: Settings): Promise<boolean> {
  const { url, exclusive, httpProxy } = given
  if (typeof url !== 'string' || !URL.canParse(url) || hasCredentials(given)) return false
  if (Array.isArray(exclusive)) return exclusive.length === 0
  const remote = { url, ...(typeof httpProxy === 'string' && { httpProxy }) }
  return isNamedCentral(name) || !(await remotes.isInternal(remote))
}
