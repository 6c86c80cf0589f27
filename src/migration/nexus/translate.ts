/** The translation of a Nexus. Where nothing fits exactly, it allows less and deletes less. Pure. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, refused } from '../../client/failure.ts'
import { grantsByKey } from '../../configuration/configuration.ts'
import { NEXUS_FORMATS } from '../import/catalog.ts'
import { SIGN_IN } from '../other-server.ts'
import { chooseNames, type Target, type Translation, withoutEmptyGroups } from '../translation.ts'
import { NexusAccounts } from './accounts.ts'
import type { Nexus } from './api.ts'
import { remarksOnLdap } from './ldap.ts'
import { entryOfRepository, withheldByPolicy } from './repositories.ts'
import { NexusRights } from './rights.ts'

const OF_ALL_RIGHTS =
  'Anyone who may read an artifact can also list and search for it. This applies in the repository that stores the artifact, and in any group repository. Only administrators manage the server.'

const UNKNOWN_ACCOUNT =
  'The permissions of the migration account could not be checked, because Nexus does not list that account. Make sure that the account may read and browse everything: files that it cannot see are neither copied nor reported as missing.'

/** `user` is the account by which Nexus was asked. */
export function translateNexus(
  nexus: Nexus,
  target: Target,
  user: string | undefined,
): Result<Translation, Failure> {
  const remarks: string[] = []
  const all = nexus.repositories.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const maven = all.filter(({ format }) => NEXUS_FORMATS.includes(format))
  const others = all.filter(({ format }) => !NEXUS_FORMATS.includes(format))
  if (others.length > 0) {
    const names = others.map(({ name, format }) => `${name} (${format})`).join(', ')
    remarks.push(`Aether supports only Maven and raw repositories. Not migrated: ${names}.`)
  }
  for (const { name } of maven.filter(({ online }) => !online)) {
    remarks.push(`${name} is skipped because it is offline. Bring it online, and migrate again.`)
  }
  const online = maven.filter((repository) => repository.online)
  const taken = withoutEmptyGroups(online, ({ group }) => group?.memberNames ?? [], remarks)
  const names = chooseNames(taken, target, remarks)
  const rights = new NexusRights(withDeploysOfTarget(nexus, names, target), names)
  const account = [...nexus.localUsers, ...nexus.ldapUsers].find(({ userId }) => userId === user)
  if (account === undefined) remarks.push(UNKNOWN_ACCOUNT)
  const unread = account === undefined ? [] : rights.hiddenFrom(account.roles ?? [])
  const hidden = [...new Set([...unlistedRepositories(nexus), ...unread])]
  if (hidden.length > 0) {
    return err(
      refused(
        `Nexus does not allow ${user ?? 'you'} to see all content of ${hidden.join(', ')}`,
        SIGN_IN,
      ),
    )
  }
  const accounts = new NexusAccounts(nexus, rights, remarks)
  const repositories = new Map(
    taken.map((each) => {
      const entry = entryOfRepository(each, nexus, names, remarks)
      const isClosed = each.type === 'group' && !accounts.anonymousReads(each.name)
      return [names.get(each.name) ?? '', isClosed ? { ...entry, challengeAnonymous: true } : entry]
    }),
  )
  const grants = grantsByKey(accounts.grants())
  const users = accounts.users()
  const tokenCommands = accounts.tokenCommands()
  remarks.push(OF_ALL_RIGHTS, ...remarksOnLdap(nexus.ldapServers))
  const whyWithheld = withheldByPolicy(taken)
  return ok({ repositories, grants, names, remarks, users, whyWithheld, tokenCommands })
}

/**
 * A repository may be read-only just for the switch. Its rights to deploy count until it is
 * restricted here too, so that CI accounts keep them.
 */
function withDeploysOfTarget(
  nexus: Nexus,
  names: ReadonlyMap<string, string>,
  target: Target,
): Nexus {
  const repositories = nexus.repositories.map((each) => {
    const here = target.repositories.get(names.get(each.name) ?? '')
    const isOpenHere = here?.type === 'hosted' && !here.adminOnly
    if (!isOpenHere || each.storage?.writePolicy !== 'DENY') return each
    return { ...each, storage: { writePolicy: 'ALLOW_ONCE' } }
  })
  return { ...nexus, repositories }
}

/**
 * Nexus answers 200 and leaves out what the account may not see. But it makes privileges for each
 * repository, and lists those without a filter.
 */
function unlistedRepositories(nexus: Nexus): readonly string[] {
  const shown = new Set(nexus.repositories.map(({ name }) => name))
  const existing = nexus.privileges.flatMap(({ type, readOnly, format, repository }) =>
    type === 'repository-view' && readOnly && NEXUS_FORMATS.includes(format ?? '')
      ? (repository ?? [])
      : [],
  )
  return existing.filter((name) => name !== '*' && !shown.has(name))
}
