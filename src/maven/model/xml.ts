/**
 * Parses untrusted XML from uploads and other repositories. A document is parsed only after its
 * size and depth are checked and its DOCTYPE is removed. As in Maven, entities declared there are
 * ignored, so they are never expanded (CVE-2020-29436).
 */

import sniffEncoding from 'html-encoding-sniffer'
import sax from 'sax'
import { err, ok, type Result } from '../../base/result.ts'
import { decodeUserText } from '../../base/user-text.ts'
import { blankDeclaration } from '../../base/xml-declaration.ts'

/**
 * Parses a document, and returns its root element, which must have the name `root`. A POM may
 * break the rules of XML wherever Maven's parser allows that.
 */
export function parseXml(
  bytes: Uint8Array,
  { root, bytesMax, children, elementsMax = ELEMENTS_MAX }: XmlOptions,
): Result<XmlElement, XmlRefusal> {
  if (bytes.length > bytesMax) {
    return xmlError(
      'too-large',
      `The document has ${bytes.length} bytes; the limit is ${bytesMax}.`,
    )
  }
  const source = decodeXml(bytes)
  if (isFalselyUtf16(bytes, source)) return malformed('declares UTF-16 but uses another encoding')
  const isPom = root === 'project'
  const repaired = isPom ? source.replace(ILLEGAL_CHARACTERS, '\ufffd') : source
  const pruned = prune(repaired, elementsMax, children, isPom)
  if (!pruned.ok) return pruned
  const element = parse(pruned.value, isPom)
  if (!element.ok || element.value.name === root) return element
  // Maven ignores the name of the root element. Some old POMs have `<model>`.
  if (isPom && source.includes('<modelVersion>')) return element
  return malformed(`does not have the root element <${root}>`)
}

/** Returns the children with this name, in order. An undefined element has none. */
export function childrenOf(element: XmlElement | undefined, name: string): readonly XmlElement[] {
  return element?.children.filter((child) => child.name === name) ?? []
}

/** Returns the first child with this name. */
export function childOf(element: XmlElement | undefined, name: string): XmlElement | undefined {
  return element?.children.find((child) => child.name === name)
}

/** Returns the items of a list, such as each `<plugin>` of `<plugins>`. */
export function itemsOf(element: XmlElement | undefined, list: string, item: string) {
  return childrenOf(childOf(element, list), item)
}

/** Returns the elements at a path such as `build/plugins/plugin`. */
export function elementsAt(parents: readonly XmlElement[], path: string): readonly XmlElement[] {
  return path
    .split('/')
    .reduce((found, name) => found.flatMap((each) => childrenOf(each, name)), parents)
}

/** Returns the trimmed text of the first child with this name, or undefined if missing or empty. */
export function textOf(element: XmlElement | undefined, name: string): string | undefined {
  return childOf(element, name)?.text.trim() || undefined
}

/** Returns the trimmed, non-empty texts of all children with this name. */
export function textsOf(element: XmlElement | undefined, name: string): readonly string[] {
  return childrenOf(element, name).flatMap(({ text }) => text.trim() || [])
}

export type XmlOptions = {
  readonly root: string
  readonly bytesMax: number
  readonly elementsMax?: number
  /** The root's children to parse, by default all. Skipped children may be malformed inside. */
  readonly children?: readonly string[] | undefined
}

/** A parsed element. `text` excludes the text of its children. */
export type XmlElement = {
  readonly name: string
  readonly text: string
  readonly children: readonly XmlElement[]
  /** The element's attributes, or undefined if it has none. */
  readonly attributes?: Readonly<Record<string, string>>
}

/** An error for invalid XML. `detail` tells the user what is wrong and what is allowed. */
export type XmlRefusal = {
  readonly kind: 'too-large' | 'too-complex' | 'malformed'
  readonly detail: string
}

/** Nesting limit. Only a plugin's configuration in a POM can be deeper. */
const DEPTH_MAX = 100
const POM_DEPTH_MAX = 1_000

/**
 * Element limit. Parsing this many blocks the event loop for 200 ms. It allows metadata with 10,000
 * versions.
 */
const ELEMENTS_MAX = 20_000

/** A character that XML 1.0 forbids. The parser itself checks only character references. */
export const ILLEGAL_CHARACTER = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u

export const ILLEGAL_CHARACTERS = new RegExp(ILLEGAL_CHARACTER, 'gu')

function parse(source: string, isPom: boolean): Result<XmlElement, XmlRefusal> {
  const document: OpenElement = { name: '', text: '', children: [] }
  const open = [document]
  const parser = sax.parser(true)
  parser.onopentag = ({ name, attributes }) => {
    const element: OpenElement = { name, text: '', children: [] }
    if (Object.keys(attributes).length > 0) element.attributes = attributes
    open.at(-1)?.children.push(element)
    open.push(element)
  }
  parser.onclosetag = () => open.pop()
  const addText = (text: string) => {
    const element = open.at(-1)
    if (element !== undefined) element.text += text
  }
  parser.ontext = addText
  parser.oncdata = addText
  parser.onerror = (error) => {
    if (!isPom || reasonOf(error) !== 'No whitespace between attributes') throw error
    parser.resume()
  }
  try {
    parser.write(blankDeclaration(source)).close()
  } catch (error) {
    const reason = reasonOf(error)
    if (reason === 'Invalid character entity') return malformed(UNKNOWN_ENTITY)
    return malformed(`is not well-formed XML: ${reason?.replace(/\.$/, '')}`)
  }
  const [root] = document.children
  return root === undefined ? malformed('has no root element') : ok(root)
}

/** The errors of `sax` have no codes. */
function reasonOf(error: unknown): string | undefined {
  return error instanceof Error ? error.message.split('\n')[0] : undefined
}

const UNKNOWN_ENTITY =
  'uses an entity (&…;) that Maven does not know: Maven ignores entities declared in a DOCTYPE'

type OpenElement = {
  readonly name: string
  text: string
  readonly children: OpenElement[]
  attributes?: Readonly<Record<string, string>>
}

/**
 * Removes the DOCTYPE and the root's unwanted children, and enforces the depth and element limits,
 * in one pass. The parser has no limits of its own.
 */
function prune(
  source: string,
  elementsMax: number,
  children: readonly string[] | undefined,
  isPom: boolean,
): Result<string, XmlRefusal> {
  if (!isPom && ILLEGAL_CHARACTER.test(source))
    return malformed('contains a character that XML does not allow')
  const depthMax = isPom ? POM_DEPTH_MAX : DEPTH_MAX
  let depth = 0
  let elementCount = 0
  let textStart = 0
  // The output is `pruned`, followed by the source from `keptFrom` on.
  let pruned = ''
  let keptFrom = 0
  let isSkipping = false
  let end = 0
  for (let start = source.indexOf('<'); start >= 0; start = source.indexOf('<', end)) {
    const kind = kindAt(source, start)
    if (kind === 'declaration') return malformed('has a misplaced <!…')
    end = endOfMarkup(source, start, kind)
    if (end < 0) return malformed('ends inside markup')
    if (depth === 0 && hasText(source, textStart, start)) return malformed(TEXT_OUTSIDE)
    textStart = end
    if (kind === 'document-type') {
      if (elementCount > 0) return malformed('has a DOCTYPE after the start of its root element')
      pruned += source.slice(keptFrom, start)
      keptFrom = end
    } else if (kind === 'open') {
      const isSelfClosing = source.endsWith('/>', end)
      if (depth === 0 && elementCount > 0) return malformed('has more than one root element')
      const isFiltered = depth === 1 && children !== undefined
      if (isFiltered && !children.includes(tagName(source, start))) {
        pruned += source.slice(keptFrom, start)
        keptFrom = end
        isSkipping = !isSelfClosing
      }
      if (!isSkipping) elementCount++
      if (!isSelfClosing) depth++
    } else if (kind === 'close') {
      depth--
      if (depth < 0) return malformed('has an unmatched closing tag')
      if (depth === 1 && isSkipping) {
        keptFrom = end
        isSkipping = false
      }
    }
    if (depth > depthMax || elementCount > elementsMax) {
      return xmlError(
        'too-complex',
        `The document has more than ${elementsMax} elements, or nests them more than ${depthMax} deep.`,
      )
    }
  }
  if (hasText(source, textStart, source.length)) return malformed(TEXT_OUTSIDE)
  return isSkipping ? malformed('ends inside an element') : ok(pruned + source.slice(keptFrom))
}

const TEXT_OUTSIDE = 'has text outside its root element'

/**
 * The kinds of markup that begin with `<`. `declaration` is any other `<!…`. Comments, CDATA
 * sections, processing instructions and the DOCTYPE may contain text that looks like tags.
 */
type Markup =
  'open' | 'close' | 'comment' | 'cdata' | 'instruction' | 'document-type' | 'declaration'

/** Classifies the markup at `start`. It allocates nothing, because a POM has hundreds of tags. */
function kindAt(source: string, start: number): Markup {
  switch (source[start + 1]) {
    case '/':
      return 'close'
    case '?':
      return 'instruction'
    case '!':
      if (source.startsWith('--', start + 2)) return 'comment'
      if (source.startsWith('[CDATA[', start + 2)) return 'cdata'
      return source.startsWith('DOCTYPE', start + 2) ? 'document-type' : 'declaration'
    default:
      return 'open'
  }
}

/** Returns the index after the markup at `start`, or -1 if it is not closed. */
function endOfMarkup(source: string, start: number, kind: Markup): number {
  switch (kind) {
    case 'comment':
      return indexAfter(source, '-->', start + '<!--'.length)
    case 'cdata':
      return indexAfter(source, ']]>', start + '<![CDATA['.length)
    case 'instruction':
      return indexAfter(source, '?>', start + '<?'.length)
    case 'document-type':
      return endOfDocumentType(source, start)
    default:
      return endOfTag(source, start)
  }
}

function tagName(source: string, start: number): string {
  NAME.lastIndex = start + 1
  return NAME.exec(source)?.[0] ?? ''
}

const NAME = /[^\s/>]*/y

function hasText(source: string, start: number, end: number): boolean {
  return source.slice(start, end).trim() !== ''
}

/** Returns the index after the next occurrence of `closing`, or -1. */
function indexAfter(source: string, closing: string, from: number): number {
  const at = source.indexOf(closing, from)
  return at < 0 ? -1 : at + closing.length
}

/** Returns the index after the first `>` outside an attribute value, or -1. */
function endOfTag(source: string, start: number): number {
  for (let at = start; at >= 0;) {
    END_OR_QUOTE.lastIndex = at
    if (!END_OR_QUOTE.test(source)) return -1
    const end = END_OR_QUOTE.lastIndex
    const found = source.charAt(end - 1)
    if (found === '>') return end
    at = indexAfter(source, found, end)
  }
  return -1
}

const END_OR_QUOTE = /[>"']/g

/** Returns the index after the first `>` outside the DOCTYPE's internal subset (`[…]`), or -1. */
function endOfDocumentType(source: string, start: number): number {
  let isInSubset = false
  for (let at = start + 1; at >= 0;) {
    DELIMITER.lastIndex = at
    const [delimiter] = DELIMITER.exec(source) ?? []
    const end = DELIMITER.lastIndex
    if (delimiter === undefined) return -1
    if (delimiter === '>' && !isInSubset) return end
    if (delimiter === '[' || delimiter === ']') isInSubset = delimiter === '['
    const closing = CLOSING.get(delimiter)
    at = closing === undefined ? end : indexAfter(source, closing, end)
  }
  return -1
}

const DELIMITER = /<!--|<\?|["'[\]>]/g

/** Closing delimiters of the markup that may contain any character, by opening delimiter. */
const CLOSING = new Map([
  ['<!--', '-->'],
  ['<?', '?>'],
  ['"', '"'],
  ["'", "'"],
])

/**
 * Decodes a document. As in Maven, the encoding comes from the first bytes or the XML declaration,
 * and defaults to UTF-8. Invalid bytes become replacement characters.
 */
export function decodeXml(bytes: Uint8Array): string {
  return decodeUserText(bytes, encodingOf(bytes))
}

/** Decodes a document in pieces for the parser. The first piece must contain any declaration. */
export class XmlDecoder {
  #decoder: TextDecoder | undefined

  decode(piece: Uint8Array): string {
    if (this.#decoder !== undefined) return this.#decoder.decode(piece, { stream: true })
    this.#decoder = new TextDecoder(encodingOf(piece))
    return blankDeclaration(this.decode(piece))
  }
}

/** Bytes searched for the encoding. The XML declaration comes first, and is much shorter. */
const DECLARATION_BYTES_MAX = 200

/** Also accepts Java's spellings, such as `ISO8859_15`, `EUC_JP` and `MS949`. */
function encodingOf(bytes: Uint8Array): string {
  const start = String.fromCharCode(...bytes.subarray(0, DECLARATION_BYTES_MAX))
  const [, name = ''] = /^<\?xml[^>]*\sencoding\s*=\s*["']([\w-]+)/.exec(start) ?? []
  const label = name.replaceAll('_', '-').replace(/^(ms|cp)(?=\d)/i, 'windows-')
  const standard = sniffEncoding(bytes, { xml: true, defaultEncoding: '' })
  return standard || sniffEncoding(bytes, { xml: true, transportLayerEncodingLabel: label })
}

/** Maven cannot read a document that declares UTF-16 in single bytes, as .NET often writes it. */
function isFalselyUtf16(bytes: Uint8Array, source: string): boolean {
  const isSingleByte = bytes[1] === source.charCodeAt(1)
  return isSingleByte && /^<\?xml[^>]*\sencoding\s*=\s*["']utf-16/i.test(source)
}

function malformed(problem: string): { readonly ok: false; readonly error: XmlRefusal } {
  return xmlError('malformed', `The document ${problem}.`)
}

function xmlError(
  kind: XmlRefusal['kind'],
  detail: string,
): { readonly ok: false; readonly error: XmlRefusal } {
  return err({ kind, detail })
}
