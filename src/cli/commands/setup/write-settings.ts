/** Writes build tool settings for `aether setup --write` and `aether login`. */
import { listPublicProxies } from '../../../api-types/repositories.ts'
import { signInMethod, whoAmI } from '../../../api-types/users.ts'
import {
  type BuildAccess,
  type BuildTool,
  DEFAULT_ID,
  idFor,
  NO_PROXIES,
  type PublicProxies,
} from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { fetchPublicUrl } from '../../../client/public-url.ts'
import { Server } from '../../../client/server.ts'
import { NO_CENTRAL } from '../../../safeguards/bypass.ts'
import { PermissionIndex } from '../../../slice/index.ts'
import { warn } from '../../output/warn.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { obtainBuildToken } from './build-token.ts'
import { gradleChanges, gradlePropertiesPath } from './gradle-files.ts'
import { mavenChanges, mavenSettingsPath } from './maven-files.ts'
import { sbtChanges } from './sbt-files.ts'
import { type Changes, NEW_TOKEN, type WriteRequest, writeUserFile } from './user-files.ts'

export type BuildFlags = {
  readonly id: string
  /** Maven's `mirrorOf` value: `central` or `external:*`. */
  readonly mirrorOf?: string
  readonly parallel?: true
  readonly replaceMirror?: true
  readonly replacePassword?: true
}

type Written = {
  readonly files: readonly string[]
  readonly text: string
}

const PLANNERS = {
  maven: mavenChanges,
  gradle: gradleChanges,
  'gradle-kotlin': gradleChanges,
  sbt: sbtChanges,
} as const

/**
 * Validates `--id`. Maven forbids the characters that are special in file names, and `<mirrorOf>`
 * gives a meaning to `,` and a leading `!`.
 */
export function checkId(id: string): Failure | undefined {
  if (id === '' || id === 'local' || id !== id.trim()) {
    return badUsage('--id must not be empty or "local", or start or end with a space')
  }
  return /[\\/:"<>|?*,\p{Cc}]|^!/u.test(id)
    ? badUsage('--id must not start with ! or contain any of \\ / : " < > | ? * ,')
    : undefined
}

/** Returns the files that `aether login` offers to write. */
export function buildFilesOf(env: CliEnvironment['env']): readonly string[] {
  return [mavenSettingsPath(env), gradlePropertiesPath(env)]
}

/** Configures Maven and Gradle with a new personal token, for `aether login`. */
export async function setUpBuildTools(
  server: Server,
  flags: BuildFlags,
  environment: CliEnvironment,
): Promise<Result<Written, Failure>> {
  const access = await fetchBuildAccess(server, flags)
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
    server,
  }
  const written = await writeSettings(['maven', 'gradle'], request)
  if (!written.ok) return written
  return ok({ ...written.value, text: `${written.value.text}\n${PROJECT_SETTINGS_HINT}` })
}

const PROJECT_SETTINGS_HINT =
  'To print the project settings, run: aether setup maven (or gradle, gradle-kotlin, sbt)'

/**
 * Updates the user's settings files for `tools`, preserving unrelated content. Creates no token and
 * writes nothing unless all files can be read. Then checks that each tool reaches the server.
 */
export async function writeSettings(
  tools: readonly BuildTool[],
  request: WriteRequest,
): Promise<Result<Written, Failure>> {
  const givenId = request.access.id
  const changes: Changes[] = []
  for (const tool of tools) {
    const planned = await PLANNERS[tool]({
      ...request,
      access: { ...request.access, id: idFor(tool, givenId), givenId },
    })
    if (!planned.ok) return planned
    changes.push(planned.value)
  }
  const requestedToken = changes.some(({ storesToken }) => storesToken) ? request.token : undefined
  const buildToken = await obtainBuildToken(requestedToken, changes, request.server)
  if (!buildToken.ok) return buildToken
  const { token, name } = buildToken.value
  const files = changes.flatMap((each) => each.files(each.storesToken ? token : undefined))
  const backups: string[] = []
  for (const file of files) {
    const backup = await writeUserFile(file)
    if (!backup.ok) return backup
    if (backup.value !== undefined) backups.push(backup.value)
  }
  const tokenLabel = name ? `new token ${name}` : 'token'
  const lines = [
    ...files.map(({ path, text }) => {
      const hasToken = token !== undefined && text.includes(token)
      return hasToken ? `Wrote ${path}, with your ${tokenLabel}.` : `Wrote ${path}.`
    }),
    ...backups.map((path) => `The previous version was saved to ${path}.`),
    ...(files.length === 0 ? ['Your settings files are already up to date.'] : []),
    ...changes.flatMap(({ notes }) => notes),
    ...(request.access.proxies.hasCentral ? [] : [NO_CENTRAL, ADD_CENTRAL]),
    ...tools.map((tool) => `To undo, run: ${undoCommand(tool, request.access.id)}`),
  ]
  return checkSettings(
    changes,
    { files: files.map(({ path }) => path), text: lines.join('\n') },
    request.environment,
  )
}

/** Runs the tools' checks. If there is a problem, prints the report and fails with that problem. */
async function checkSettings(
  changes: readonly Changes[],
  { files, text }: Written,
  environment: CliEnvironment,
): Promise<Result<Written, Failure>> {
  const checked = await Promise.all(
    changes.map(({ problems = [], check }) => (problems.length > 0 ? undefined : check?.())),
  )
  const report = [text, ...checked.flatMap((result) => (result?.ok ? result.value : []))].join('\n')
  const problems = [
    ...changes.flatMap((each) => each.problems ?? []),
    ...checked.flatMap((result) => (result?.ok === false ? result.error : [])),
  ]
  const last = problems.at(-1)
  if (last === undefined) return ok({ files, text: report })
  environment.stderr.write(`${report}\n`)
  for (const { message, next = '' } of problems.slice(0, -1)) {
    warn({ environment }, `${message}. ${next}`)
  }
  return err({ ...last, data: { files } })
}

const ADD_CENTRAL = 'To add that proxy, run as an administrator: aether repo add central'

function undoCommand(tool: BuildTool, id: string): string {
  const command = `aether setup ${shellWord(tool)} --undo`
  return id === DEFAULT_ID ? command : `${command} --id ${shellWord(id)}`
}

/**
 * Queries the server for what build settings depend on: its public URL, its proxies, and whether
 * builds may read and deploy without a token.
 */
export async function fetchBuildAccess(
  server: Server,
  { id, mirrorOf, parallel }: BuildFlags,
): Promise<Result<BuildAccess, Failure>> {
  const anonymousServer = new Server(server.url, undefined, () => {})
  const anonymous = await callApi(anonymousServer, whoAmI)
  if (!anonymous.ok && anonymous.error.statusCode !== 401) return anonymous
  const proxies = await fetchPublicProxies(server)
  if (!proxies.ok) return proxies
  const signIn = await callApi(anonymousServer, signInMethod)
  if (!signIn.ok) return signIn
  const anonymousPermissions = new PermissionIndex(anonymous.ok ? anonymous.value.permissions : [])
  return ok({
    id,
    baseUrl: await fetchPublicUrl(server),
    mayRead: anonymousPermissions.find('read', {}) !== undefined,
    mayDeploy: anonymousPermissions.find('deploy', {}) !== undefined,
    realm: signIn.value.realm,
    mirrorOf,
    isParallel: parallel,
    proxies: proxies.value,
  })
}

/** Returns the public proxies, or none if the user has no read permission. */
async function fetchPublicProxies(server: Server): Promise<Result<PublicProxies, Failure>> {
  const found = await callRepository(server, listPublicProxies, {})
  return !found.ok && found.error.statusCode === 403 ? ok(NO_PROXIES) : found
}
