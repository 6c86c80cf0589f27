/** The changes that `--write` makes to the user's `settings.xml`. */

import { join } from 'node:path'
import { mirrorIdOf } from '../../../base/build-settings/maven.ts'
import { ALL_EXTERNAL } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { homeOf, type Variables } from '../../../build-tools/installations.ts'
import type { MirroredRepository } from '../../../build-tools/mirror-of.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { selectProxy } from '../../../outbound/proxy-selection.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { checkMaven } from './check/maven.ts'
import { REPLACED_NOTE } from './marks.ts'
import { type MavenContext, readMavenContext, tryReadSettings } from './maven-context.ts'
import { offerExemptions } from './maven-exemptions.ts'
import {
  chooseOtherLogins,
  describeUnknownLogins,
  withOrigin,
  withOtherLogin,
} from './maven-logins.ts'
import {
  conflictingMirrors,
  describeMirror,
  type Mirror,
  type MirrorPlan,
  mirrorsOf,
  ownMirror,
  winningMirrors,
  withMirror,
  withoutConflictingMirrors,
} from './maven-mirrors.ts'
import { describeParallel, withParallelProfile } from './maven-parallel.ts'
import { withDirectHost } from './maven-proxies.ts'
import {
  foreignProfile,
  otherOriginIn,
  storedPasswordIn,
  withProfile,
  withSameLogin,
  withToken,
} from './maven-settings.ts'
import { describeUnproxied } from './project-repositories.ts'
import { repositoryAt, withVariables } from './server-urls.ts'
import { SettingsFile } from './settings-file.ts'
import { ID_IS_TAKEN, mayStoreToken } from './stored-password.ts'
import { type Changes, readUserFile, type WriteRequest } from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'
import { commentOut } from './xml-edit.ts'

/** Without the mirror, Maven asked this server first for everything, and then used Central. */
const CACHED_404_NOTE =
  'Maven remembers for a day which files this server lacked. Until then, build with: mvn -U'

export function mavenSettingsPath(env: Variables): string {
  return join(homeOf(env), '.m2', 'settings.xml')
}

export async function mavenChanges(request: WriteRequest): Promise<Result<Changes, Failure>> {
  const { access, environment, command } = request
  const { id, baseUrl, mirrorOf, proxies } = access
  const file = await readUserFile(mavenSettingsPath(environment.env))
  if (!file.ok) return file
  const parsed = SettingsFile.parse(file.value.text)
  if (!parsed.ok) {
    const next = `Nothing was changed. Fix the file, then run: ${withSettingsOptions(command, access)}`
    return err(refused(`${file.value.path} cannot be read: ${parsed.error}`, next))
  }
  const before = withoutForeignProfile(parsed.value, request)
  if (!before.ok) return before
  const context = await readMavenContext(environment, request.server)
  const plan = {
    id,
    baseUrl,
    hasCentral: proxies.hasCentral,
    mirrorOf,
    global: context.global,
    deployIds: context.deployTargets.map((target) => target.id),
    env: environment.env,
  }
  const chosen = await chooseSettings(before.value, plan, request)
  if (!chosen.ok) return chosen
  const exempted = await offerExemptions(chosen.value, plan, context, request)
  const direct = withoutProxies(exempted.settings, plan)
  const settings = access.isParallel ? withParallelProfile(direct) : direct
  const { path } = file.value
  const stored = { path, ...storedPasswordIn(parsed.value, access) }
  const storesOwn = await mayStoreToken(stored, request)
  if (!storesOwn.ok) return storesOwn
  const others = await chooseOtherLogins(settings, plan, context, request)
  const origin = otherOriginIn(settings, plan)
  if (origin !== undefined) {
    warn(
      { environment },
      `${path} keeps ${origin} for this server. Use that in your POMs too: Maven 3.10 does not send your token to ${baseUrl}.`,
    )
  }
  const notes = [
    ...describeRepositories(settings, before.value, plan, context, request),
    ...exempted.notes,
    ...describeUnknownLogins(settings, plan, context),
    ...others.accepted.map((other) => `The <server> ${other} has your token too.`),
    ...(!storesOwn.value && request.token ? [`The password for ${id} was kept.`] : []),
    ...(direct.text === exempted.settings.text ? [] : [DIRECT_NOTE]),
    ...describeParallel(settings, access),
  ]
  const hasOwnMirror = settings.entry('mirrors', mirrorIdOf(id)) !== undefined
  const files = (token: string | undefined) => {
    const ownToken = storesOwn.value ? token : undefined
    const needsNoLogin = ownToken === undefined && access.mayDeploy
    let changed = needsNoLogin ? settings : withToken(settings, id, ownToken)
    if (hasOwnMirror) changed = withSameLogin(changed, id, mirrorIdOf(id))
    for (const other of others.accepted) {
      if (token === undefined) break
      changed = withOrigin(withOtherLogin(changed, other, token, plan), other, plan, context)
    }
    return [{ ...file.value, text: changed.text }]
  }
  // A user's own mirror may serve the check's download, and leave a kept password untested.
  const isOwnUntested = !storesOwn.value && request.token && !hasOwnMirror
  const ids = [...(isOwnUntested ? [id] : []), ...others.untested]
  return ok({
    files,
    storesToken: storesOwn.value || others.accepted.length > 0,
    stored,
    notes: notes.map(plain),
    problems: [...describeBypasses(settings, plan, request), ...others.problems],
    check: () => checkMaven({ path, plan, context, ids }, request),
  })
}

const DIRECT_NOTE = 'Maven reaches this server without its <proxy>: the host is in <nonProxyHosts>.'

/** Lets Maven reach the server directly if this command does. */
function withoutProxies(file: SettingsFile, plan: MirrorPlan): SettingsFile {
  const mirrorUrls = mirrorsOf(file, plan)
    .filter(({ url }) => repositoryAt(url, plan) !== undefined)
    .map(({ url }) => withVariables(url, plan.env))
  return [plan.baseUrl, ...mirrorUrls]
    .map((url) => new URL(url))
    .filter((url) => selectProxy({ client: 'command-line', env: plan.env }, url).kind === 'direct')
    .reduce((changed, url) => withDirectHost(changed, url, plan), file)
}

function describeRepositories(
  settings: SettingsFile,
  before: SettingsFile,
  plan: MirrorPlan,
  context: MavenContext,
  { access, command }: WriteRequest,
): readonly string[] {
  const mirror = ownMirror(settings, plan)
  const notes = [`Maven uses this server for repositories with <id>${plan.id}</id>.`]
  if (mirror) notes.push(`Maven uses this server as the mirror of: ${mirror.mirrorOf}`)
  const hadProfile = before.entry('profiles', plan.id) !== undefined
  if (mirror && hadProfile && !ownMirror(before, plan)) notes.push(CACHED_404_NOTE)
  if (plan.hasCentral && mirror && !mirror.mirrorOf.includes('*')) {
    const mirrorAll = withSettingsOptions(command, { ...access, mirrorOf: ALL_EXTERNAL })
    notes.push(
      `Builds can get blocked versions from other repositories. To mirror those too, run: ${mirrorAll}`,
    )
  }
  const isMirrored = (repository: MirroredRepository) =>
    ownMirror(settings, plan, repository) !== undefined
  return [...notes, ...describeUnproxied(access, isMirrored, context)]
}

function describeBypasses(
  settings: SettingsFile,
  plan: MirrorPlan,
  { access, command }: WriteRequest,
): readonly Failure[] {
  const next = `To replace it: ${withSettingsOptions(command, access)} --replace-mirror`
  return winningMirrors(settings, plan).map((mirror) =>
    refused(plain(`Maven still uses ${describeMirror(mirror)} instead of this server`), next),
  )
}

/** Returns Maven's password for this server. `aether login` gives Gradle the same token. */
export async function mavenPassword({
  access,
  environment,
}: WriteRequest): Promise<string | undefined> {
  const settings = await tryReadSettings(mavenSettingsPath(environment.env))
  if (settings === undefined) return undefined
  const id = access.givenId ?? access.id
  const { server, password } = storedPasswordIn(settings, { ...access, id })
  return server === 'this' ? password : undefined
}

function withoutForeignProfile(
  file: SettingsFile,
  { access, replaceMirror }: WriteRequest,
): Result<SettingsFile, Failure> {
  const profile = foreignProfile(file, access)
  if (profile === undefined) return ok(file)
  if (replaceMirror) return ok(file.edit((xml) => commentOut(xml, profile, REPLACED_NOTE)))
  const message = `the profile ${access.id} in settings.xml points to another server, which would receive your token`
  return err(refused(message, ID_IS_TAKEN))
}

/**
 * Returns the settings with this server's profile and mirror. Conflicting mirrors are replaced only
 * if the user agrees.
 */
async function chooseSettings(
  file: SettingsFile,
  plan: MirrorPlan,
  { replaceMirror, environment }: WriteRequest,
): Promise<Result<SettingsFile, Failure>> {
  const added = withMirror(withProfile(file, plan), plan, [])
  const conflicting = conflictingMirrors(file, plan)
  const hasUserMirror = conflicting.some((mirror) => !mirror.isGlobal)
  const hasConflict = hasUserMirror || winningMirrors(added, plan).length > 0
  if (!hasConflict) return ok(added)
  const shouldReplace = replaceMirror ?? (await confirmReplacement(conflicting, environment))
  const sameIdMirror = conflicting.find(
    ({ id, isGlobal }) => [plan.id, mirrorIdOf(plan.id)].includes(id) && !isGlobal,
  )
  if (!shouldReplace && sameIdMirror !== undefined) {
    return err(
      refused(
        plain(
          `${describeMirror(sameIdMirror)} already uses the server ID ${sameIdMirror.id}, so Maven would send your token to that mirror`,
        ),
        ID_IS_TAKEN,
      ),
    )
  }
  return ok(shouldReplace ? replaceMirrors(file, plan, conflicting) : withProfile(file, plan))
}

function replaceMirrors(
  file: SettingsFile,
  plan: MirrorPlan,
  conflicting: readonly Mirror[],
): SettingsFile {
  const withoutConflicts = withoutConflictingMirrors(file, plan)
  return withMirror(withProfile(withoutConflicts, plan), plan, conflicting)
}

function confirmReplacement(
  conflicting: readonly Mirror[],
  environment: CliEnvironment,
): Promise<boolean> {
  const mirrors = plain(conflicting.map(describeMirror).join(' and '))
  return promptYesNo(`Maven would use ${mirrors} instead of this server. Replace it?`, environment)
}
