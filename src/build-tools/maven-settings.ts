/** Reads a `settings.xml`, and creates modified copies of it for a single build. */
import { readFile } from 'node:fs/promises'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'
import { decodeXml, escapeXml, parseXml, type XmlElement } from '../maven/index.ts'

export type MavenSettings = {
  /**
   * The XML text, normalized for editing. It has no XML declaration, no CDATA sections, and no
   * comments, which often contain examples that look like settings. Empty sections have closing
   * tags.
   */
  readonly text: string
  readonly root: XmlElement
  /** Undefined if there is no file. */
  readonly path?: string
}

/** Size limit for a settings.xml, far above that of any handwritten file. */
export const SETTINGS_BYTES_MAX = 1_024 * 1_024

export const NO_SETTINGS: MavenSettings = {
  text: '<settings></settings>',
  root: { name: 'settings', text: '', children: [] },
}

const SECTION = 'settings|servers|mirrors|profiles|activeProfiles|configuration|httpHeaders'
const SELF_CLOSING_SECTION = new RegExp(`<(${SECTION})(\\s[^>]*)?/>`, 'g')

/** Matches the XML declaration, a comment or a CDATA section, and captures the CDATA content. */
const SPECIAL_MARKUP = /^<\?xml[^>]*>|<!--.*?-->|<!\[CDATA\[(.*?)]]>/gs

/** Matches the content of a `<server>` that has child elements. */
const SERVER_CONTENT = /(?<=<server>)\s*<(?!\/).*?(?=<\/server>)/gs

export async function readSettingsFile(file: string): Promise<Result<MavenSettings, Failure>> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(file)
  } catch (cause) {
    return err(fileFailure(file, cause))
  }
  const root = parseXml(bytes, { root: 'settings', bytesMax: SETTINGS_BYTES_MAX })
  if (!root.ok) return err(refused(`${file} cannot be read: ${root.error.detail}`))
  const text = decodeXml(bytes)
    .replace(SPECIAL_MARKUP, (_, cdata = '') => escapeXml(cdata))
    .replace(SELF_CLOSING_SECTION, '<$1$2></$1>')
    .replace(/<\/settings\s+>/, '</settings>')
  return ok({ text, root: root.value, path: file })
}

/** Appends an entry to a section of `MavenSettings.text`, creating the section if it is missing. */
export function withEntry(settings: string, section: string, entry: string): string {
  const closingTag = new RegExp(`</${section}\\s*>`)
  return closingTag.test(settings)
    ? settings.replace(closingTag, (tag) => entry + tag)
    : settings.replace('</settings>', (tag) => `<${section}>${entry}</${section}>${tag}`)
}

/**
 * Adds a `<server>` that sends the token in a header with every request. Maven would send a
 * password only after a challenge, which a node that allows anonymous access does not send.
 */
export function withServer(settings: string, id: string, token: string): string {
  const header = `<property><name>Authorization</name><value>Bearer ${escapeXml(token)}</value></property>`
  const configuration = `<configuration><httpHeaders>${header}</httpHeaders></configuration>`
  return withEntry(settings, 'servers', `<server><id>${id}</id>${configuration}</server>`)
}

/**
 * Adds servers without credentials for `newIds`, and gives every server an `<httpHeaders>` list.
 */
export function withHeaderLists(settings: string, newIds: readonly string[]): string {
  const added = newIds.map((id) => `<server><id>${escapeXml(id)}</id></server>`).join('')
  const list = '<httpHeaders></httpHeaders>'
  return withEntry(settings, 'servers', added).replace(SERVER_CONTENT, (server) => {
    if (server.includes('<httpHeaders')) return server
    if (server.includes('</configuration>')) {
      return server.replace('</configuration>', `${list}$&`)
    }
    return `${server}<configuration>${list}</configuration>`
  })
}

/**
 * Adds a user agent to each server that has custom headers. In Maven 3.8, custom headers replace
 * all default headers.
 */
export function withUserAgent(settings: string, userAgent: string): string {
  const existingHeader = /(<name>\s*User-Agent\s*<\/name>\s*<value>[^<]*)/i
  const header = `<property><name>User-Agent</name><value>${userAgent}</value></property>`
  return settings.replace(/(?<=<httpHeaders\s*>).*?(?=<\/httpHeaders)/gs, (headers) =>
    existingHeader.test(headers)
      ? headers.replace(existingHeader, `$1 ${userAgent}`)
      : headers + header,
  )
}
