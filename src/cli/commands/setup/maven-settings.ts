import {
  activeProfileLine,
  type MavenServer,
  mirrorIdOf,
  profileLines,
  serverLines,
  TOKEN_FROM_VARIABLE,
} from '../../../base/build-settings/maven.ts'
import { xmlText } from '../../../base/build-settings/snippet.ts'
import { STAGE_PREFIX } from '../../../base/stage-marker.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { decoded, type SettingsFile, textIn } from './settings-file.ts'
import type { StoredPassword } from './user-files.ts'
import { childOf, replace, setChild, type XmlElement } from './xml-edit.ts'

/**
 * Stores the token in the `<server>` entry with this ID, and leaves the rest of the file unchanged.
 * Without a token, a new entry refers to an environment variable, and an existing entry is kept.
 */
export function withToken(file: SettingsFile, id: string, token: string | undefined): SettingsFile {
  const password = token === undefined ? TOKEN_FROM_VARIABLE : xmlText(token)
  if (file.entry('servers', id) === undefined) return file.add('servers', serverLines(id, password))
  if (token === undefined) return file
  let changed = file
  for (const [name, value] of Object.entries({ username: 'token', password })) {
    const entry = changed.entry('servers', id)
    if (entry !== undefined) changed = changed.edit((xml) => setChild(xml, entry, name, value))
  }
  return changed
}

/** Gives the `<server>` with the ID `to` the login of the one with the ID `from`. */
export function withSameLogin(file: SettingsFile, from: string, to: string): SettingsFile {
  const source = file.entry('servers', from)
  if (source === undefined) return file
  const { start, end } = childOf(source, 'id') ?? source
  const { text } = file
  const copy = `${text.slice(source.start, start)}<id>${xmlText(to)}</id>${text.slice(end, source.end)}`
  const target = file.entry('servers', to)
  return target ? file.edit((xml) => replace(xml, target, copy)) : file.add('servers', [copy])
}

/** Returns the password stored for the server ID, and which server the file uses that ID for. */
export function storedPasswordIn(
  file: SettingsFile,
  { id, baseUrl }: MavenServer,
): Omit<StoredPassword, 'path'> {
  const entry = file.entry('servers', id)
  const password = entry && textIn(entry, 'password')
  const urls = urlsWithId(file, id)
  if (urls.some((url) => isForeign(url, baseUrl))) return { password, server: 'other' }
  const isThisServer = urls.some((url) => isSameServer(url, baseUrl))
  return { password, server: isThisServer ? 'this' : 'unknown' }
}

/**
 * Returns the origin that the file has for this server, if it has only other names than `baseUrl`,
 * such as `localhost` for `127.0.0.1`. Maven 3.10 sends the token only to the file's origins.
 */
export function otherOriginIn(
  file: SettingsFile,
  { id, baseUrl }: MavenServer,
): string | undefined {
  const origins = urlsWithId(file, id)
    .filter((url) => isSameServer(url, baseUrl))
    .map((url) => new URL(url).origin)
  return origins.includes(new URL(baseUrl).origin) ? undefined : origins[0]
}

function urlsWithId(file: SettingsFile, id: string): readonly string[] {
  const sources = [...file.entries('mirrors'), ...file.entries('profiles').flatMap(repositoriesIn)]
  return sources.filter((source) => [id, mirrorIdOf(id)].includes(textIn(source, 'id'))).map(urlOf)
}

/**
 * Adds and activates a profile that resolves from the server, unless such a profile, or a profile
 * with the server's ID, already exists.
 */
export function withProfile(file: SettingsFile, server: MavenServer): SettingsFile {
  const { id, baseUrl } = server
  const repositoriesUrl = `${baseUrl}/repository/`
  const stagePrefix = repositoriesUrl + STAGE_PREFIX
  const isConfigured = file.entries('profiles').some((profile) => {
    // An inactive profile for `public` counts too, since the user may toggle it on purpose.
    const prefix = isAlwaysActive(file, profile) ? repositoriesUrl : `${repositoriesUrl}public`
    const urls = repositoriesIn(profile).map(urlOf)
    return urls.some((url) => url.startsWith(prefix) && !url.startsWith(stagePrefix))
  })
  if (isConfigured || file.entry('profiles', id)) return file
  return withActiveProfile(file.add('profiles', profileLines(server)), id)
}

export function withActiveProfile(file: SettingsFile, id: string): SettingsFile {
  return isActivated(file, id) ? file : file.add('activeProfiles', [activeProfileLine(id)])
}

/** Returns the profile with this ID, if its repository with the same ID is on another server. */
export function foreignProfile(
  file: SettingsFile,
  { id, baseUrl }: MavenServer,
): XmlElement | undefined {
  const profile = file.entry('profiles', id)
  if (profile === undefined) return undefined
  const sameId = repositoriesIn(profile).filter((repository) => textIn(repository, 'id') === id)
  return sameId.some((repository) => isForeign(urlOf(repository), baseUrl)) ? profile : undefined
}

/**
 * Reports whether a URL points to another server. An unparsable URL does not count, because it may
 * contain a variable that expands to this server.
 */
function isForeign(url: string, baseUrl: string): boolean {
  return URL.canParse(url) && !isSameServer(url, baseUrl)
}

function isAlwaysActive(file: SettingsFile, profile: XmlElement): boolean {
  const activation = childOf(profile, 'activation')
  if (activation !== undefined && textIn(activation, 'activeByDefault') === 'true') return true
  return isActivated(file, textIn(profile, 'id'))
}

export function isActivated(file: SettingsFile, id: string): boolean {
  return file.entries('activeProfiles').some(({ text }) => decoded(text.trim()) === id)
}

export function repositoriesIn({ children }: XmlElement): readonly XmlElement[] {
  return children
    .filter(({ name }) => name === 'repositories' || name === 'pluginRepositories')
    .flatMap((list) => list.children)
}

function urlOf(repository: XmlElement): string {
  return textIn(repository, 'url')
}
