import { err, ok, type Result } from '../../../base/result.ts'
import { escapeXml } from '../../../maven/index.ts'
import { append, childOf, parseXml, setChild, type XmlElement } from './xml-edit.ts'

export type MavenServer = { readonly id: string; readonly url: string; readonly token: string }

const EMPTY = '<settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">\n</settings>\n'

/**
 * A `settings.xml` with the credentials for a server, and with a profile that resolves from it
 * unless the file names that server already. Every other byte stays. An error is a clause.
 */
export function withServer(text: string, server: MavenServer): Result<string, string> {
  const { id, url, token } = server
  let xml = text.trim() === '' ? EMPTY : text
  const parsed = parseXml(xml)
  if (!parsed.ok) return parsed
  if (parsed.value.name !== 'settings') return err('its root is not <settings>')
  // Each edit moves what follows it, so the file is parsed anew for the next one.
  const root = () => {
    const current = parseXml(xml)
    return current.ok ? current.value : parsed.value
  }
  const add = (section: string, lines: readonly string[]) => {
    const parent = childOf(root(), section)
    xml = parent ? append(xml, parent, lines) : append(xml, root(), element(section, lines))
  }
  if (entryOf(root(), 'servers', id) === undefined) add('servers', element('server', [idOf(id)]))
  for (const [name, value] of Object.entries({ username: 'token', password: token })) {
    const entry = entryOf(root(), 'servers', id)
    if (entry !== undefined) xml = setChild(xml, entry, name, escapeXml(value))
  }
  const isTaken = ['profiles', 'mirrors'].some((section) => entryOf(root(), section, id))
  if (isTaken || mentions(root(), `${url}/repository/`)) return ok(xml)
  const location = `<url>${escapeXml(url)}/repository/public</url>`
  add('profiles', profile(id, location))
  add('activeProfiles', [`<activeProfile>${id}</activeProfile>`])
  if (isBlocked(url)) {
    const lines = [idOf(id), `<mirrorOf>${id}</mirrorOf>`, location, '<blocked>false</blocked>']
    add('mirrors', element('mirror', lines))
  }
  return ok(xml)
}

function entryOf(root: XmlElement, section: string, id: string): XmlElement | undefined {
  return childOf(root, section)?.children.find((entry) => childOf(entry, 'id')?.text.trim() === id)
}

function mentions({ text, children }: XmlElement, url: string): boolean {
  return text.includes(url) || children.some((child) => mentions(child, url))
}

/** Maven looks for plugins only in plugin repositories. */
function profile(id: string, location: string): string[] {
  const source = [idOf(id), location, '<snapshots><enabled>true</enabled></snapshots>']
  return element('profile', [
    idOf(id),
    ...element('repositories', element('repository', source)),
    ...element('pluginRepositories', element('pluginRepository', source)),
  ])
}

/** Since 3.8.1 Maven refuses plain HTTP to other machines, unless a mirror allows it. */
function isBlocked(url: string): boolean {
  const { protocol, hostname } = new URL(url)
  return protocol === 'http:' && !['localhost', '127.0.0.1'].includes(hostname)
}

function idOf(id: string): string {
  return `<id>${id}</id>`
}

function element(name: string, lines: readonly string[]): string[] {
  return [`<${name}>`, ...lines.map((line) => `  ${line}`), `</${name}>`]
}
