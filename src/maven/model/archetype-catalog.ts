/** Reads and writes `archetype-catalog.xml`, from which wizards offer project templates. */
import sax from 'sax'
import type { LayoutPath } from './layout.ts'
import { escapeXml } from './pom.ts'
import { ILLEGAL, xmlDecoder } from './xml.ts'

export const ARCHETYPE_CATALOG = 'archetype-catalog.xml'

export const ARCHETYPE_PACKAGING = 'maven-archetype'

const FIELDS = ['groupId', 'artifactId', 'version', 'repository', 'description'] as const

type Field = (typeof FIELDS)[number]

export type Archetype = Readonly<Partial<Record<Field, string>>>

/** Also true for the catalog's checksum files. */
export function isArchetypeCatalog(layout: LayoutPath): boolean {
  return (layout.kind === 'checksum' ? layout.target : layout).path === ARCHETYPE_CATALOG
}

export const CATALOG_START =
  '<?xml version="1.0" encoding="UTF-8"?>\n<archetype-catalog>\n  <archetypes>\n'

export const CATALOG_END = '  </archetypes>\n</archetype-catalog>\n'

const ILLEGAL_CHARACTERS = new RegExp(ILLEGAL, 'gu')

export function renderArchetype(archetype: Archetype): string {
  const lines = FIELDS.flatMap((name) => {
    const value = archetype[name]?.replace(ILLEGAL_CHARACTERS, '')
    return value ? `      <${name}>${escapeXml(value)}</${name}>\n` : []
  })
  return `    <archetype>\n${lines.join('')}    </archetype>\n`
}

/** The elements around an archetype's fields. */
const ENTRY_PATH = ['archetype-catalog', 'archetypes', 'archetype']

/** Parses a catalog as a stream, and stops at its first error. Entities are not expanded. */
export class CatalogParser {
  readonly #parser = sax.parser(true)
  readonly #open: string[] = []
  #entry: Partial<Record<Field, string>> = {}
  #text = ''
  #complete: Archetype[] = []
  #decoder: ReturnType<typeof xmlDecoder>
  #hasFailed = false

  constructor() {
    const addText = (text: string) => {
      this.#text += text
    }
    this.#parser.ontext = addText
    this.#parser.oncdata = addText
    this.#parser.onopentag = ({ name }) => {
      if (this.#open.push(name) > DEPTH_MAX) throw new Error('The catalog is nested too deeply')
      this.#text = ''
    }
    this.#parser.onclosetag = () => this.#closeElement()
    this.#parser.onerror = (error) => {
      throw error
    }
  }

  /** Returns the archetypes that end in this piece. */
  write(piece: Uint8Array): readonly Archetype[] {
    if (this.#hasFailed) return []
    this.#complete = []
    try {
      this.#decoder ??= xmlDecoder(piece) ?? new TextDecoder('utf-8')
      this.#parser.write(this.#decoder.decode(piece, { stream: true }))
    } catch {
      this.#hasFailed = true
    }
    return this.#complete
  }

  #closeElement(): void {
    const isInEntry = ENTRY_PATH.every((name, depth) => this.#open[depth] === name)
    const name = this.#open.pop()
    if (!isInEntry) return
    const field = FIELDS.find((each) => each === name)
    if (this.#open.length === ENTRY_PATH.length && field) this.#entry[field] = this.#text.trim()
    if (this.#open.length >= ENTRY_PATH.length) return
    const { groupId, artifactId, version } = this.#entry
    if (groupId && artifactId && version) this.#complete.push(this.#entry)
    this.#entry = {}
  }
}

/** Catalogs of old plugins also have lists of goals and properties. */
const DEPTH_MAX = 10
