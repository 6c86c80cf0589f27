/** Reads a `settings.xml`, and makes changed copies of it that last for one build. */
import { readFile } from 'node:fs/promises'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'
import { decodeXml, escapeXml, parseXml, type XmlElement } from '../maven/index.ts'

export type MavenSettings = {
  /** Without comments, whose examples look like settings, and without the declared encoding. */
  readonly text: string
  readonly root: XmlElement
}

/** Far more than anybody writes by hand. */
export const SETTINGS_BYTES_MAX = 1_024 * 1_024

export const NO_SETTINGS: MavenSettings = {
  text: '<settings></settings>',
  root: { name: 'settings', text: '', children: [] },
}

const SECTION = 'settings|servers|mirrors|profiles|activeProfiles|configuration|httpHeaders'

export async function readSettingsFile(file: string): Promise<Result<MavenSettings, Failure>> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(file)
  } catch (cause) {
    return err(fileFailure(file, cause))
  }
  const root = parseXml(bytes, { root: 'settings', bytesMax: SETTINGS_BYTES_MAX })
  if (!root.ok) return err(refused(`${file} cannot be read: ${root.error.detail}`))
  const text = (decodeXml(bytes) ?? '')
    .replace(/^<\?xml[^>]*>|<!--.*?-->|<!\[CDATA\[(.*?)]]>/gs, (_, data = '') => escapeXml(data))
    .replace(new RegExp(`<(${SECTION})(\\s[^>]*)?/>`, 'g'), '<$1$2></$1>')
    .replace(/<\/settings\s+>/, '</settings>')
  return ok({ text, root: root.value })
}

/** Adds an entry at the end of a section of `MavenSettings.text`, which need not exist. */
export function withEntry(settings: string, section: string, entry: string): string {
  const end = new RegExp(`</${section}\\s*>`)
  return end.test(settings)
    ? settings.replace(end, (tag) => entry + tag)
    : settings.replace('</settings>', (tag) => `<${section}>${entry}</${section}>${tag}`)
}

/**
 * The header is sent unasked; credentials would be only after a refusal, which a node on loopback
 * never gives.
 */
export function withServer(settings: string, id: string, token: string): string {
  const header = `<property><name>Authorization</name><value>Bearer ${escapeXml(token)}</value></property>`
  const configuration = `<configuration><httpHeaders>${header}</httpHeaders></configuration>`
  return withEntry(settings, 'servers', `<server><id>${id}</id>${configuration}</server>`)
}

/** Gives every server a list of headers, also these new servers, which get no credentials. */
export function withHeaderLists(settings: string, newIds: readonly string[]): string {
  const added = newIds.map((id) => `<server><id>${escapeXml(id)}</id></server>`).join('')
  const list = '<httpHeaders></httpHeaders>'
  return withEntry(settings, 'servers', added).replace(
    /(?<=<server>)\s*<(?!\/).*?(?=<\/server>)/gs,
    (server) => {
      if (server.includes('<httpHeaders')) return server
      if (server.includes('</configuration>'))
        return server.replace('</configuration>', `${list}$&`)
      return `${server}<configuration>${list}</configuration>`
    },
  )
}

/** Adds a user agent to servers with their own headers, which replace all of Maven 3.8's. */
export function withUserAgent(settings: string, userAgent: string): string {
  const own = /(<name>\s*User-Agent\s*<\/name>\s*<value>[^<]*)/i
  const header = `<property><name>User-Agent</name><value>${userAgent}</value></property>`
  return settings.replace(/(?<=<httpHeaders\s*>).*?(?=<\/httpHeaders)/gs, (headers) =>
    own.test(headers) ? headers.replace(own, `$1 ${userAgent}`) : headers + header,
  )
}
