/**
 * Recognises error pages. Many servers and proxies send them with status 200, and Maven would cache
 * such a page as a jar permanently.
 */

import { parseJsonObject } from '../../base/json.ts'
import { decodeUserText } from '../../base/user-text.ts'

/** Bytes examined at the start of a file. Pages may begin with long comments. */
export const START_BYTES = 4_096

/** Length limit of a plain-text error. A longer text with the same beginning is a real document. */
const PLAIN_ERROR_LENGTH_MAX = 512

/**
 * Reports whether the first bytes of a file are an error message in HTML, XML, JSON or plain text.
 * Any HTML document counts as an error unless the file has an HTML name.
 */
export function isErrorPage(path: string, start: Uint8Array): boolean {
  const text = decodeText(start)?.trim()
  if (text === undefined) return false
  const markup = text.replace(XML_PROLOG, '')
  if (XML_ERROR.test(markup) || isJsonError(text)) return true
  if (text.length <= PLAIN_ERROR_LENGTH_MAX && PLAIN_ERROR.test(text)) return true
  if (isHtmlName(path)) return HTML_ERROR_TITLE.test(markup)
  if (HTML_DOCUMENT.test(markup)) return true
  const isXmlName = /\.xml$/i.test(path)
  return !isXmlName && HTML_FRAGMENT.test(markup)
}

export function isHtmlName(path: string): boolean {
  return /\.x?html?$/i.test(path)
}

/**
 * Decodes the ASCII characters of a text in any common encoding. Returns undefined for binary data.
 */
export function decodeText(bytes: Uint8Array): string | undefined {
  const text = decodeUserText(bytes.subarray(0, START_BYTES), 'latin1')
  return CONTROL_CHARACTER.test(text) ? undefined : text
}

const CONTROL_CHARACTER = /[^\t\n\f\r\x20-\uffff]/

const XML_PROLOG = /^(?:(?:<\?xml[^>]*>|<!--.*?-->)\s*)+/s

const HTML_DOCUMENT = /^<(?:!doctype\s+html|html|head|body|title|h1|center)[\s>]/i

/** HTML elements that may also be the root of a real XML file. */
const HTML_FRAGMENT = /^<(?:script|meta|style|link|iframe|div|span|table|pre|h\d|br|[abp])[\s/>]/i

/** Root elements of errors from S3, Google Cloud Storage and Azure. */
const XML_ERROR = /^<(?:errors?|errorresponse)[\s>]/i

const REASONS = [
  'not found',
  'no such (?:file|key)',
  'forbidden',
  'unauthori[sz]ed',
  'access denied',
  'authentication required',
  'bad (?:request|gateway)',
  'too many requests',
  'rate limit exceeded',
  'internal server error',
  'service (?:temporarily )?unavailable',
  'gateway time-?out',
].join('|')

const STATUS = String.raw`(?:(?:error|http(?:/[\d.]+)?)[\s:-]*)?(?:[45]\d\d\W*)?`
const REASON = String.raw`${STATUS}(?:(?:file|page|resource|artifact) )?(?:${REASONS})\b`
const PLAIN_ERROR = new RegExp(String.raw`^(?:${REASON}|error(?: code)?:? \d{3}|error: )`, 'i')
const HTML_ERROR_TITLE = new RegExp(
  String.raw`<(?:title|h1)>\s*(?:${REASON}|(?:error\W*)?[45]\d\d\b|error\s*<|(?:sign|log) ?in\b)`,
  'i',
)

/** JSON keys in errors from Artifactory, GitLab, GitHub, Spring, OAuth and RFC 9457. */
const ERROR_KEY = /^(?:errors?|message|detail)$/i
/** JSON keys that may accompany an error key. Any other key indicates a real document. */
const ERROR_CONTEXT_KEY = new RegExp(
  '^(?:status|status_?code|code|type|title|instance|path|timestamp|success|request_?id|' +
    'error_[a-z]+|documentation_url)$',
  'i',
)

function isJsonError(text: string): boolean {
  if (!text.startsWith('{')) return false
  const keys = Object.keys(parseJsonObject(text) ?? {})
  if (!keys.some((key) => ERROR_KEY.test(key))) return false
  return keys.every((key) => ERROR_KEY.test(key) || ERROR_CONTEXT_KEY.test(key))
}
