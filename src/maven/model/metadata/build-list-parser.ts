import sax from 'sax'
import { err, ok, type Result } from '../../../base/result.ts'
import { compareText, errorMessage } from '../../../base/text.ts'
import { checksumExtension } from '../checksum.ts'
import { endingOf } from '../coordinates.ts'
import { ILLEGAL_CHARACTER, XmlDecoder, type XmlElement } from '../xml.ts'
import type { Metadata, SnapshotVersion } from './metadata.ts'
import { extractMetadata, parseSnapshotVersion } from './metadata-hint.ts'

/** Builds kept per file kind. Older builds are the fallback while the newest are blocked. */
const BUILDS_MAX = 10

/**
 * Limit on the entries in the result. At five elements per entry, the result stays within the
 * element limit of `parseXml`.
 */
const ENTRIES_MAX = 3_900

/** Limit on elements held in memory. Real metadata has about twenty besides its entries. */
const ELEMENTS_MAX = 1_000

/**
 * Length limits for one value, and for all text since the last opening tag, which may include a
 * licence comment.
 */
const VALUE_LENGTH_MAX = 512
const TEXT_SINCE_TAG_LENGTH_MAX = 64 * 1_024

type OpenElement = {
  readonly name: string
  text: string
  readonly children: XmlElement[]
  /** The parser's element count when this element was opened. */
  readonly elementsBefore: number
}

/** A `<snapshotVersion>` entry. `order` sorts the entries of one file kind by age. */
type Entry = { readonly file: SnapshotVersion; readonly order: string }

/**
 * Parses a SNAPSHOT's metadata as a stream, and keeps only the newest builds of each file kind.
 * GitHub Packages lists every file and checksum of every build. Declared entities are not expanded.
 */
export class BuildListParser {
  readonly #parser = sax.parser(true)
  readonly #document: OpenElement = { name: '', text: '', children: [], elementsBefore: 0 }
  readonly #openElements = [this.#document]
  /** Entries by file kind, newest first. */
  readonly #entries = new Map<string, Entry[]>()
  readonly #decoder = new XmlDecoder()
  #elementCount = 0
  #lastTagPosition = 0
  #error: string | undefined

  constructor() {
    this.#parser.onopentag = ({ name }) => this.#openElement(name)
    this.#parser.onclosetag = () => this.#closeElement()
    this.#parser.ontext = (text) => this.#addText(text)
    this.#parser.oncdata = (text) => this.#addText(text)
    this.#parser.onerror = (error) => {
      throw error
    }
  }

  /** Parses the next piece. The first piece must contain the XML declaration, if there is one. */
  write(piece: Uint8Array): void {
    this.#runUnlessFailed(() => {
      this.#parser.write(this.#decoder.decode(piece))
      const lengthSinceTag = this.#parser.position - this.#lastTagPosition
      if (lengthSinceTag > TEXT_SINCE_TAG_LENGTH_MAX)
        throw new Error('A tag or text node is too long')
    })
  }

  /** Finishes parsing, and returns the metadata or an error message. */
  end(): Result<Metadata, string> {
    this.#runUnlessFailed(() => this.#parser.close())
    if (this.#error !== undefined) return err(this.#error)
    const [root] = this.#document.children
    if (root?.name !== 'metadata') return err('Its root element is not <metadata>')
    const buildsPerKind = Math.floor(ENTRIES_MAX / this.#entries.size)
    const kept = [...this.#entries.values()].flatMap((entries) => entries.slice(0, buildsPerKind))
    return ok({ ...extractMetadata(root), snapshotVersions: kept.map(({ file }) => file) })
  }

  #runUnlessFailed(step: () => void): void {
    if (this.#error !== undefined) return
    try {
      step()
    } catch (cause) {
      this.#error = errorMessage(cause).replace(/\n.*/s, '')
    }
  }

  #openElement(name: string): void {
    this.#lastTagPosition = this.#parser.position
    this.#openElements.push({ name, text: '', children: [], elementsBefore: this.#elementCount })
    this.#elementCount += 1
    if (this.#elementCount > ELEMENTS_MAX) throw new Error('It has too many unknown elements')
  }

  #addText(text: string): void {
    const element = this.#openElements.at(-1) ?? this.#document
    if (ILLEGAL_CHARACTER.test(text))
      throw new Error('It contains a character that XML does not allow')
    element.text += text.trim()
    if (element.text.length > VALUE_LENGTH_MAX) throw new Error('A value is too long')
  }

  #closeElement(): void {
    const element = this.#openElements.pop()
    if (element?.name === 'snapshotVersion') {
      this.#elementCount = element.elementsBefore
      for (const file of parseSnapshotVersion(element)) this.#keep(file)
    } else if (element !== undefined) {
      this.#openElements.at(-1)?.children.push(element)
    }
  }

  #keep(file: SnapshotVersion): void {
    const kind = endingOf(file)
    // `checksumExtension` takes a path, so the ending needs some name before it.
    const isChecksum = checksumExtension(`file${kind}`) !== undefined
    if (isChecksum) return
    const entries = [{ file, order: sortKeyOf(file) }, ...(this.#entries.get(kind) ?? [])]
    entries.sort((a, b) => compareText(b.order, a.order))
    this.#entries.set(kind, entries.slice(0, BUILDS_MAX))
    if (this.#entries.size > ENTRIES_MAX)
      throw new Error('The metadata lists too many combinations of classifier and extension')
  }
}

/** Digits of the longest build number that `sortKeyOf` matches. */
export const BUILD_NUMBER_DIGITS = 15

/** Returns a key that sorts builds by their timestamp, and then by their build number. */
function sortKeyOf({ value, updated }: SnapshotVersion): string {
  const [, timestamp = updated, number = ''] = /(\d{8}\.\d{6})-(\d{1,15})$/.exec(value) ?? []
  return timestamp.replace('.', '') + number.padStart(BUILD_NUMBER_DIGITS, '0')
}
