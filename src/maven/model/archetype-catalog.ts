/**
 * Reads and writes `archetype-catalog.xml`, the list of project templates that IDE wizards offer.
 */
import sax from 'sax'
import type { LayoutPath } from './layout.ts'
import { escapeXml } from './pom.ts'
import { ILLEGAL_CHARACTERS, XmlDecoder } from './xml.ts'

export const ARCHETYPE_CATALOG = 'archetype-catalog.xml'

export const ARCHETYPE_PACKAGING = 'maven-archetype'

const FIELDS = ['groupId', 'artifactId', 'version', 'repository', 'description'] as const

type Field = (typeof FIELDS)[number]

export type Archetype = Readonly<Partial<Record<Field, string>>>

/** Reports whether the path is the catalog or one of its checksum files. */
export function isArchetypeCatalog(layout: LayoutPath): boolean {
  return (layout.kind === 'checksum' ? layout.target : layout).path === ARCHETYPE_CATALOG
}

export const CATALOG_START =
  '<?xml version="1.0" encoding="UTF-8"?>\n<archetype-catalog>\n  <archetypes>\n'

export const CATALOG_END = '  </archetypes>\n</archetype-catalog>\n'

export function renderArchetype(archetype: Archetype): string {
  const lines = FIELDS.flatMap((name) => {
    const value = archetype[name]?.replace(ILLEGAL_CHARACTERS, '')
    return value ? `      <${name}>${escapeXml(value)}</${name}>\n` : []
  })
  return `    <archetype>\n${lines.join('')}    </archetype>\n`
}

/** Path from the root element to an archetype entry. */
const ENTRY_PATH = ['archetype-catalog', 'archetypes', 'archetype']

/** Parses a catalog as a stream, and stops at its first error. Entities are not expanded. */
export class CatalogParser {
  readonly #parser = sax.parser(true)
  readonly #openElements: string[] = []
  #entry: Partial<Record<Field, string>> = {}
  #text = ''
  #completed: Archetype[] = []
  readonly #decoder = new XmlDecoder()
  #hasFailed = false

  constructor() {
    const addText = (text: string) => {
      this.#text += text
    }
    this.#parser.ontext = addText
    this.#parser.oncdata = addText
    this.#parser.onopentag = ({ name }) => {
      this.#openElements.push(name)
      if (this.#openElements.length > DEPTH_MAX) throw new Error('The catalog is nested too deeply')
      this.#text = ''
    }
    this.#parser.onclosetag = () => this.#closeElement()
    this.#parser.onerror = (error) => {
      throw error
    }
  }

  /** Parses the next piece of the document, and returns the archetypes that it completes. */
  write(piece: Uint8Array): readonly Archetype[] {
    if (this.#hasFailed) return []
    this.#completed = []
    try {
      this.#parser.write(this.#decoder.decode(piece))
    } catch {
      this.#hasFailed = true
    }
    return this.#completed
  }

  #closeElement(): void {
    const isInEntry = ENTRY_PATH.every((name, depth) => this.#openElements[depth] === name)
    const name = this.#openElements.pop()
    if (!isInEntry) return
    const isEntry = this.#openElements.length < ENTRY_PATH.length
    const isChildOfEntry = this.#openElements.length === ENTRY_PATH.length
    if (isEntry) this.#finishEntry()
    else if (isChildOfEntry) this.#setField(name)
  }

  #setField(name: string | undefined): void {
    const field = FIELDS.find((each) => each === name)
    if (field) this.#entry[field] = this.#text.trim()
  }

  #finishEntry(): void {
    const { groupId, artifactId, version } = this.#entry
    if (groupId && artifactId && version) this.#completed.push(this.#entry)
    this.#entry = {}
  }
}

/** Nesting limit. It leaves room for the goal and property lists in catalogs of old plugins. */
const DEPTH_MAX = 10
