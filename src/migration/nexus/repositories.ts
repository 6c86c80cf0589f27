/** Translates the settings of Nexus repositories into Aether settings. */
import { REPOSITORY_SETTINGS, type SettingValues } from '../../api-types/repository-settings.ts'
import { type RepositoryEntry, secretReference } from '../../configuration/configuration.ts'
import { repositoryEntry } from '../../configuration/entries.ts'
import { parseLayout } from '../../maven/index.ts'
import type { WhyWithheld } from '../inventory.ts'
import { withoutLogin } from '../translation.ts'
import type { Nexus, NexusRepository } from './api.ts'
import { translateCleanupPolicies } from './cleanup.ts'
import { anyOf, matchOfRegex, ROOT } from './path-patterns.ts'

const VERSIONS = { RELEASE: 'release', SNAPSHOT: 'snapshot' } as const

const FILE_POLICIES_REMARK =
  'Its cleanup policies are not migrated. To let its files expire, set keep_files_age or keep_files_used.'

const REPLACEABLE_REMARK =
  "Nexus does not allow replacing files. In Aether, anyone with deploy permission can replace files that do not follow Maven's layout, such as Ivy files. To prevent that, set admin_only on this repository."

const SANDBOXED_REMARK =
  "Aether serves this repository's HTML pages in a sandbox, so they cannot use browser storage or submit forms."

const IVY_DIRECTORIES_REMARK =
  "a grant in Aether can cover more than in Nexus. A grant on com.acme covers both Maven's directory /com/acme/ and Ivy's directory /com.acme/. A Nexus content selector for /com/acme/ covers only Maven's directory."

/** Translates one repository. `names` maps each migrated repository to its name in Aether. */
export function translateRepository(
  repository: NexusRepository,
  nexus: Nexus,
  names: ReadonlyMap<string, string>,
  remarks: string[],
): RepositoryEntry {
  const { name, format, type, maven, storage, group, cleanup, routingRuleName } = repository
  const remark = (text: string) => void remarks.push(`${name}: ${text}`)
  if (type === 'group') {
    if (routingRuleName)
      remark(
        'Aether groups have no routing rules. Use the deny setting of the member proxies instead.',
      )
    const members = (group?.memberNames ?? []).flatMap((member) => names.get(member) ?? [])
    return { type, members }
  }
  const versions = VERSIONS[maven?.versionPolicy as keyof typeof VERSIONS] ?? 'any'
  if (type === 'proxy') {
    if (cleanup?.policyNames?.length) remark(FILE_POLICIES_REMARK)
    const connection = translateConnection(repository, names.get(name) ?? name, remark)
    const routing = translateRoutingRule(repository, nexus, remark)
    return repositoryEntry({ type, versions, ...connection, ...routing })
  }
  if (format === 'raw') {
    remark(SANDBOXED_REMARK)
    if (storage?.writePolicy === 'ALLOW_ONCE') remark(REPLACEABLE_REMARK)
    if (cleanup?.policyNames?.length) remark(FILE_POLICIES_REMARK)
    return repositoryEntry({ type, versions, adminOnly: isReadOnly(repository) })
  }
  if (storage?.writePolicy === 'ALLOW' && versions !== 'snapshot') {
    remark('Nexus allows redeploying a release. In Aether, the release must be deleted first.')
  }
  if (maven?.layoutPolicy === 'PERMISSIVE') {
    if (storage?.writePolicy === 'ALLOW_ONCE') remark(REPLACEABLE_REMARK)
    if (nexus.selectors.length > 0) remark(IVY_DIRECTORIES_REMARK)
  }
  const rules = translateCleanupPolicies(cleanup?.policyNames ?? [], versions, nexus, remark)
  return repositoryEntry({ type, versions, adminOnly: isReadOnly(repository), ...rules })
}

/**
 * Returns a check for files that Nexus lists but serves as 404, because they were deployed before
 * the repository's version policy was narrowed.
 */
export function withheldByPolicy(repositories: readonly NexusRepository[]): WhyWithheld {
  const policies = new Map(repositories.map(({ name, maven }) => [name, maven?.versionPolicy]))
  return ({ repository = '', path }) => {
    const layout = parseLayout(path)
    if (layout.kind !== 'artifact') return undefined
    const rejectingPolicy = layout.baseVersion.endsWith('SNAPSHOT') ? 'RELEASE' : 'SNAPSHOT'
    if (policies.get(repository) !== rejectingPolicy) return undefined
    return (
      'Nexus does not serve the file because of the version policy. ' +
      'To copy the file, set the version policy of the Nexus repository to Mixed'
    )
  }
}

export function isReadOnly({ type, storage }: NexusRepository): boolean {
  return type !== 'hosted' || storage?.writePolicy === 'DENY'
}

function translateConnection(
  { proxy, httpClient }: NexusRepository,
  name: string,
  remark: (text: string) => void,
): Omit<RepositoryEntry, 'type'> {
  const { blocked, connection, authentication } = httpClient ?? {}
  const [, minutesMax] = REPOSITORY_SETTINGS.metadataMaxAgeMinutes.range
  const [, secondsMax] = REPOSITORY_SETTINGS.timeoutSeconds.range
  // In Nexus, a negative age means that metadata is never refreshed.
  const minutes = (proxy?.metadataMaxAge ?? 0) < 0 ? minutesMax : proxy?.metadataMaxAge
  const url = withoutLogin(proxy?.remoteUrl ?? '')
  if (connection?.useTrustStore) {
    remark(
      'Nexus uses a custom certificate to trust the upstream of this proxy. Set certificate_authority.',
    )
  }
  if (url !== proxy?.remoteUrl.replace(/\/+$/, '')) {
    remark('its URL contained credentials, which were removed. Set username and password.')
  }
  if (authentication?.type === 'ntlm')
    remark('Aether does not support NTLM, so no credentials are sent to the upstream.')
  return {
    url,
    offline: blocked === true,
    metadataMaxAgeMinutes: minutes == null ? undefined : Math.min(minutes, minutesMax),
    timeoutSeconds: connection?.timeout ? Math.min(connection.timeout, secondsMax) : undefined,
    ...loginSettings(httpClient, name),
  }
}

/** Returns a proxy's credentials. The password is a secret reference, since Nexus hides it. */
function loginSettings(
  httpClient: NexusRepository['httpClient'],
  name: string,
): Omit<RepositoryEntry, 'type'> {
  const { type, username } = httpClient?.authentication ?? {}
  const password = secretReference('PASSWORD', name)
  if (type === 'bearerToken') return { bearer: true, password }
  if (type === 'username' && username) return { username, password }
  return {}
}

/**
 * Translates a routing rule, which protects against dependency confusion by keeping internal names
 * from upstreams. If the rule cannot be translated safely, the proxy is set to offline until an
 * administrator decides.
 */
function translateRoutingRule(
  { routingRuleName }: NexusRepository,
  { routingRules }: Nexus,
  remark: (text: string) => void,
): SettingValues {
  const rule = routingRules.find(({ name }) => name === routingRuleName)
  if (rule === undefined) return {}
  const matchers = rule.matchers ?? []
  const { directories, fit } = anyOf(matchers.map(matchOfRegex))
  const inexact = matchers.filter((matcher) => matchOfRegex(matcher).fit !== 'exact').join('  ')
  const difference = `the routing rule ${rule.name} cannot be converted exactly to a list of groupIds: ${inexact}\n`
  const matchesAll = directories.includes(ROOT)
  if (rule.mode === 'ALLOW') {
    if (matchesAll) return {}
    const allowsNothing = directories.length === 0
    if (fit !== 'exact') {
      const effect = allowsNothing
        ? 'The proxy is set to offline'
        : `The upstream is queried only for ${directories.join(', ')}`
      remark(`${difference}${effect}. Add any other groupIds that you need to the allow setting.`)
    }
    return allowsNothing ? { offline: true } : { allow: directories }
  }
  if (matchesAll) return { offline: true }
  if (fit === 'unknown') {
    remark(
      `${difference}The proxy is set to offline, so that it cannot fetch blocked files. In the deny setting, list the groupIds to block. Then remove the offline setting.`,
    )
    return { deny: directories, offline: true }
  }
  if (fit === 'open-ended') {
    remark(
      `${difference}Aether matches whole groupId segments, so blocking com.acme does not block com.acmecorp. To deny a longer groupId such as com.acmecorp, add that groupId to the deny setting.`,
    )
  }
  return { deny: directories }
}
