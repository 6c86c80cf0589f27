/** Writes the settings of build tools, for `aether setup --write` and `aether login`. */
import { randomBytes } from 'node:crypto'
import { listPublicProxies } from '../../../api-types/repositories.ts'
import { createOwnToken } from '../../../api-types/tokens.ts'
import { signInMethod, whoAmI } from '../../../api-types/users.ts'
import {
  type BuildAccess,
  type BuildTool,
  DEFAULT_ID,
  NO_PROXIES,
  type PublicProxies,
} from '../../../base/build-settings/snippet.ts'
import { ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { publicUrlOf } from '../../../client/public-url.ts'
import { Server } from '../../../client/server.ts'
import { NO_CENTRAL } from '../../../safeguards/bypass.ts'
import { PermissionIndex } from '../../../slice/index.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { gradleChanges, gradlePropertiesPath } from './gradle-files.ts'
import { mavenChanges, mavenSettingsPath } from './maven-files.ts'
import { sbtChanges } from './sbt-files.ts'
import { type Changes, NEW_TOKEN, type WriteRequest, writeUserFile } from './user-files.ts'

export type BuildFlags = {
  readonly id: string
  /** `central`, or `external:*`. */
  readonly mirrorOf?: string
  readonly parallel?: true
  readonly replaceMirror?: true
  readonly replacePassword?: true
}

/** A token for the files. It has a name if it is new. */
type BuildToken = { readonly token?: string | undefined; readonly name?: string }

type Written = { readonly files: readonly string[]; readonly text: string }

const CHANGES = {
  maven: mavenChanges,
  gradle: gradleChanges,
  'gradle-kotlin': gradleChanges,
  sbt: sbtChanges,
} as const

/** Gradle makes the names of properties from the id. */
export function checkId(id: string): Failure | undefined {
  return /^[a-z][a-z0-9]*$/i.test(id)
    ? undefined
    : badUsage('--id must start with a letter, and contain only letters and digits')
}

/** The files that `aether login` offers to write. */
export function buildFilesOf(env: CliEnvironment['env']): readonly string[] {
  return [mavenSettingsPath(env), gradlePropertiesPath(env)]
}

/** For `aether login`: Maven and Gradle get a new personal token. */
export async function setUpBuildTools(
  server: Server,
  flags: BuildFlags,
  environment: CliEnvironment,
): Promise<Result<Written, Failure>> {
  const access = await accessTo(server, flags)
  if (!access.ok) return access
  const { replaceMirror, replacePassword } = flags
  const command = 'aether login --write-settings'
  const request: WriteRequest = {
    access: access.value,
    token: NEW_TOKEN,
    replaceMirror,
    replacePassword,
    command,
    environment,
  }
  const written = await writeSettings(['maven', 'gradle'], request, server)
  if (!written.ok) return written
  return ok({ ...written.value, text: `${written.value.text}\n${FOR_PROJECTS}` })
}

const FOR_PROJECTS =
  'To print the project settings, run: aether setup maven (or gradle, gradle-kotlin, sbt)'

/**
 * Changes the user's files of these tools, and keeps everything else in them. No token is made and
 * nothing is written unless all files can be read.
 */
export async function writeSettings(
  tools: readonly BuildTool[],
  request: WriteRequest,
  server: Server,
): Promise<Result<Written, Failure>> {
  const changes: Changes[] = []
  for (const tool of tools) {
    const planned = await CHANGES[tool](request)
    if (!planned.ok) return planned
    changes.push(planned.value)
  }
  const wanted = changes.some(({ takesToken }) => takesToken) ? request.token : undefined
  const found =
    wanted === NEW_TOKEN ? await newBuildToken(server) : ok<BuildToken>({ token: wanted })
  if (!found.ok) return found
  const { token, name } = found.value
  const files = changes.flatMap((each) => each.files(each.takesToken ? token : undefined))
  const backups: string[] = []
  for (const file of files) {
    const backup = await writeUserFile(file)
    if (!backup.ok) return backup
    if (backup.value !== undefined) backups.push(backup.value)
  }
  const lines = [
    ...files.map(({ path, text }) => {
      const hasToken = token !== undefined && text.includes(token)
      return `Wrote ${path}${hasToken ? `, with your ${name ? `new token ${name}` : 'token'}` : ''}.`
    }),
    ...backups.map((path) => `The previous version was saved to ${path}.`),
    ...(files.length === 0 ? ['Your settings files are already up to date.'] : []),
    ...changes.flatMap(({ notes }) => notes),
    ...(request.access.proxies.hasCentral ? [] : [NO_CENTRAL]),
    ...tools.map((tool) => `To undo, run: ${undoCommand(tool, request.access.id)}`),
  ]
  return ok({ files: files.map(({ path }) => path), text: lines.join('\n') })
}

function undoCommand(tool: BuildTool, id: string): string {
  const command = `aether setup ${shellWord(tool)} --undo`
  return id === DEFAULT_ID ? command : `${command} --id ${shellWord(id)}`
}

/** It is not the token of the sign-in: builds run other people's code, which should at most deploy. */
async function newBuildToken(server: Server): Promise<Result<BuildToken, Failure>> {
  const name = `builds-${randomBytes(4).toString('hex')}`
  const created = await callApi(server, createOwnToken, { body: { name, role: 'deploy' } })
  return created.ok ? ok({ name, token: created.value.token }) : created
}

/** Asks the server what builds of this user need. */
export async function accessTo(
  server: Server,
  { id, mirrorOf, parallel }: BuildFlags,
): Promise<Result<BuildAccess, Failure>> {
  const withoutToken = new Server(server.url, undefined, () => {})
  const anonymous = await callApi(withoutToken, whoAmI)
  if (!anonymous.ok && anonymous.error.statusCode !== 401) return anonymous
  const proxies = await proxiesOf(server)
  if (!proxies.ok) return proxies
  const signIn = await callApi(withoutToken, signInMethod)
  if (!signIn.ok) return signIn
  const rights = new PermissionIndex(anonymous.ok ? anonymous.value.permissions : [])
  return ok({
    id,
    baseUrl: await publicUrlOf(server),
    mayRead: rights.find('read', {}) !== undefined,
    mayDeploy: rights.find('deploy', {}) !== undefined,
    realm: signIn.value.realm,
    mirrorOf,
    isParallel: parallel,
    proxies: proxies.value,
  })
}

/** None for a user who may read nothing, and from a server that is too old to tell. */
async function proxiesOf(server: Server): Promise<Result<PublicProxies, Failure>> {
  const found = await callRepository(server, listPublicProxies, {})
  return !found.ok && [403, 404].includes(found.error.statusCode ?? 0) ? ok(NO_PROXIES) : found
}
