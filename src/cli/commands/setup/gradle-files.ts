/** The changes that `--write` makes to the user's `gradle.properties` and `init.d`. */

import { dirname, join } from 'node:path'
import { looksLikeToken } from '../../../api-types/tokens.ts'
import { gradleLogin } from '../../../base/build-settings/gradle.ts'
import {
  gradleInitScript,
  INIT_SCRIPT_TITLE,
} from '../../../base/build-settings/gradle-init-script.ts'
import { ALL_EXTERNAL } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { GRADLE, type Variables } from '../../../build-tools/installations.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { checkGradle } from './check/gradle.ts'
import { propertiesIn, withProperties } from './gradle-properties.ts'
import { mavenPassword } from './maven-files.ts'
import { ID_IS_TAKEN, mayStoreToken } from './stored-password.ts'
import {
  type Changes,
  readUserFile,
  type StoredPassword,
  type UserFile,
  type WriteRequest,
} from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'

export function gradlePropertiesPath(env: Variables): string {
  return join(GRADLE.userHome(env), 'gradle.properties')
}

export async function gradleChanges(request: WriteRequest): Promise<Result<Changes, Failure>> {
  const properties = await readUserFile(gradlePropertiesPath(request.environment.env))
  if (!properties.ok) return properties
  const { path, text } = properties.value
  const { id, baseUrl } = request.access
  const oldScript = await readUserFile(join(dirname(path), 'init.d', `${id}.gradle`))
  if (!oldScript.ok) return oldScript
  const stored = propertiesIn(text)
  const password = stored.get(`${id}Password`)
  const urlKey = `${id}ServerUrl`
  const scriptUrl = parseServerUrl(oldScript.value)
  const url = scriptUrl ?? stored.get(urlKey)
  const owner = await passwordOwner(url, password, request)
  if (owner === 'other' && !request.replaceMirror) {
    return err(
      refused(`the server ID ${id} in ${dirname(path)} belongs to another server`, ID_IS_TAKEN),
    )
  }
  const login = { path, password, server: owner }
  const storesToken = await mayStoreToken(login, request)
  if (!storesToken.ok) return storesToken
  const script = initScript(oldScript.value, request)
  const isOldScriptForeign = owner === 'other' && scriptUrl !== undefined
  if (script === undefined && isOldScriptForeign) {
    const message = `${oldScript.value.path} would send your token to another server`
    return err(
      refused(message, 'Nothing was changed. Delete that file, or choose another ID with --id.'),
    )
  }
  const scripts = script ? [script] : []
  // Without an init script, a later run needs this property to tell which server the token is for.
  const serverProperty = script === undefined || stored.has(urlKey) ? { [urlKey]: baseUrl } : {}
  const files = (token: string | undefined) => {
    if (token === undefined) return scripts
    const changed = withProperties(text, { ...gradleLogin(id, token), ...serverProperty })
    return [{ ...properties.value, text: changed }, ...scripts]
  }
  const otherPasswords = [...stored]
    .filter(([key, value]) => /^\w+Password$/.test(key) && !looksLikeToken(value))
    .map(([key]) => key)
    .filter((key) => key !== `${id}Password`)
  const keptNote = `If a build sends ${otherPasswords.join(' or ')} to this server, give it the value of ${id}Password in ${path}.`
  const notes = [
    ...scripts.map((each) => describeScript(each, request)),
    ...(otherPasswords.length > 0 && storesToken.value ? [keptNote] : []),
  ]
  const isBypassed = script === undefined && request.access.proxies.hasCentral
  const problem = refused(
    `${oldScript.value.path} was not created by Aether, so it was not replaced`,
    'Rename that file, and run this command again.',
  )
  const written = { path, properties: stored, hasScript: script !== undefined }
  return ok({
    files,
    storesToken: storesToken.value,
    stored: login,
    notes,
    problems: isBypassed ? [problem] : [],
    check: () => checkGradle({ ...written, storesToken: storesToken.value }, request),
  })
}

/** Matches an init script that leaves repositories without a proxy alone. */
const ONLY_PROXIED = /^def all = false/m

function describeScript({ text }: UserFile, { access, command }: WriteRequest): string {
  const withMirrorOf = (mirrorOf: string) => withSettingsOptions(command, { ...access, mirrorOf })
  return ONLY_PROXIED.test(text)
    ? `Gradle uses this server instead of mavenCentral(), but can get blocked versions from other repositories. To redirect those too, run: ${withMirrorOf(ALL_EXTERNAL)}`
    : `Gradle uses this server instead of mavenCentral() and all other remote repositories, so each needs a proxy. To redirect only those that have one, run: ${withMirrorOf('central')}`
}

function parseServerUrl({ text }: UserFile): string | undefined {
  return /^def address = new URI\(["'](.+?)["']\)/m.exec(text)?.[1]
}

/**
 * Determines which server the stored password belongs to. Without a recorded URL, it belongs to
 * this server if Maven has the same password for this server.
 */
async function passwordOwner(
  url: string | undefined,
  password: string | undefined,
  request: WriteRequest,
): Promise<StoredPassword['server']> {
  if (url !== undefined) return isSameServer(url, request.access.baseUrl) ? 'this' : 'other'
  return password === (await mavenPassword(request)) ? 'this' : 'unknown'
}

/**
 * Returns the init script to write. Returns undefined if Gradle needs no script, or if the user's
 * own script has the same name.
 */
function initScript(
  { path, text }: UserFile,
  { access: { id, baseUrl, mirrorOf, proxies } }: WriteRequest,
): UserFile | undefined {
  if (!proxies.hasCentral && mirrorOf === undefined) return undefined
  if (text !== '' && !text.startsWith(INIT_SCRIPT_TITLE)) return undefined
  const redirectsAll = mirrorOf ? mirrorOf === ALL_EXTERNAL : !ONLY_PROXIED.test(text)
  const urls = proxies.digests ?? proxies.urls
  const script = gradleInitScript({ id, baseUrl, urls, redirectsAll })
  return { path, text: `${script}\n`, encoding: 'latin1' }
}
