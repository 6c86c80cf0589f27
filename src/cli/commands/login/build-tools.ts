import { randomBytes } from 'node:crypto'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { listPublicProxies } from '../../../api-types/repositories.ts'
import { createOwnToken } from '../../../api-types/tokens.ts'
import { ALL_EXTERNAL, NO_PROXIES, type PublicProxies } from '../../../base/build-setup.ts'
import { gradleInitScript, INIT_SCRIPT_TITLE } from '../../../base/gradle-init-script.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi, callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'
import type { CliEnvironment } from '../../client/session.ts'
import { askYesNo } from '../../input/prompt.ts'
import { mavenHome } from '../../local-tools/maven-central.ts'
import { type Failure, refused } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { warn } from '../../output/warn.ts'
import { withProperties } from './gradle-properties.ts'
import {
  centralMirror,
  type Mirror,
  type MirrorPlan,
  olderMirrors,
  winningMirrors,
  withMirror,
  withoutOlderMirrors,
} from './maven-mirrors.ts'
import { withProfile, withToken } from './maven-settings.ts'
import { SettingsFile } from './settings-file.ts'
import { readUserFile, type UserFile, writeUserFile } from './user-files.ts'

type Environment = CliEnvironment['env']

export type BuildFlags = {
  readonly id: string
  /** `central`, or `external:*`. */
  readonly mirrorOf?: string
  readonly replaceMirror?: true
}

/** The user's own `settings.xml` and `gradle.properties`. */
export function buildFilesOf(env: Environment): readonly [string, string] {
  const home = env['HOME'] || homedir()
  const gradleHome = env['GRADLE_USER_HOME'] || join(home, '.gradle')
  return [join(home, '.m2', 'settings.xml'), join(gradleHome, 'gradle.properties')]
}

/**
 * Puts a new personal token into both files, and keeps everything else in them. It is not the
 * token of the sign-in: builds run other people's code, which should at most deploy. Where the
 * server has Maven Central, both tools get it from there.
 */
export async function setUpBuildTools(
  server: Server,
  flags: BuildFlags,
  environment: CliEnvironment,
): Promise<Result<{ readonly files: readonly string[]; readonly text: string }, Failure>> {
  const { id, mirrorOf } = flags
  const [mavenPath, gradlePath] = buildFilesOf(environment.env)
  const maven = await readUserFile(mavenPath)
  if (!maven.ok) return maven
  const gradle = await readUserFile(gradlePath)
  if (!gradle.ok) return gradle
  const before = SettingsFile.parse(maven.value.text)
  if (!before.ok) return err(notSettings(mavenPath, before.error))
  const proxies = await proxiesOf(server)
  if (!proxies.ok) return proxies
  const { hasCentral } = proxies.value
  const global = await globalSettings(environment.env)
  const plan = { id, baseUrl: server.url, hasCentral, mirrorOf, global }
  const settings = await chooseSettings(before.value, plan, flags, environment)
  if (!settings.ok) return settings
  const script = await initScript(
    join(dirname(gradlePath), 'init.d'),
    plan,
    proxies.value,
    environment,
  )
  if (!script.ok) return script
  const name = `builds-${randomBytes(4).toString('hex')}`
  const created = await callApi(server, createOwnToken, { body: { name, role: 'deploy' } })
  if (!created.ok) return created
  const { token } = created.value
  const properties = { [`${id}Username`]: 'token', [`${id}Password`]: token }
  const files = [
    { ...maven.value, text: withToken(settings.value, id, token).text },
    { ...gradle.value, text: withProperties(gradle.value.text, properties) },
    ...(script.value ? [script.value] : []),
  ]
  for (const file of files) {
    const failure = await writeUserFile(file)
    if (failure !== undefined) return err(failure)
  }
  const mirror = centralMirror(settings.value, plan)
  if (mirror !== undefined && mirror.id !== id) {
    const next = `If it needs it, give it the id ${id}.`
    warn({ environment }, `${describe(mirror)} is this server, but does not get the token. ${next}`)
  }
  const text = [
    `Your token ${name} is in ${mavenPath} and ${gradlePath}.`,
    ...linesOnUse(plan, mirror, script.value),
  ]
  return ok({ files: files.map(({ path }) => path), text: text.join('\n') })
}

function linesOnUse(
  { id, baseUrl, hasCentral }: MirrorPlan,
  mirror: Mirror | undefined,
  script: UserFile | undefined,
): readonly string[] {
  const insecure = baseUrl.startsWith('http:') ? '; allowInsecureProtocol = true' : ''
  const url = `${baseUrl}/repository/public`
  const lines = [
    `Maven uses it for repositories with <id>${id}</id>. In build.gradle:`,
    `  maven { name = '${id}'; url = '${url}'; credentials(PasswordCredentials)${insecure} }`,
  ]
  if (mirror) lines.push(plain(`Maven asks this server instead of: ${mirror.mirrorOf}`))
  if (script) lines.push(`Gradle asks it instead of mavenCentral(), by ${script.path}.`)
  if (!hasCentral) lines.push(NO_CENTRAL)
  else if (mirror && !mirror.mirrorOf.includes('*')) lines.push(FOR_ALL)
  return lines
}

const FOR_ALL = `For all other repositories too: aether login --write-settings --mirror-of '${ALL_EXTERNAL}'`

const NO_CENTRAL =
  'This server has no proxy named central that you may read. Its blocks do not hold for what builds get elsewhere.'

/** The settings with the server's profile and mirror. Older mirrors go only if the user agrees. */
async function chooseSettings(
  file: SettingsFile,
  plan: MirrorPlan,
  { replaceMirror }: BuildFlags,
  environment: CliEnvironment,
): Promise<Result<SettingsFile, Failure>> {
  const added = withMirror(withProfile(file, plan), plan, [])
  const older = olderMirrors(file, plan)
  const isInTheWay = older.some((it) => !it.isGlobal) || winningMirrors(added, plan).length > 0
  if (!isInTheWay) return ok(added)
  const isReplaced = replaceMirror ?? (await agreesToReplace(older, environment))
  const namesake = older.find(({ id, isGlobal }) => id === plan.id && !isGlobal)
  if (!isReplaced && namesake !== undefined) {
    const next = 'Nothing was changed. Add --replace-mirror, or choose another name with --id.'
    return err(
      refused(plain(`${describe(namesake)} has the same id, and would get your token`), next),
    )
  }
  const changed = isReplaced
    ? withMirror(withProfile(withoutOlderMirrors(file, plan), plan), plan, older)
    : withProfile(file, plan)
  for (const mirror of winningMirrors(changed, plan)) {
    const next = isReplaced ? 'Remove it there.' : `To replace it: ${REPLACE}`
    warn({ environment }, `Maven still asks ${describe(mirror)} instead of this server. ${next}`)
  }
  return ok(changed)
}

const REPLACE = 'aether login --write-settings --replace-mirror'

function agreesToReplace(older: readonly Mirror[], environment: CliEnvironment): Promise<boolean> {
  const mirrors = plain(older.map(describe).join(' and '))
  return askYesNo(`Maven would ask ${mirrors} instead of this server. Replace it?`, environment)
}

/** An address may contain a password. */
function describe({ id, mirrorOf, url, isGlobal }: Mirror): string {
  const where = isGlobal ? " in conf/settings.xml of Maven's installation" : ''
  return `the mirror ${id} of ${mirrorOf} (${url.replace(/\/\/[^/]*@/, '//')})${where}`
}

/** Undefined when Gradle needs none, or the user has a script of this name. */
async function initScript(
  directory: string,
  { id, baseUrl, mirrorOf }: MirrorPlan,
  { hasCentral, urls }: PublicProxies,
  environment: CliEnvironment,
): Promise<Result<UserFile | undefined, Failure>> {
  if (!hasCentral && mirrorOf === undefined) return ok(undefined)
  const file = await readUserFile(join(directory, `${id}.gradle`))
  if (!file.ok) return file
  const { path, text } = file.value
  if (text !== '' && !text.startsWith(INIT_SCRIPT_TITLE)) {
    warn({ environment }, `${path} is not Aether's and stays, so Gradle may ask Central itself.`)
    return ok(undefined)
  }
  const isForAll = mirrorOf ? mirrorOf === ALL_EXTERNAL : /^def all = true/m.test(text)
  const script = gradleInitScript({ id, baseUrl, urls, isForAll })
  return ok({ path, text: `${script}\n`, encoding: 'latin1' })
}

/** None for a user who may read nothing, and from a server that is too old to tell. */
async function proxiesOf(server: Server): Promise<Result<PublicProxies, Failure>> {
  const found = await callRepository(server, listPublicProxies, {})
  return !found.ok && [403, 404].includes(found.error.statusCode ?? 0) ? ok(NO_PROXIES) : found
}

async function globalSettings(env: Environment): Promise<SettingsFile | undefined> {
  const home = mavenHome(env)
  const file = home === undefined ? undefined : await readUserFile(join(home, 'conf/settings.xml'))
  const parsed = file?.ok ? SettingsFile.parse(file.value.text) : undefined
  return parsed?.ok ? parsed.value : undefined
}

function notSettings(file: string, reason: string): Failure {
  const next = 'Nothing was changed. Mend it, then: aether login --write-settings'
  return refused(`${file} cannot be read: ${reason}`, next)
}
