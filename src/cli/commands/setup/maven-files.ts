/** The changes that `--write` makes to the user's `settings.xml`. */

import { join } from 'node:path'
import { ALL_EXTERNAL } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { homeOf, type Variables } from '../../../build-tools/installations.ts'
import { findMavenHome } from '../../../build-tools/maven-central.ts'
import type { MirroredRepository } from '../../../build-tools/mirror-of.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { CliEnvironment } from '../../session/session.ts'
import {
  conflictingMirrors,
  type Mirror,
  type MirrorPlan,
  ownMirror,
  REPLACED_NOTE,
  winningMirrors,
  withMirror,
  withoutConflictingMirrors,
} from './maven-mirrors.ts'
import { describeParallel, withParallelProfile } from './maven-parallel.ts'
import {
  foreignProfile,
  otherOriginIn,
  storedPasswordIn,
  withProfile,
  withToken,
} from './maven-settings.ts'
import { describeUnproxied } from './project-repositories.ts'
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
  const global = await readGlobalSettings(environment.env)
  const plan = { id, baseUrl, hasCentral: proxies.hasCentral, mirrorOf, global }
  const chosen = await chooseSettings(before.value, plan, request)
  if (!chosen.ok) return chosen
  const settings = access.isParallel ? withParallelProfile(chosen.value) : chosen.value
  const stored = { path: file.value.path, ...storedPasswordIn(parsed.value, access) }
  const storesToken = await mayStoreToken(stored, request)
  if (!storesToken.ok) return storesToken
  const mirror = ownMirror(settings, plan)
  if (mirror !== undefined && mirror.id !== id) {
    const next = `If downloads require your token, change the mirror ID to ${id}.`
    warn(
      { environment },
      `${describeMirror(mirror)} points to this server, but Maven will not send it your token. ${next}`,
    )
  }
  const origin = otherOriginIn(settings, plan)
  if (origin !== undefined) {
    warn(
      { environment },
      `${file.value.path} keeps ${origin} for this server. Use that in your POMs too: Maven 3.10 does not send your token to ${baseUrl}.`,
    )
  }
  const notes = [`Maven uses this server for repositories with <id>${id}</id>.`]
  if (mirror) notes.push(plain(`Maven uses this server as the mirror of: ${mirror.mirrorOf}`))
  const hadProfile = before.value.entry('profiles', id) !== undefined
  if (mirror && hadProfile && !ownMirror(before.value, plan)) notes.push(CACHED_404_NOTE)
  if (proxies.hasCentral && mirror && !mirror.mirrorOf.includes('*')) {
    const mirrorAll = withSettingsOptions(command, { ...access, mirrorOf: ALL_EXTERNAL })
    notes.push(
      `Builds can get blocked versions from other repositories. To mirror those too, run: ${mirrorAll}`,
    )
  }
  const isMirrored = (repository: MirroredRepository) =>
    ownMirror(settings, plan, repository) !== undefined
  notes.push(...(await describeUnproxied(access, isMirrored, environment)))
  notes.push(...describeParallel(settings, access).map(plain))
  const isBypassed = winningMirrors(settings, plan).length > 0
  const files = (token: string | undefined) => {
    const needsNoLogin = token === undefined && access.mayDeploy
    const { text } = needsNoLogin ? settings : withToken(settings, id, token)
    return [{ ...file.value, text }]
  }
  return ok({ files, storesToken: storesToken.value, stored, notes, isBypassed })
}

/** Returns Maven's password for this server. `aether login` gives Gradle the same token. */
export async function mavenPassword({
  access,
  environment,
}: WriteRequest): Promise<string | undefined> {
  const settings = await tryReadSettings(mavenSettingsPath(environment.env))
  if (settings === undefined) return undefined
  const { server, password } = storedPasswordIn(settings, access)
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
  { access, replaceMirror, command, environment }: WriteRequest,
): Promise<Result<SettingsFile, Failure>> {
  const added = withMirror(withProfile(file, plan), plan, [])
  const conflicting = conflictingMirrors(file, plan)
  const hasUserMirror = conflicting.some((mirror) => !mirror.isGlobal)
  const hasConflict = hasUserMirror || winningMirrors(added, plan).length > 0
  if (!hasConflict) return ok(added)
  const shouldReplace = replaceMirror ?? (await confirmReplacement(conflicting, environment))
  const sameIdMirror = conflicting.find(({ id, isGlobal }) => id === plan.id && !isGlobal)
  if (!shouldReplace && sameIdMirror !== undefined) {
    return err(
      refused(
        plain(
          `${describeMirror(sameIdMirror)} already uses the server ID ${plan.id}, so Maven would send your token to that mirror`,
        ),
        ID_IS_TAKEN,
      ),
    )
  }
  const changed = shouldReplace ? replaceMirrors(file, plan, conflicting) : withProfile(file, plan)
  for (const mirror of winningMirrors(changed, plan)) {
    const next = shouldReplace
      ? 'Remove the mirror from that file.'
      : `To replace it: ${withSettingsOptions(command, access)} --replace-mirror`
    warn(
      { environment },
      `Maven still uses ${describeMirror(mirror)} instead of this server. ${next}`,
    )
  }
  return ok(changed)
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

/** Describes a mirror. Credentials are removed from its URL. */
function describeMirror({ id, mirrorOf, url, isGlobal }: Mirror): string {
  const where = isGlobal ? " in conf/settings.xml of Maven's installation" : ''
  return `the mirror ${id} of ${mirrorOf} (${url.replace(/\/\/[^/]*@/, '//')})${where}`
}

async function readGlobalSettings(env: Variables): Promise<SettingsFile | undefined> {
  const home = findMavenHome(env)
  if (home === undefined) return undefined
  return tryReadSettings(join(home, 'conf/settings.xml'))
}

/** Reads a `settings.xml`. Returns undefined if it is unreadable or invalid. */
async function tryReadSettings(path: string): Promise<SettingsFile | undefined> {
  const file = await readUserFile(path)
  if (!file.ok) return undefined
  const parsed = SettingsFile.parse(file.value.text)
  return parsed.ok ? parsed.value : undefined
}
