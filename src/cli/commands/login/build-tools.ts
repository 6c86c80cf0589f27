import { randomBytes } from 'node:crypto'
import { mkdir, readFile, realpath, rename, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { createOwnToken } from '../../../api-types/tokens.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'
import type { Surroundings } from '../../client/session.ts'
import { type Failure, fileFailure, refused } from '../../output/failure.ts'
import { withProperties } from './gradle-properties.ts'
import { withServer } from './maven-settings.ts'

type Environment = Surroundings['env']

/** The user's own `settings.xml` and `gradle.properties`. */
export function buildFilesOf(env: Environment): readonly [string, string] {
  const home = env['HOME'] || homedir()
  const gradleHome = env['GRADLE_USER_HOME'] || join(home, '.gradle')
  return [join(home, '.m2', 'settings.xml'), join(gradleHome, 'gradle.properties')]
}

/**
 * Puts a new personal token into both files, and keeps everything else in them. It is not the
 * token of the sign-in: builds run other people's code, which should at most deploy.
 */
export async function setUpBuildTools(
  server: Server,
  id: string,
  env: Environment,
): Promise<Result<{ readonly files: readonly string[]; readonly text: string }, Failure>> {
  const files = buildFilesOf(env)
  const [mavenFile, gradleFile] = files
  const [maven, gradle] = await Promise.all([read(mavenFile), read(gradleFile)])
  if (!maven.ok) return maven
  if (!gradle.ok) return gradle
  const name = `builds-${randomBytes(4).toString('hex')}`
  const settingsWith = (token: string) => withServer(maven.value, { id, url: server.url, token })
  const unreadable = settingsWith('')
  if (!unreadable.ok) return err(notSettings(mavenFile, unreadable.error))
  const created = await callApi(server, createOwnToken, { body: { name, role: 'deploy' } })
  if (!created.ok) return created
  const { token } = created.value
  const settings = settingsWith(token)
  if (!settings.ok) return err(notSettings(mavenFile, settings.error))
  const properties = { [`${id}Username`]: 'token', [`${id}Password`]: token }
  const failure =
    (await write(mavenFile, settings.value)) ??
    (await write(gradleFile, withProperties(gradle.value, properties)))
  if (failure !== undefined) return err(failure)
  const insecure = server.url.startsWith('http:') ? '; allowInsecureProtocol = true' : ''
  const url = `${server.url}/repository/public`
  const text = [
    `Your token ${name} is in ${mavenFile} and ${gradleFile}.`,
    `Maven uses it for repositories with <id>${id}</id>. In build.gradle:`,
    `  maven { name = '${id}'; url = '${url}'; credentials(PasswordCredentials)${insecure} }`,
  ]
  return ok({ files, text: text.join('\n') })
}

function notSettings(file: string, reason: string): Failure {
  const next = 'Nothing was changed. Mend it, then: aether login --write-settings'
  return refused(`${file} cannot be read: ${reason}`, next)
}

/** As Latin-1, which keeps the bytes of any encoding. A missing file is empty. */
async function read(file: string): Promise<Result<string, Failure>> {
  try {
    return ok(await readFile(file, 'latin1'))
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT'
    return isMissing ? ok('') : err(fileFailure(file, cause))
  }
}

/** Replaces the file atomically, readable by this user only. A symbolic link stays one. */
async function write(file: string, text: string): Promise<Failure | undefined> {
  try {
    const target = await realpath(file).catch(() => file)
    const part = `${target}.${process.pid}`
    await mkdir(dirname(target), { recursive: true })
    await writeFile(part, text, { encoding: 'latin1', mode: 0o600, flush: true })
    await rename(part, target)
    return undefined
  } catch (cause) {
    return fileFailure(file, cause)
  }
}
