/**
 * XML from outside: uploads, other repositories. A document is parsed only when it is known to be
 * small and shallow, and without its document type: like Maven, this ignores entities that are
 * declared there, so none is ever expanded (CVE-2020-29436).
 */
import sax from 'sax'
import { err, ok, type Result } from '../../base/result.ts'

/** Reads the document whose root element is `<root>`. */
export function parseXml(
  bytes: Uint8Array,
  { root, bytesMax, children, elementsMax = ELEMENTS_MAX }: XmlOptions,
): Result<XmlElement, XmlRefusal> {
  if (bytes.length > bytesMax) {
    return refuse('too-large', `The document has ${bytes.length} bytes; the limit is ${bytesMax}.`)
  }
  const source = decodeXml(bytes)
  if (source === undefined) return malformed('declares UTF-16 but uses another encoding')
  const pruned = prune(source, elementsMax, children)
  if (!pruned.ok) return pruned
  const element = parse(pruned.value)
  if (!element.ok || element.value.name === root) return element
  return malformed(`does not have the root element <${root}>`)
}

/** The children of that name, in order; none for an undefined element. */
export function childrenOf(element: XmlElement | undefined, name: string): readonly XmlElement[] {
  return element?.children.filter((child) => child.name === name) ?? []
}

/** The trimmed text of the first child of that name; undefined when it is missing or empty. */
export function textOf(element: XmlElement | undefined, name: string): string | undefined {
  const child = element?.children.find((each) => each.name === name)
  return child?.text.trim() || undefined
}

/** The texts of all children of that name, as `textOf` has them. */
export function textsOf(element: XmlElement | undefined, name: string): readonly string[] {
  return childrenOf(element, name).flatMap(({ text }) => text.trim() || [])
}

export type XmlOptions = {
  readonly root: string
  readonly bytesMax: number
  readonly elementsMax?: number
  /** The root's children to read; all if absent. The others may even be malformed inside. */
  readonly children?: readonly string[]
}

/** `text` excludes that of its children. */
export type XmlElement = {
  readonly name: string
  readonly text: string
  readonly children: readonly XmlElement[]
  /** Absent when it has none. */
  readonly attributes?: Readonly<Record<string, string>>
}

/** `detail` says what is wrong and what is allowed, for the user to read. */
export type XmlRefusal = {
  readonly kind: 'too-large' | 'too-complex' | 'malformed'
  readonly detail: string
}

/** No POM nests its configuration half as deep. */
const DEPTH_MAX = 100

/**
 * Reading this many holds up the node's only thread for a fifth of a second. Metadata with 10,000
 * versions are read.
 */
const ELEMENTS_MAX = 20_000

/** Not an XML 1.0 character. The parser checks only those that are spelled as references. */
export const ILLEGAL = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u

function parse(source: string): Result<XmlElement, XmlRefusal> {
  const document: OpenElement = { name: '', text: '', children: [] }
  const open = [document]
  const strict = sax.parser(true)
  strict.onopentag = ({ name, attributes }) => {
    const element: OpenElement = { name, text: '', children: [] }
    if (Object.keys(attributes).length > 0) element.attributes = attributes
    open.at(-1)?.children.push(element)
    open.push(element)
  }
  strict.onclosetag = () => open.pop()
  strict.ontext = strict.oncdata = (text) => {
    const element = open.at(-1)
    if (element !== undefined) element.text += text
  }
  strict.onerror = (error) => {
    throw error
  }
  try {
    strict.write(source).close()
  } catch (error) {
    const [reason] = error instanceof Error ? error.message.split('\n') : []
    if (reason === 'Invalid character entity') return malformed(UNKNOWN_ENTITY)
    return malformed(`is not well-formed XML: ${reason?.replace(/\.$/, '')}`)
  }
  const [root] = document.children
  return root === undefined ? malformed('has no root element') : ok(root)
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
 * The source without its document type and without the root's children that are not read. The
 * parser has no limits of its own, so its input is bounded here, in one pass.
 */
function prune(
  source: string,
  elementsMax: number,
  children?: readonly string[],
): Result<string, XmlRefusal> {
  if (ILLEGAL.test(source)) return malformed('contains a character that XML does not allow')
  let depth = 0
  let elements = 0
  let textStart = 0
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
      if (elements > 0) return malformed('has a DOCTYPE after the start of its root element')
      pruned += source.slice(keptFrom, start)
      keptFrom = end
    } else if (kind === 'open') {
      const isEmpty = source[end - 2] === '/'
      if (depth === 0 && elements > 0) return malformed('has more than one root element')
      if (depth === 1 && children && !children.includes(tagName(source, start))) {
        pruned += source.slice(keptFrom, start)
        keptFrom = end
        isSkipping = !isEmpty
      }
      if (!isSkipping) elements++
      if (!isEmpty) depth++
    } else if (kind === 'close') {
      depth--
      if (depth < 0) return malformed('has an unmatched closing tag')
      if (depth === 1 && isSkipping) {
        keptFrom = end
        isSkipping = false
      }
    }
    if (depth > DEPTH_MAX || elements > elementsMax) {
      return refuse(
        'too-complex',
        `The document has more than ${elementsMax} elements, or nests them more than ${DEPTH_MAX} deep.`,
      )
    }
  }
  if (hasText(source, textStart, source.length)) return malformed(TEXT_OUTSIDE)
  return isSkipping ? malformed('ends inside an element') : ok(pruned + source.slice(keptFrom))
}

const TEXT_OUTSIDE = 'has text outside its root element'

/** Markup begins with `<`: a tag, or something that may contain text that looks like one. */
type Markup =
  | 'open'
  | 'close'
  | 'comment'
  | 'characters'
  | 'instruction'
  | 'document-type'
  | 'declaration'

/** A POM has hundreds of tags, so this allocates nothing. */
function kindAt(source: string, start: number): Markup {
  switch (source[start + 1]) {
    case '/':
      return 'close'
    case '?':
      return 'instruction'
    case '!':
      if (source.startsWith('--', start + 2)) return 'comment'
      if (source.startsWith('[CDATA[', start + 2)) return 'characters'
      return source.startsWith('DOCTYPE', start + 2) ? 'document-type' : 'declaration'
    default:
      return 'open'
  }
}

/** Negative when it does not end. */
function endOfMarkup(source: string, start: number, kind: Markup): number {
  switch (kind) {
    case 'comment':
      return endOf(source, '-->', start + '<!--'.length)
    case 'characters':
      return endOf(source, ']]>', start + '<![CDATA['.length)
    case 'instruction':
      return endOf(source, '?>', start + '<?'.length)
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

function endOf(source: string, closing: string, from: number): number {
  const at = source.indexOf(closing, from)
  return at < 0 ? -1 : at + closing.length
}

/** At the first `>` that is not in an attribute's value. */
function endOfTag(source: string, start: number): number {
  for (let at = start; at >= 0; ) {
    END_OR_QUOTE.lastIndex = at
    if (!END_OR_QUOTE.test(source)) return -1
    const end = END_OR_QUOTE.lastIndex
    const found = source.charAt(end - 1)
    if (found === '>') return end
    at = endOf(source, found, end)
  }
  return -1
}

const END_OR_QUOTE = /[>"']/g

/** At the first `>` outside of the brackets that may hold declarations. */
function endOfDocumentType(source: string, start: number): number {
  let isWithin = false
  for (let at = start + 1; at >= 0; ) {
    MARK.lastIndex = at
    const [mark] = MARK.exec(source) ?? []
    const end = MARK.lastIndex
    if (mark === undefined || (mark === '>' && !isWithin)) return mark === undefined ? -1 : end
    if (mark === '[' || mark === ']') isWithin = mark === '['
    const closing = CLOSING.get(mark)
    at = closing === undefined ? end : endOf(source, closing, end)
  }
  return -1
}

const MARK = /<!--|<\?|["'[\]>]/g

/** The end marks of markup that may contain any character. */
const CLOSING = new Map([
  ['<!--', '-->'],
  ['<?', '?>'],
  ['"', '"'],
  ["'", "'"],
])

/**
 * Decodes as Maven does: by the first bytes, then by the declared encoding, then as UTF-8.
 * Undecodable letters become replacement characters, since only ASCII matters here. Undefined when
 * the document claims to be UTF-16 and is not.
 */
export function decodeXml(bytes: Uint8Array): string | undefined {
  return xmlDecoder(bytes)?.decode(bytes)
}

/** Creates the decoder for a document that begins with these bytes. */
export function xmlDecoder(bytes: Uint8Array): TextDecoder | undefined {
  const [first, second] = bytes
  const isWide = WIDE.find(({ start }) => start[0] === first && start[1] === second)
  if (isWide !== undefined) return new TextDecoder(isWide.encoding)
  const start = UTF_8.decode(bytes.subarray(0, 200))
  const declared = /^<\?xml[^>]*?\sencoding\s*=\s*["']([\w.-]+)["']/.exec(start)?.[1]
  const decoder = decoderOf(declared ?? 'utf-8')
  return decoder.encoding.startsWith('utf-16') ? undefined : decoder
}

const UTF_8 = new TextDecoder('utf-8')

/** The byte order mark, or a `<`, in two bytes. */
const WIDE = [
  { encoding: 'utf-16le', start: [0xff, 0xfe] },
  { encoding: 'utf-16be', start: [0xfe, 0xff] },
  { encoding: 'utf-16le', start: [0x3c, 0] },
  { encoding: 'utf-16be', start: [0, 0x3c] },
]

/** Java writes some names in its own way: `ISO8859_15`. */
function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding.replace(/^(iso8859)_/i, '$1-'))
  } catch {
    return new TextDecoder('utf-8')
  }
}

function malformed(problem: string): { readonly ok: false; readonly error: XmlRefusal } {
  return refuse('malformed', `The document ${problem}.`)
}

function refuse(
  kind: XmlRefusal['kind'],
  detail: string,
): { readonly ok: false; readonly error: XmlRefusal } {
  return err({ kind, detail })
}
