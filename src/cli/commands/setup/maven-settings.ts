import {
  activeProfileLine,
  type MavenServer,
  profileLines,
  serverLines,
  TOKEN_FROM_VARIABLE,
} from '../../../base/build-settings/maven.ts'
import { STAGE_PREFIX } from '../../../base/stage-marker.ts'
import { isSameServer } from '../../../build-tools/maven-central.ts'
import { escapeXml } from '../../../maven/index.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import type { StoredPassword } from './stored-password.ts'
import { childOf, setChild, type XmlElement } from './xml-edit.ts'

/**
 * The file with the token for a server. Every other byte stays. Without a token, a server that is
 * new gets the variable.
 */
export function withToken(file: SettingsFile, id: string, token: string | undefined): SettingsFile {
  const password = token === undefined ? TOKEN_FROM_VARIABLE : escapeXml(token)
  if (file.entry('servers', id) === undefined) return file.add('servers', serverLines(id, password))
  if (token === undefined) return file
  let changed = file
  for (const [name, value] of Object.entries({ username: 'token', password })) {
    const entry = changed.entry('servers', id)
    if (entry !== undefined) changed = changed.edit((xml) => setChild(xml, entry, name, value))
  }
  return changed
}

/** Returns the password of the server's id, and which server the file uses that id for. */
export function storedPasswordIn(
  file: SettingsFile,
  { id, baseUrl }: MavenServer,
): Omit<StoredPassword, 'path'> {
  const entry = file.entry('servers', id)
  const password = entry && textIn(entry, 'password')
  const sources = [...file.entries('mirrors'), ...file.entries('profiles').flatMap(repositoriesIn)]
  const urls = sources.filter((source) => textIn(source, 'id') === id).map(urlOf)
  if (urls.some((url) => isForeign(url, baseUrl))) return { password, server: 'other' }
  const isNamed = urls.some((url) => isSameServer(url, baseUrl))
  return { password, server: isNamed ? 'this' : 'unknown' }
}

/** The file with a profile that resolves from a server, unless a profile does that already. */
export function withProfile(file: SettingsFile, server: MavenServer): SettingsFile {
  const { id, baseUrl } = server
  const mount = `${baseUrl}/repository/`
  const isNamed = file.entries('profiles').some((profile) => {
    // The user may switch a profile for `public` on and off on purpose.
    const prefix = isAlwaysActive(file, profile) ? mount : `${mount}public`
    const urls = repositoriesIn(profile).map(urlOf)
    return urls.some((url) => url.startsWith(prefix) && !url.startsWith(mount + STAGE_PREFIX))
  })
  if (isNamed || file.entry('profiles', id)) return file
  return withActiveProfile(file.add('profiles', profileLines(server)), id)
}

export function withActiveProfile(file: SettingsFile, id: string): SettingsFile {
  return isActivated(file, id) ? file : file.add('activeProfiles', [activeProfileLine(id)])
}

/** The profile of this id, if a repository of that id in it is on another server. */
export function foreignProfile(
  file: SettingsFile,
  { id, baseUrl }: MavenServer,
): XmlElement | undefined {
  const profile = file.entry('profiles', id)
  const namesakes = (profile ? repositoriesIn(profile) : []).filter((it) => textIn(it, 'id') === id)
  return namesakes.some((each) => isForeign(urlOf(each), baseUrl)) ? profile : undefined
}

/** An address with a variable may be that of this server. */
function isForeign(url: string, baseUrl: string): boolean {
  return URL.canParse(url) && !isSameServer(url, baseUrl)
}

function isAlwaysActive(file: SettingsFile, profile: XmlElement): boolean {
  const activation = childOf(profile, 'activation')
  if (activation !== undefined && textIn(activation, 'activeByDefault') === 'true') return true
  return isActivated(file, textIn(profile, 'id'))
}

export function isActivated(file: SettingsFile, id: string): boolean {
  return file.entries('activeProfiles').some(({ text }) => text.trim() === id)
}

export function repositoriesIn({ children }: XmlElement): readonly XmlElement[] {
  return children
    .filter(({ name }) => name === 'repositories' || name === 'pluginRepositories')
    .flatMap((list) => list.children)
}

function urlOf(repository: XmlElement): string {
  return textIn(repository, 'url')
}
