/** What `--write` changes in the user's `.sbt`. */

import { join } from 'node:path'
import { SBT_CENTRAL, sbtLogin, sbtRepositoryLine } from '../../../base/build-settings/sbt.ts'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { homeOf } from '../../../build-tools/installations.ts'
import { isSameServer } from '../../../build-tools/maven-central.ts'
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
  const namesake = new RegExp(`^\\s*${access.id}\\s*:\\s*([^\\s,]+)`, 'm')
  const url = namesake.exec(repositories.value.text)?.[1]
  if (url !== undefined && !isSameServer(url, access.baseUrl) && !request.replaceMirror) {
    return err(
      refused(
        `the ID ${access.id} in ${repositories.value.path} belongs to another server`,
        ID_IS_TAKEN,
      ),
    )
  }
  const login = propertiesIn(credentials.value.text)
  const isOurs = url
    ? isSameServer(url, access.baseUrl)
    : login.get('host') === new URL(access.baseUrl).hostname
  const takesToken = await mayStoreToken(
    {
      path: credentials.value.path,
      password: login.get('password'),
      server: isOurs ? 'this' : 'other',
    },
    request,
  )
  if (!takesToken.ok) return takesToken
  const present = environment.env['SBT_CREDENTIALS']
  if (present && present !== credentials.value.path && !access.mayDeploy) {
    warn(
      { environment },
      `SBT_CREDENTIALS is already set to ${present}, and can specify only one credentials file.`,
    )
  }
  const listed = { ...repositories.value, text: withRepository(repositories.value.text, access) }
  const files = (token: string | undefined) => {
    if (token === undefined) return [listed]
    const text = withProperties(credentials.value.text, sbtLogin(access, token))
    return [listed, { ...credentials.value, text }]
  }
  return ok({ files, takesToken: takesToken.value, notes: [] })
}

const HEAD = '[repositories]'

/** The lines that stand for what sbt uses without the file. */
export const DEFAULT_REPOSITORIES = [HEAD, 'local', SBT_CENTRAL]

/** The server comes before all other remote ones. Central becomes a comment, if the server has it. */
function withRepository(text: string, access: BuildAccess): string {
  const { id, proxies } = access
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const own = sbtRepositoryLine(access)
  const present = text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/)
  if (present.some((line) => line.trim() === own) && !proxies.hasCentral) return text
  const isHead = (line: string) => line.trim().endsWith(HEAD) && !line.trim().startsWith('#')
  const all = present.some(isHead) ? present : [...present, ...DEFAULT_REPOSITORIES]
  const isReplaced = (line: string) =>
    line.split(':')[0]?.trim() === id || (proxies.hasCentral && line.trim() === SBT_CENTRAL)
  const lines = all
    .filter((line) => line.trim() !== own)
    .map((line) => (isReplaced(line) ? `# ${line}` : line))
  let at = lines.findIndex(isHead) + 1
  while (/^\s*(?:maven-)?local\s*$/.test(lines[at] ?? '')) at += 1
  return lines.toSpliced(at, 0, own).join(lineEnd) + lineEnd
}
