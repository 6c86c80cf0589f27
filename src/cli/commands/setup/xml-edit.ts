/** Edits an XML document as text, preserving comments, order and whitespace. */

import sax from 'sax'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { blankDeclaration } from '../../../base/xml-declaration.ts'

export type XmlElement = {
  readonly name: string
  readonly children: XmlElement[]
  text: string
  /** Document offsets: `start` is at the element's first `<`, and `end` is after its last `>`. */
  readonly start: number
  end: number
}

/** Parses a document and returns its root element. The error is a phrase to embed in a message. */
export function parseXml(xml: string): Result<XmlElement, string> {
  const parser = sax.parser(true)
  const document: XmlElement = { name: '', children: [], text: '', start: 0, end: xml.length }
  const openElements = [document]
  const addText = (text: string) => {
    const current = openElements.at(-1)
    if (current !== undefined) current.text += text
  }
  parser.ontext = addText
  parser.oncdata = addText
  parser.onopentag = ({ name }) => {
    const element = { name, children: [], text: '', start: parser.startTagPosition - 1, end: 0 }
    openElements.at(-1)?.children.push(element)
    openElements.push(element)
  }
  parser.onclosetag = () => {
    const element = openElements.pop()
    if (element !== undefined) element.end = parser.position
  }
  parser.onerror = (error) => {
    throw error
  }
  try {
    // The text was decoded as Latin-1, so a UTF-8 byte order mark appears as three characters.
    parser.write(blankDeclaration(xml.replace(/^\xef\xbb\xbf/, '   '))).close()
  } catch (cause) {
    return err(`line ${parser.line + 1}: ${errorMessage(cause).split('\n')[0]}`)
  }
  const [root] = document.children
  return root === undefined ? err('it contains no XML element') : ok(root)
}

export function childOf({ children }: XmlElement, name: string): XmlElement | undefined {
  return children.find((child) => child.name === name)
}

/** Appends XML lines to an element, indented one level deeper than the element. */
export function append(xml: string, parent: XmlElement, lines: readonly string[]): string {
  const { name, start, end } = parent
  const lineEnd = lineEndOf(xml)
  const indent = indentAt(xml, start)
  const added = lines.map((line) => `${lineEnd}${indent}  ${line}`).join('')
  const before = withoutEndTag(xml.slice(0, end))
  return `${before}${added}${lineEnd}${indent}</${name}>${xml.slice(end)}`
}

/**
 * Removes the final end tag and the whitespace before it. A final self-closing tag becomes a start
 * tag instead.
 */
function withoutEndTag(xml: string): string {
  if (xml.endsWith('/>')) return `${xml.slice(0, -'/>'.length)}>`
  return xml.slice(0, xml.lastIndexOf('</')).replace(/[ \t\r\n]+$/, '')
}

/** Replaces or adds a text-only child. `content` must already be escaped. */
export function setChild(xml: string, parent: XmlElement, name: string, content: string): string {
  const line = `<${name}>${content}</${name}>`
  const child = childOf(parent, name)
  if (child === undefined) return append(xml, parent, [line])
  return replace(xml, child, line)
}

/** Inserts XML lines before an element, with the same indentation. */
export function insertBefore(xml: string, { start }: XmlElement, lines: readonly string[]): string {
  const gap = lineEndOf(xml) + indentAt(xml, start)
  return xml.slice(0, start) + lines.join(gap) + gap + xml.slice(start)
}

/** Comments out an element. Consecutive dashes are separated, because XML comments forbid them. */
export function commentOut(xml: string, { start, end }: XmlElement, note: string): string {
  const text = `${note}: ${xml.slice(start, end)}`.replace(/-(?=-)/g, '- ')
  return `${xml.slice(0, start)}<!-- ${text} -->${xml.slice(end)}`
}

/** Comments out an element, and inserts XML lines after it. */
export function supersede(
  xml: string,
  element: XmlElement,
  lines: readonly string[],
  note: string,
): string {
  const gap = lineEndOf(xml) + indentAt(xml, element.start)
  const added = xml.slice(0, element.end) + gap + lines.join(gap) + xml.slice(element.end)
  return commentOut(added, element, note)
}

type Span = Pick<XmlElement, 'start' | 'end'>

type CommentedOut = Span & { readonly xml: string; readonly element: XmlElement }

/**
 * Finds the comments that `commentOut` created with this note. Skips comments that fail to parse.
 */
export function findCommentedOut(xml: string, note: string): readonly CommentedOut[] {
  const comments = xml.matchAll(new RegExp(`<!-- ${note}: (.*?) -->`, 'gs'))
  return [...comments].flatMap((match) => {
    const [comment, content = ''] = match
    const start = match.index
    const original = content.replace(/- (?=-)/g, '-')
    const element = parseXml(original)
    if (!element.ok) return []
    return { start, end: start + comment.length, xml: original, element: element.value }
  })
}

export function replace(xml: string, { start, end }: Span, replacement: string): string {
  return xml.slice(0, start) + replacement + xml.slice(end)
}

/** Removes an element, with the line break and the indentation before it. */
export function remove(xml: string, { start, end }: XmlElement): string {
  return xml.slice(0, start).replace(/(?:\r?\n)?[ \t]*$/, '') + xml.slice(end)
}

function lineEndOf(xml: string): string {
  return xml.includes('\r\n') ? '\r\n' : '\n'
}

function indentAt(xml: string, offset: number): string {
  const lineStart = xml.lastIndexOf('\n', offset) + 1
  return /^[ \t]*/.exec(xml.slice(lineStart, offset))?.[0] ?? ''
}
