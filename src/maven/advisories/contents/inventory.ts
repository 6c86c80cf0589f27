/** Lists what a jar, war, ear or zip says of the libraries in it. Looks nothing up. */
import type { Inventory } from '../../../api-types/contents.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { parseSbom } from '../../dependencies/lists/sbom-list.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { decodeXml } from '../../model/xml.ts'
import { type Archive, ArchiveReader, type Inflate, Unreadable } from './archive.ts'
import { isIndexable, ownAmong, packageOf } from './names.ts'

export type InventoryParts = {
  readonly inflate: Inflate
  /** Lets other work of the process run. */
  readonly pause: () => Promise<void>
}

/** The endings of Java's archives, and of those of servers that load plugins. */
export const ARCHIVE = /\.(?:[jwerasnkp]ar|[hj]pi|zip)$/i

/** A jar in a jar in a war in an ear in a zip. */
const DEPTH_MAX = 4

/** Of nested archives, `pom.properties` and SBOMs together. Application servers have 1,500. */
const ENTRIES_MAX = 5_000

/** A file may unpack to this much, and to a multiple of its size: each level is read once. */
const UNPACKED_BYTES_MAX = 256 * 1_024 * 1_024
const UNPACKED_FACTOR = 16

const PROPERTIES_BYTES_MAX = 64 * 1_024
const EMBEDDED_POM_BYTES_MAX = 256 * 1_024

/** One with all licence texts, as the plugin for Maven can write it. */
export const SBOM_BYTES_MAX = 8 * 1_024 * 1_024

/** More than any jar that was not made to have them. */
const PACKAGES_MAX = 500
const NAME_LENGTH_MAX = 400
const GAPS_MAX = 20

/** Parsed within a few milliseconds. */
const ENTRIES_PER_TURN = 4_000

const PROPERTIES = /(?:^|\/)META-INF\/maven\/[^/]+\/[^/]+\/pom\.properties$/

/** Where Spring Boot and the plugins of CycloneDX put one. */
const SBOM = /(?:^|\/)META-INF\/sbom\/[^/]+\.(?:json|xml)$/

/** What is damaged or over a limit becomes a gap. Rejects only when `archive.read` does. */
export async function takeInventory(
  parts: InventoryParts,
  name: string,
  archive: Archive,
): Promise<Inventory> {
  const bytesMax = UNPACKED_BYTES_MAX + UNPACKED_FACTOR * archive.sizeBytes
  return new Scan(new ArchiveReader(parts.inflate, bytesMax), parts.pause, name).run(archive)
}

/** The Maven components of an SBOM, without those for tests. Undefined when it is no SBOM. */
export function listedIn(sbom: Uint8Array): Gav[] | undefined {
  const parsed = parseSbom(decodeUserText(sbom), () => {}, true)
  if (!parsed.ok) return undefined
  return parsed.value.wanted
    .map(({ groupId, artifactId, version }) => ({ groupId, artifactId, version }))
    .filter(isIndexable)
}

type Found = { path: string[]; sha1?: string; declared: string[]; listed?: string[] }

class Scan {
  readonly #reader: ArchiveReader
  readonly #pause: () => Promise<void>
  readonly #name: string
  readonly #archives: Found[] = []
  readonly #packages = new Set<string>()
  readonly #gaps: string[] = []
  #pom: Inventory['pom']
  #entriesLeft = ENTRIES_MAX

  constructor(reader: ArchiveReader, pause: () => Promise<void>, name: string) {
    this.#reader = reader
    this.#pause = pause
    this.#name = name
  }

  async run(archive: Archive): Promise<Inventory> {
    await this.#orGap([], () => this.#scan(archive, { path: [], declared: [] }))
    const packages = [...this.#packages].sort()
    const gaps = this.#gaps.slice(0, GAPS_MAX)
    return { name: this.#name, archives: this.#archives, packages, pom: this.#pom, gaps }
  }

  async #scan(archive: Archive, found: Found): Promise<void> {
    this.#archives.push(found)
    const entries = await this.#entriesOf(archive, found.path)
    const declared = new Map<Gav, string>()
    for (const [name, entry] of entries) {
      if (this.#reader.isExhausted) break
      const path = [...found.path, name.slice(-NAME_LENGTH_MAX).toWellFormed()]
      await this.#orGap(path, async () => {
        if (PROPERTIES.test(name)) {
          const gav = gavIn(await this.#reader.bytes(archive, entry, PROPERTIES_BYTES_MAX))
          declared.set(gav, name)
        } else if (SBOM.test(name)) {
          const listed = listedIn(await this.#reader.bytes(archive, entry, SBOM_BYTES_MAX))
          if (listed === undefined) throw new Unreadable('is no SBOM')
          this.#entriesLeft -= listed.length
          found.listed = [...(found.listed ?? []), ...listed.map(formatGav)]
        } else if (ARCHIVE.test(name)) await this.#scanNested(archive, entry, path)
      })
    }
    found.declared = [...new Set([...declared.keys()].map(formatGav))]
    if (found.path.length === 0) await this.#readOwnPom(archive, entries, declared)
  }

  async #scanNested(parent: Archive, entry: ZipEntry, path: string[]): Promise<void> {
    if (path.length > DEPTH_MAX) throw new Unreadable('is nested too deeply')
    if (this.#entriesLeft < 0) throw new Unreadable(TOO_MANY)
    const { archive, sha1 } = await this.#reader.nested(parent, entry)
    await this.#pause()
    await this.#scan(archive, { path, sha1, declared: [] })
  }

  /** Those that say something of libraries, in the order of the directory. */
  async #entriesOf(archive: Archive, path: readonly string[]): Promise<[string, ZipEntry][]> {
    const wanted: [string, ZipEntry][] = []
    let count = 0
    for (const [name, entry] of await this.#reader.entries(archive)) {
      if (++count % ENTRIES_PER_TURN === 0) await this.#pause()
      if (name.endsWith('.class')) {
        const top = path.length === 0 ? packageOf(name) : undefined
        if (top !== undefined && this.#packages.size < PACKAGES_MAX) this.#packages.add(top)
      } else if (ARCHIVE.test(name) || PROPERTIES.test(name) || SBOM.test(name)) {
        if (--this.#entriesLeft >= 0) wanted.push([name, entry])
      } else if (path.length === 0 && name.endsWith('/pom.xml') && wanted.length < ENTRIES_MAX) {
        wanted.push([name, entry])
      }
    }
    if (this.#entriesLeft < 0) {
      this.#gap(path, TOO_MANY)
      this.#entriesLeft = 0
    }
    return wanted
  }

  async #readOwnPom(
    archive: Archive,
    entries: readonly [string, ZipEntry][],
    declared: ReadonlyMap<Gav, string>,
  ): Promise<void> {
    const all = [...declared.keys()]
    const own = ownAmong(all, this.#name) ?? (all.length === 1 ? all[0] : undefined)
    const name = own && declared.get(own)?.replace(/properties$/, 'xml')
    const [, entry] = entries.find(([other]) => other === name) ?? []
    if (own === undefined || entry === undefined || entry.sizeBytes > EMBEDDED_POM_BYTES_MAX) return
    const text = decodeXml(await this.#reader.bytes(archive, entry, EMBEDDED_POM_BYTES_MAX))
    // The text is stored as UTF-8, whatever its declaration says.
    if (text) this.#pom = { artifact: formatGav(own), text: text.replace(/^<\?xml[^>]*>/, '') }
  }

  async #orGap(path: readonly string[], read: () => Promise<void>): Promise<void> {
    try {
      await read()
    } catch (cause) {
      if (!(cause instanceof Unreadable)) throw cause
      this.#gap(path, cause.message)
    }
  }

  #gap(path: readonly string[], fault: string): void {
    this.#gaps.push(`${[this.#name, ...path].join(' → ')} ${fault}`)
  }
}

const TOO_MANY = `is not read to its end: the file has more than ${ENTRIES_MAX} libraries`

/** Maven writes these three without escapes. */
function gavIn(properties: Uint8Array): Gav {
  const text = decodeUserText(properties)
  const [groupId = '', artifactId = '', version = ''] = ['groupId', 'artifactId', 'version'].map(
    (key) => new RegExp(`^[ \\t]*${key}[ \\t]*[=:](.*)$`, 'm').exec(text)?.[1]?.trim(),
  )
  const gav = { groupId, artifactId, version }
  if (!isIndexable(gav)) throw new Unreadable('names no version of a library')
  return gav
}
