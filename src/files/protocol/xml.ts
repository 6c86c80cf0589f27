/** XML in requests and responses. Text is never trimmed, since keys may begin with a space. */
import sax from 'sax'
import { text, utf8 } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { blankDeclaration } from '../../base/xml-declaration.ts'
import { refuse, type S3Result } from '../refusal.ts'

/** Child elements by name. An array repeats the element, and undefined omits it. */
export type XmlFields = { readonly [name: string]: XmlValue | readonly XmlValue[] }
type XmlValue = string | number | boolean | undefined | XmlFields | XmlTyped

/** The content of an element with an `xsi:type`. */
export class XmlTyped {
  readonly type: string
  readonly fields: XmlFields

  constructor(type: string, fields: XmlFields) {
    this.type = type
    this.fields = fields
  }
}

export type XmlElement = { readonly name: string; text: string; readonly children: XmlElement[] }

const NAMESPACE = 'http://s3.amazonaws.com/doc/2006-03-01/'

const SCHEMA_NAMESPACE = 'http://www.w3.org/2001/XMLSchema-instance'

/** Maximum number of elements in a document: enough for 10,000 parts with four fields each. */
const ELEMENTS_MAX = 60_000

export function formatXml(root: string, content: XmlFields | string): Uint8Array {
  // The SDKs only find the error code if the document has no namespace.
  const start = root === 'Error' ? root : `${root} xmlns="${NAMESPACE}"`
  return utf8(`<?xml version="1.0" encoding="UTF-8"?>\n<${start}>${formatValue(content)}</${root}>`)
}

/** Parses a document whose root element must be `root`. Rejects document type declarations. */
export function parseXml(bytes: Uint8Array, root: string): S3Result<XmlElement> {
  const document: XmlElement = { name: '', text: '', children: [] }
  const openElements = [document]
  let count = 0
  const parser = sax.parser(true)
  parser.onopentag = ({ name }) => {
    count++
    if (count > ELEMENTS_MAX) throw new Error(`it has more than ${ELEMENTS_MAX} elements`)
    const localName = name.slice(name.indexOf(':') + 1)
    const element = { name: localName, text: '', children: [] }
    openElements.at(-1)?.children.push(element)
    openElements.push(element)
  }
  parser.onclosetag = () => openElements.pop()
  const appendText = (characters: string) => {
    const element = openElements.at(-1)
    if (element !== undefined) element.text += characters
  }
  parser.ontext = appendText
  parser.oncdata = appendText
  parser.ondoctype = () => {
    throw new Error('it has a document type declaration')
  }
  parser.onerror = (error) => {
    throw error
  }
  try {
    parser.write(blankDeclaration(text(bytes))).close()
  } catch (error) {
    const message = error instanceof Error ? error.message : ''
    return malformedXml(message.split('\n')[0] ?? '')
  }
  const [element, other] = document.children
  if (element?.name === root && other === undefined) return ok(element)
  return malformedXml(`the root element must be <${root}>`)
}

export function childrenOf(element: XmlElement, name: string): readonly XmlElement[] {
  return element.children.filter((child) => child.name === name)
}

export function childText(element: XmlElement, name: string): string | undefined {
  return element.children.find((child) => child.name === name)?.text
}

export function malformedXml(reason: string): S3Result<never> {
  return refuse('MalformedXML', `The XML of the request is not valid: ${reason}`)
}

function formatValue(value: Exclude<XmlValue, undefined>): string {
  if (typeof value !== 'object') return String(value).replace(SPECIAL, escapeCharacter)
  if (value instanceof XmlTyped) return formatValue(value.fields)
  let xml = ''
  for (const [name, field] of Object.entries(value)) {
    for (const each of Array.isArray(field) ? field : [field]) {
      if (each === undefined) continue
      const type =
        each instanceof XmlTyped ? ` xmlns:xsi="${SCHEMA_NAMESPACE}" xsi:type="${each.type}"` : ''
      xml += `<${name}${type}>${formatValue(each)}</${name}>`
    }
  }
  return xml
}

/** Characters to escape: markup, and the control characters and line breaks that parsers alter. */
const SPECIAL = /[&<>"]|[^ -~\u00a0-\u2027\u2029-\ufffd]/g

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
}

function escapeCharacter(character: string): string {
  return ENTITIES[character] ?? `&#x${character.charCodeAt(0).toString(16)};`
}
