import { type MavenServer, profileLines, serverLines } from '../../../base/build-setup.ts'
import { escapeXml } from '../../../maven/index.ts'
import type { SettingsFile } from './settings-file.ts'
import { setChild, type XmlElement } from './xml-edit.ts'

/** The file with the token for a server. Every other byte stays. */
export function withToken(file: SettingsFile, id: string, token: string): SettingsFile {
  const password = escapeXml(token)
  if (file.entry('servers', id) === undefined) return file.add('servers', serverLines(id, password))
  let changed = file
  for (const [name, value] of Object.entries({ username: 'token', password })) {
    const entry = changed.entry('servers', id)
    if (entry !== undefined) changed = changed.edit((xml) => setChild(xml, entry, name, value))
  }
  return changed
}

/** The file with a profile that resolves from a server, unless it names that server already. */
export function withProfile(file: SettingsFile, server: MavenServer): SettingsFile {
  const { id, baseUrl } = server
  if (file.entry('profiles', id) || mentions(file.root, `${baseUrl}/repository/`)) return file
  return file
    .add('profiles', profileLines(server))
    .add('activeProfiles', [`<activeProfile>${id}</activeProfile>`])
}

function mentions({ text, children }: XmlElement, url: string): boolean {
  return text.includes(url) || children.some((child) => mentions(child, url))
}
