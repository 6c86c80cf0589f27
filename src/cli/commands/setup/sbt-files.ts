/** The changes that `--write` makes to the user's `.sbt` directory. */

import { join } from 'node:path'
import { SBT_CENTRAL, sbtLogin, sbtRepositoryLine } from '../../../base/build-settings/sbt.ts'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { homeOf } from '../../../build-tools/installations.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { warn } from '../../output/warn.ts'
import { propertiesIn, withProperties } from './gradle-properties.ts'
import { ID_IS_TAKEN, mayStoreToken } from './stored-password.ts'
import { type Changes, readUserFile, type WriteRequest } from './user-files.ts'

export async function sbtChanges(request: WriteRequest): Promise<Result<Changes, Failure>> {
  const { access, environment } = request
  const directory = join(homeOf(environment.env), '.sbt')
  const repositories = await readUserFile(join(directory, 'repositories'))
  if (!repositories.ok) return repositories
  const credentials = await readUserFile(join(directory, `${access.id}.credentials`))
  if (!credentials.ok) return credentials
  const sameIdLine = new RegExp(`^\\s*${access.id}\\s*:\\s*([^\\s,]+)`, 'm')
  const url = sameIdLine.exec(repositories.value.text)?.[1]
  if (url !== undefined && !isSameServer(url, access.baseUrl) && !request.replaceMirror) {
    return err(
      refused(
        `the ID ${access.id} in ${repositories.value.path} belongs to another server`,
        ID_IS_TAKEN,
      ),
    )
  }
  const login = propertiesIn(credentials.value.text)
  const isThisServer = url
    ? isSameServer(url, access.baseUrl)
    : login.get('host') === new URL(access.baseUrl).hostname
  const stored = {
    path: credentials.value.path,
    password: login.get('password'),
    server: isThisServer ? 'this' : 'other',
  } as const
  const storesToken = await mayStoreToken(stored, request)
  if (!storesToken.ok) return storesToken
  const configuredPath = environment.env['SBT_CREDENTIALS']
  if (configuredPath && configuredPath !== credentials.value.path && !access.mayDeploy) {
    warn(
      { environment },
      `SBT_CREDENTIALS is already set to ${configuredPath}, and can specify only one credentials file.`,
    )
  }
  const repositoriesFile = {
    ...repositories.value,
    text: withRepository(repositories.value.text, access),
  }
  const files = (token: string | undefined) => {
    if (token === undefined) return [repositoriesFile]
    const text = withProperties(credentials.value.text, sbtLogin(access, token))
    return [repositoriesFile, { ...credentials.value, text }]
  }
  return ok({
    files,
    storesToken: storesToken.value,
    stored,
    notes: ["sbt's settings were not checked."],
  })
}

const SECTION_HEADER = '[repositories]'
const LOCAL_REPOSITORY_LINE = /^\s*(?:maven-)?local\s*$/

/** Lines of a `repositories` file that match sbt's built-in defaults. */
export const DEFAULT_REPOSITORIES = [SECTION_HEADER, 'local', SBT_CENTRAL]

/**
 * Adds the server to a `repositories` file, ahead of the other remote repositories. Comments out
 * another repository with the same ID, and Maven Central if the server proxies it. If the file
 * already lists the server, and the server does not proxy Central, the file is left unchanged.
 */
function withRepository(text: string, access: BuildAccess): string {
  const { id, proxies } = access
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const serverLine = sbtRepositoryLine(access)
  const existingLines = text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/)
  const hasServerLine = existingLines.some((line) => line.trim() === serverLine)
  if (hasServerLine && !proxies.hasCentral) return text
  const isHeader = (line: string) =>
    line.trim().endsWith(SECTION_HEADER) && !line.trim().startsWith('#')
  const linesWithHeader = existingLines.some(isHeader)
    ? existingLines
    : [...existingLines, ...DEFAULT_REPOSITORIES]
  const hasSameId = (line: string) => line.split(':')[0]?.trim() === id
  const isProxiedCentral = (line: string) => proxies.hasCentral && line.trim() === SBT_CENTRAL
  const lines = linesWithHeader
    .filter((line) => line.trim() !== serverLine)
    .map((line) => (hasSameId(line) || isProxiedCentral(line) ? `# ${line}` : line))
  let insertIndex = lines.findIndex(isHeader) + 1
  while (LOCAL_REPOSITORY_LINE.test(lines[insertIndex] ?? '')) insertIndex += 1
  return lines.toSpliced(insertIndex, 0, serverLine).join(lineEnd) + lineEnd
}
