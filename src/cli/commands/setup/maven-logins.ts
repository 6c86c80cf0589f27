/**
 * Gives the token to the `<server>` entries that lead to this server under other IDs, as after a
 * move from Nexus or Artifactory.
 */
import { looksLikeToken } from '../../../api-types/tokens.ts'
import { whoAmI } from '../../../api-types/users.ts'
import {
  isExternalUrl,
  mirrorIdOf,
  mirrorLinesAt,
  serverLines,
} from '../../../base/build-settings/maven.ts'
import { xmlText } from '../../../base/build-settings/snippet.ts'
import { mirrorFor } from '../../../build-tools/mirror-of.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { addedMark, REPLACED_NOTE } from './marks.ts'
import type { MavenContext, NamedUrl } from './maven-context.ts'
import { type MirrorPlan, mirrorsOf, NOTHING } from './maven-mirrors.ts'
import { repositoriesIn, withToken } from './maven-settings.ts'
import { repositoryAt, withVariables } from './server-urls.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { isProtectedPassword } from './stored-password.ts'
import type { WriteRequest } from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'
import { childOf, supersede, type XmlElement } from './xml-edit.ts'

export type OtherLogins = {
  /** The IDs that get the token. */
  readonly accepted: string[]
  /** The IDs that builds use, and whose encrypted or variable password only Maven can test. */
  readonly untested: string[]
  readonly problems: Failure[]
}

type Login = {
  readonly id: string
  /** Whether Maven sends requests with this ID. A mirrored repository's ID is not used. */
  readonly isUsed: boolean
  /** Whether the settings, and not only the project, tie the ID to this server. */
  readonly isInSettings: boolean
  readonly otherUrl: string | undefined
}

export async function chooseOtherLogins(
  file: SettingsFile,
  plan: MirrorPlan,
  context: MavenContext,
  request: WriteRequest,
): Promise<OtherLogins> {
  const chosen: OtherLogins = { accepted: [], untested: [], problems: [] }
  if (request.token === undefined) return chosen
  for (const login of findLogins(file, plan, context)) {
    const { id, isUsed, otherUrl } = login
    const own = file.entry('servers', id)
    const entry = own ?? plan.global?.entry('servers', id)
    if (entry === undefined && !isUsed) continue
    const password = entry ? passwordIn(entry) : ''
    const isFromSetup =
      own !== undefined && file.xmlOf(own).includes(addedMark(plan.id)) && looksLikeToken(password)
    const mayGetToken = otherUrl === undefined
    if (mayGetToken && login.isInSettings && (own === undefined || isFromSetup)) {
      chosen.accepted.push(id)
    } else if (await isValidToken(withVariables(password, plan.env), request.server)) {
    } else if (mayGetToken && (await confirm(login, own !== undefined, request))) {
      chosen.accepted.push(id)
    } else if (isUsed && isProtectedPassword(password) && mayGetToken) {
      chosen.untested.push(id)
    } else if (isUsed) {
      chosen.problems.push(describeProblem(login, request))
    }
  }
  return chosen
}

/** Stores the token for an accepted ID. The user's own entry stays as a comment, for `--undo`. */
export function withOtherLogin(
  file: SettingsFile,
  id: string,
  token: string,
  plan: MirrorPlan,
): SettingsFile {
  const entry = file.entry('servers', id)
  const mark = addedMark(plan.id)
  if (entry !== undefined && file.xmlOf(entry).includes(mark)) return withToken(file, id, token)
  const lines = serverLines(id, xmlText(token)).toSpliced(1, 0, `  ${mark}`)
  if (entry === undefined) return file.add('servers', lines)
  const configuration = credentialHeaderIn(entry) ? undefined : childOf(entry, 'configuration')
  const kept = configuration ? [`  ${file.xmlOf(configuration)}`] : []
  return file.edit((xml) => supersede(xml, entry, lines.toSpliced(-1, 0, ...kept), REPLACED_NOTE))
}

/**
 * Declares the URL of an ID that only the project knows, in a mirror of nothing. Maven 3.10 then
 * sends the token only there, and does not warn. Older versions would warn of `<repositoryOrigins>`.
 */
export function withOrigin(
  file: SettingsFile,
  id: string,
  plan: MirrorPlan,
  context: MavenContext,
): SettingsFile {
  const login = findLogins(file, plan, context).find((each) => each.id === id)
  const target = context.deployTargets.find((each) => each.id === id)
  if (target === undefined || login?.isInSettings || file.entry('mirrors', id)) return file
  const lines = mirrorLinesAt(target.url, id, NOTHING)
  return file.add('mirrors', lines.toSpliced(1, 0, `  ${addedMark(plan.id)}`))
}

/** Names the passwords that may be for this server, which only a project's POM can tell. */
export function describeUnknownLogins(
  file: SettingsFile,
  plan: MirrorPlan,
  context: MavenContext,
): readonly string[] {
  if (context.deployTargets.length > 0) return []
  const known = [
    plan.id,
    mirrorIdOf(plan.id),
    ...findLogins(file, plan, context).map(({ id }) => id),
  ]
  const ids = file
    .entries('servers')
    .filter((entry) => passwordIn(entry) !== '' && !looksLikeToken(passwordIn(entry)))
    .map((entry) => textIn(entry, 'id'))
    .filter((id) => !known.includes(id))
  if (ids.length === 0) return []
  return [
    `The passwords for ${ids.join(', ')} were kept. If a project deploys to this server with such an ID, run this command again in its directory.`,
  ]
}

function findLogins(file: SettingsFile, plan: MirrorPlan, context: MavenContext): readonly Login[] {
  const mirrors = mirrorsOf(file, plan).filter(({ mirrorOf }) => mirrorOf !== NOTHING)
  const inProfiles = [...file.entries('profiles'), ...(plan.global?.entries('profiles') ?? [])]
    .flatMap(repositoriesIn)
    .map((each) => ({ id: textIn(each, 'id'), url: textIn(each, 'url') }))
  const isHere = ({ url }: NamedUrl) => repositoryAt(url, plan) !== undefined
  const isDirect = ({ id, url }: NamedUrl) =>
    mirrorFor(mirrors, { id, isExternal: isExternalUrl(url) }) === undefined
  const inSettings = [...mirrors, ...inProfiles]
  const used = [...mirrors, ...context.repositories.filter(isDirect), ...context.deployTargets]
  const all = [...inSettings, ...used]
  const ids = new Set(all.filter(isHere).map(({ id }) => id))
  return [...ids]
    .filter((id) => !['', plan.id, mirrorIdOf(plan.id)].includes(id))
    .map((id) => ({
      id,
      isUsed: used.some((each) => each.id === id && isHere(each)),
      isInSettings: inSettings.some((each) => each.id === id && isHere(each)),
      otherUrl: all.find((each) => each.id === id && !isHere(each))?.url,
    }))
}

/** Returns the password, or the header that is sent instead of it. */
function passwordIn(server: XmlElement): string {
  return credentialHeaderIn(server)?.replace(/^Bearer /, '') ?? textIn(server, 'password')
}

function credentialHeaderIn(server: XmlElement): string | undefined {
  const configuration = childOf(server, 'configuration')
  const headers = configuration && childOf(configuration, 'httpHeaders')
  const header = headers?.children.find((each) => /^authorization$/i.test(textIn(each, 'name')))
  return header && textIn(header, 'value')
}

async function isValidToken(password: string, { url }: Server): Promise<boolean> {
  if (!looksLikeToken(password) || !/^[\w.-]+$/.test(password)) return false
  return (await callApi(new Server(url, password, () => {}), whoAmI)).ok
}

async function confirm(
  { id, isInSettings }: Login,
  hasEntry: boolean,
  { replacePassword, environment }: WriteRequest,
): Promise<boolean> {
  const reason = isInSettings
    ? `The ID ${id} in settings.xml leads to this server.`
    : `This project uses the ID ${id} for this server. Maven may send its password to any repository with that ID.`
  const action = hasEntry ? 'Replace its password with your token' : 'Store your token for it'
  return replacePassword ?? promptYesNo(plain(`${reason} ${action} in plain text?`), environment)
}

function describeProblem({ id, otherUrl }: Login, { command, access }: WriteRequest): Failure {
  const message = plain(`Maven uses the ID ${id} for this server, but has no valid token for it`)
  if (otherUrl === undefined) {
    const next = `To store your token there: ${withSettingsOptions(command, access)} --replace-password`
    return refused(message, next)
  }
  const other = URL.parse(otherUrl)?.host || 'another URL'
  const next = `That ID also leads to ${other}, which must not get your token. Give one of the two another ID, and run this command again.`
  return refused(message, plain(next))
}
