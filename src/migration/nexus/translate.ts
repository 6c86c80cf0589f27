/**
 * Translates a Nexus configuration. Where there is no exact equivalent, it prefers to allow less
 * and delete less, and adds remarks on the differences. Does no I/O.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, refused } from '../../client/failure.ts'
import { grantsByKey } from '../../configuration/configuration.ts'
import { NEXUS_FORMATS } from '../import/catalog.ts'
import { SIGN_IN } from '../other-server.ts'
import { chooseNames, type Target, type Translation, withoutEmptyGroups } from '../translation.ts'
import { NexusAccounts } from './accounts.ts'
import type { Nexus } from './api.ts'
import { remarksOnLdap } from './ldap.ts'
import { translateRepository, withheldByPolicy } from './repositories.ts'
import { NexusRights } from './rights.ts'

const PERMISSIONS_REMARK =
  'Anyone who may read an artifact can also list and search for it. This applies in the repository that stores the artifact, and in any group repository. Only administrators manage the server.'

const UNKNOWN_ACCOUNT_REMARK =
  'The permissions of the migration account could not be checked, because Nexus does not list that account. Make sure that the account may read and browse everything: files that it cannot see are neither copied nor reported as missing.'

/** Translates the configuration. `user` is the Nexus account that was used to read it. */
export function translateNexus(
  nexus: Nexus,
  target: Target,
  user: string | undefined,
): Result<Translation, Failure> {
  const remarks: string[] = []
  const all = nexus.repositories.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const supported = all.filter(({ format }) => NEXUS_FORMATS.includes(format))
  const unsupported = all.filter(({ format }) => !NEXUS_FORMATS.includes(format))
  if (unsupported.length > 0) {
    const names = unsupported.map(({ name, format }) => `${name} (${format})`).join(', ')
    remarks.push(`Aether supports only Maven and raw repositories. Not migrated: ${names}.`)
  }
  for (const { name } of supported.filter(({ online }) => !online)) {
    remarks.push(`${name} is skipped because it is offline. Bring it online, and migrate again.`)
  }
  const online = supported.filter((repository) => repository.online)
  const migrated = withoutEmptyGroups(online, ({ group }) => group?.memberNames ?? [], remarks)
  const names = chooseNames(migrated, target, remarks)
  const rights = new NexusRights(withTargetWritePolicies(nexus, names, target), names)
  const account = [...nexus.localUsers, ...nexus.ldapUsers].find(({ userId }) => userId === user)
  if (account === undefined) remarks.push(UNKNOWN_ACCOUNT_REMARK)
  const unreadable = account === undefined ? [] : rights.hiddenFrom(account.roles ?? [])
  const hidden = [...new Set([...unlistedRepositories(nexus), ...unreadable])]
  if (hidden.length > 0) {
    return err(
      refused(
        `Nexus does not allow ${user ?? 'you'} to see all content of ${hidden.join(', ')}`,
        SIGN_IN,
      ),
    )
  }
  const accounts = new NexusAccounts(nexus, rights)
  const repositories = new Map(
    migrated.map((each) => {
      const settings = translateRepository(each, nexus, names, remarks)
      const isRaw = each.format === 'raw' && each.type !== 'group'
      const entry = isRaw ? { ...settings, raw: true } : settings
      const deniesAnonymous = each.type === 'group' && !accounts.anonymousReads(each.name)
      return [
        names.get(each.name) ?? '',
        deniesAnonymous ? { ...entry, challengeAnonymous: true } : entry,
      ]
    }),
  )
  const { grants, remarks: grantRemarks } = accounts.grants()
  const { users, remarks: userRemarks } = accounts.users()
  const { commands: tokenCommands, remarks: tokenRemarks } = accounts.tokenCommands()
  remarks.push(...grantRemarks, ...userRemarks, ...tokenRemarks)
  remarks.push(PERMISSIONS_REMARK, ...remarksOnLdap(nexus.ldapServers))
  const whyWithheld = withheldByPolicy(migrated)
  // A repository may be read-only just for the cutover.
  const replaceableRaw = migrated
    .filter(({ format, type }) => format === 'raw' && type === 'hosted')
    .filter(({ storage }) => storage?.writePolicy !== 'ALLOW_ONCE')
    .map(({ name }) => name)
  return ok({
    repositories,
    grants: grantsByKey(grants),
    names,
    remarks,
    users,
    whyWithheld,
    replaceableRaw,
    tokenCommands,
  })
}

/**
 * Treats a read-only Nexus repository as writable while its Aether counterpart accepts deploys. The
 * repository may be read-only only for the cutover, and CI accounts must keep their deploy
 * permissions.
 */
function withTargetWritePolicies(
  nexus: Nexus,
  names: ReadonlyMap<string, string>,
  target: Target,
): Nexus {
  const repositories = nexus.repositories.map((each) => {
    const counterpart = target.repositories.get(names.get(each.name) ?? '')
    const acceptsDeploys = counterpart?.type === 'hosted' && !counterpart.adminOnly
    if (!acceptsDeploys || each.storage?.writePolicy !== 'DENY') return each
    return { ...each, storage: { writePolicy: 'ALLOW_ONCE' } }
  })
  return { ...nexus, repositories }
}

/**
 * Returns the repositories that are hidden from the account. Nexus silently omits them from its
 * repository list, but its privilege list is unfiltered and has entries for every repository.
 */
function unlistedRepositories(nexus: Nexus): readonly string[] {
  const listed = new Set(nexus.repositories.map(({ name }) => name))
  const existing = nexus.privileges.flatMap(({ type, readOnly, format, repository }) => {
    const isBuiltInView = type === 'repository-view' && readOnly
    if (!isBuiltInView || !NEXUS_FORMATS.includes(format ?? '')) return []
    return repository ?? []
  })
  return existing.filter((name) => name !== '*' && !listed.has(name))
}
