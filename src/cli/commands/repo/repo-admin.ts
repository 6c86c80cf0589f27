import {
  ARTIFACT_REPO,
  addRepository,
  type Deployed,
  evictCopies,
  type Repository,
  RULES_FROM_CENTRAL,
  removeRepository,
  setOffline,
} from '../../../api-types/repositories.ts'
import { flagOf } from '../../../api-types/repository-settings.ts'
import { buildCacheSnippets } from '../../../base/build-settings/build-cache.ts'
import { showSnippet } from '../../../base/build-settings/snippet.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { type FoundCentral, findCentral } from '../../../build-tools/maven-central.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { fetchPublicUrl } from '../../../client/public-url.ts'
import {
  CACHE_WRITERS_NOTE,
  CENTRAL,
  describeDeployed,
  grantReadCommand,
  JOINS_PUBLIC_NOTE,
} from '../../../safeguards/new-repository.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { refusalPreview } from '../advisories/refusal-preview.ts'
import { cleanup } from '../lifecycle/cleanup.ts'
import { changeSettings } from './change-settings.ts'
import { type MemberFlags, reportMembers } from './members.ts'
import { printWarnings, tableOf } from './repo-list.ts'
import { type RepoFlags, readSettingFlags } from './repo-settings.ts'
import { testNewUpstream } from './repo-upstream.ts'
import { warnOfUnreadableMembers } from './unread-members.ts'

/**
 * Implements `aether repo add`. Without `--url`, `central` gets the URL that the local Maven uses.
 */
export async function repoAdd(
  name: string,
  { public: joinsPublic = true, inherit, ...flags }: RepoFlags,
  session: Session,
): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidName(name))
  const { server, environment } = session
  const type = flags.type ?? impliedType(flags)
  if (type === 'cache' && !flags.size) {
    const next = `aether repo add ${shellWord(name)} --type cache --size 50GB`
    return err(badUsage(`the build cache ${name} requires --size`, next))
  }
  const found = await findDefaultUrl(name, type, flags, session)
  if (!found.ok) return found
  const { mirroredIn, ...url } = found.value
  const settings = await readSettingFlags({ ...flags, ...url }, name, environment)
  if (!settings.ok) return settings
  const explicitSettings = Object.entries(settings.value).filter(
    ([key, value]) => value !== null || RULES_FROM_CENTRAL.some((rule) => rule === key),
  )
  const typeSetting = type === 'proxy' ? {} : { type }
  const membership = joinsPublic ? {} : { joinsPublic }
  const body = { name, ...Object.fromEntries(explicitSettings), ...typeSetting, ...membership }
  const add = () => callRepository(server, addRepository, { ...body, inherit })
  const added = await warnOfUnreadableMembers('public', session, add)
  if (!added.ok) return added
  printWarnings([added.value], session)
  const upstreamTest = type === 'proxy' ? await testNewUpstream(name, session) : undefined
  if (mirroredIn !== undefined) warn(session, mirrorWarning(mirroredIn))
  const data = { ...added.value, upstreamTest, mirroredIn }
  const text = describeAdded(data, await fetchPublicUrl(server), joinsPublic)
  const taken = RULES_FROM_CENTRAL.filter((rule) => data[rule] && !(rule in body))
  return ok({ data, text: [text, ...taken.map((rule) => describeTaken(data, rule))].join('\n') })
}

function describeTaken(repository: Repository, rule: (typeof RULES_FROM_CENTRAL)[number]): string {
  const flag = `--${flagOf(rule)}`
  return `It has ${flag} ${repository[rule]}, like Central. To remove that: aether repo set ${shellWord(repository.name)} ${shellWord(flag)} ''`
}

function mirrorWarning(file: string): string {
  return `the URL of central is that of a mirror in ${file}. If that server also has private artifacts, everyone who may read central gets them. To use another URL: aether repo set central --url <address>`
}

function impliedType({ members, size }: RepoFlags): string {
  if (members !== undefined) return 'group'
  return size === undefined ? 'proxy' : 'cache'
}

/** Implements `aether repo set`. `--all --offline` applies to all proxy repositories. */
export async function repoSet(
  name: string | undefined,
  allFlags: RepoFlags & MemberFlags,
  session: Session,
): CommandOutcome {
  if (allFlags.all) return setAllOffline(name, allFlags, session)
  if (name === undefined) {
    return err(badUsage('the repository name is missing', 'Or use --all --offline.'))
  }
  if (!RESOURCE_NAME.test(name)) return err(invalidName(name))
  const { addMember, removeMember, ...flags } = allFlags
  const settings = await readSettingFlags(flags, name, session.environment)
  if (!settings.ok) return settings
  if (flags.dryRun && 'refuse' in settings.value) {
    return refusalPreview(name, settings.value, session)
  }
  if (flags.dryRun) {
    return cleanup({ repository: name, dryRun: true, settings: settings.value }, session)
  }
  if (Object.keys(settings.value).length === 0 && !addMember && !removeMember) {
    return err(badUsage('no settings to change were specified', 'See aether repo set --help.'))
  }
  const changed = await changeSettings(name, settings.value, allFlags, session)
  if (!changed.ok) return changed
  const { before, after } = changed.value
  printWarnings([after], session)
  const report = before && reportMembers(name, before, after.members ?? [])
  const lines = [...(report?.lines ?? []), tableOf([after])]
  if (CLEANUP_RULES.some((rule) => settings.value[rule]) && !after.readOnly) {
    lines.push(
      `Cleanup runs within ten minutes, and then daily. To run it now: aether repo cleanup ${shellWord(name)}`,
    )
  }
  if (settings.value['snapshotBuildsMax']) {
    lines.push(
      `The limit applies hourly to newly deployed SNAPSHOT versions. To apply it to all stored versions: aether repo cleanup ${shellWord(name)}`,
    )
  }
  return ok({ data: { ...after, ...report?.data }, text: lines.join('\n') })
}

const CLEANUP_RULES = [
  'keepVersions',
  'keepAge',
  'keepUsed',
  'keepFilesAge',
  'keepFilesUsed',
  'dropReleasedSnapshots',
]

/** Implements `aether repo remove`. */
export async function repoRemove(name: string, session: Session): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidName(name))
  const removed = await callRepository(session.server, removeRepository, { name })
  if (!removed.ok) return removed
  printWarnings([removed.value], session)
  return ok({ data: removed.value, text: `Removed ${name}.` })
}

/** Implements `aether repo evict`. `from` limits it to the files cached from one upstream URL. */
export async function repoEvict(
  name: string,
  from: string | undefined,
  session: Session,
): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidName(name))
  const evicted = await callAdmin(session, ARTIFACT_REPO, evictCopies, { name, from })
  if (!evicted.ok) return evicted
  const { files, bytes } = evicted.value
  const text =
    files === 0
      ? `${name} has no matching cached files.`
      : `Permanently deleted ${showCount(files, 'file')} (${showBytes(bytes)}) from ${name}.`
  return ok({ data: evicted.value, text })
}

async function setAllOffline(
  name: string | undefined,
  { all: _, offline, ...others }: RepoFlags,
  { server }: Session,
): CommandOutcome {
  if (name !== undefined || offline === undefined || Object.keys(others).length > 0) {
    return err(badUsage('--all can only be used with --offline or --no-offline'))
  }
  const changed = await callRepository(server, setOffline, { offline })
  if (!changed.ok) return changed
  const text = offline
    ? 'All proxy repositories are offline: cached files are served, and no upstream is contacted.'
    : 'Proxy repositories are online again, unless they were set offline individually.'
  return ok({ data: changed.value, text })
}

/** Looks up the default URL of a `central` proxy. Every other proxy must specify its URL. */
async function findDefaultUrl(
  name: string,
  type: string,
  { url }: RepoFlags,
  { server, environment }: Session,
): Promise<Result<Partial<FoundCentral>, Failure>> {
  if (url !== undefined || type !== 'proxy') return ok({})
  if (name !== CENTRAL) {
    const next = `aether repo add ${shellWord(name)} --url <address of the Maven repository>, or --type hosted for your own artifacts`
    return err(badUsage(`the URL of ${name} is missing`, next))
  }
  return findCentral(environment.env, server.url)
}

type Added = Repository & { deployed?: Deployed | undefined; mirroredIn: string | undefined }

function describeAdded(
  { name, type, url = '', deployed, mirroredIn }: Added,
  serverUrl: string,
  joinsPublic: boolean,
): string {
  const repositoriesUrl = `${serverUrl}/repository`
  if (type === 'cache') return describeAddedCache(name, `${repositoriesUrl}/${name}`)
  if (type === 'group') return `Added ${name}. Builds resolve from ${repositoriesUrl}/${name}.`
  if (!joinsPublic)
    return `Added ${name} at ${repositoriesUrl}/${name}. It is not in the public group.`
  if (type === 'proxy') {
    const text = `Added ${name} (${plain(url)}). Builds use it through ${repositoriesUrl}/public.`
    const grant = `To let every signed-in user read it, run: ${grantReadCommand(name)}`
    const setup = `To send builds through this server, run aether setup, or use the settings shown at ${serverUrl}/`
    return [
      text,
      ...(mirroredIn === undefined ? [grant] : []),
      ...(name === CENTRAL ? [setup] : []),
      ...(deployed === undefined ? [] : describeDeployed(name, deployed).map(plain)),
    ].join('\n')
  }
  return `Added ${name}. Deploy to ${repositoriesUrl}/${name}; builds can also download its artifacts from ${repositoriesUrl}/public.\n${JOINS_PUBLIC_NOTE}`
}

function describeAddedCache(name: string, url: string): string {
  const snippets = buildCacheSnippets(url).map((snippet) => showSnippet(snippet))
  const permissions = [
    `${CACHE_WRITERS_NOTE}:`,
    `  aether token create cache-ci --role deploy --repository ${shellWord(name)}`,
    `  ${grantReadCommand(name)}`,
  ]
  return [`Added the build cache ${name}.`, ...snippets, permissions.join('\n')].join('\n\n')
}

function invalidName(name: string): Failure {
  return badUsage(
    `"${name}" is not a valid repository name`,
    'Use at most 63 lowercase letters, digits, - and _.',
  )
}
