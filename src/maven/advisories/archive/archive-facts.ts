/** What the classes and the metadata of one archive say. Pure. */
import type { Inventory } from '../../../api-types/contents.ts'
import { text, utf8 } from '../../../base/bytes.ts'
import { showCount } from '../../../base/text.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { parseSbom, unlistedComponentsOf } from '../../dependencies/lists/sbom-list.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { decodeXml } from '../../model/xml.ts'
import { isFileOf, isIndexable, organisationOf, ownAmong, parseGav } from '../contents/names.ts'
import { Unreadable } from './byte-reader.ts'
import { classNameOf, packageOf } from './class-file.ts'

/** An SBOM with all licence texts, as the plugin for Maven can write it, is the largest. */
export const METADATA_BYTES_MAX = 8 * 1_024 * 1_024

/** A shaded jar has some hundred POMs, which are kept until its own is known. */
const POMS_BYTES_MAX = 8 * 1_024 * 1_024

const PROPERTIES = /(?:^|\/)META-INF\/maven\/[^/]+\/[^/]+\/pom\.properties$/
const POM = /(?:^|\/)META-INF\/maven\/([^/]+\/[^/]+)\/pom\.xml$/
const MANIFEST = 'META-INF/MANIFEST.MF'

/** Where Spring Boot and the plugins of CycloneDX put an SBOM. */
const SBOM = /(?:^|\/)META-INF\/sbom\/[^/]+\.(?:json|xml)$/

export class ArchiveFacts {
  readonly path: readonly string[]
  sha1: string | undefined
  readonly #declared = new Set<string>()
  readonly #listed = new Set<string>()
  /** In the order of the entries. */
  readonly #packages = new Set<string>()
  /** By `groupId/artifactId`. Only the outermost archive keeps its POMs. */
  readonly #poms = new Map<string, string>()
  #pomsBytes = 0
  #lastFolder: string | undefined
  #startClass: string | undefined
  #mainClass: string | undefined

  constructor(path: readonly string[]) {
    this.path = path
  }

  /** How many names are kept in memory. */
  get size(): number {
    return this.#declared.size + this.#listed.size + this.#packages.size + this.#poms.size
  }

  addClass(entry: string, head: Uint8Array): void {
    const name = classNameOf(head, entry)
    const folder = name.slice(0, name.lastIndexOf('/') + 1)
    if (folder === this.#lastFolder || name.endsWith('module-info')) return
    this.#lastFolder = folder
    this.#packages.add(packageOf(name))
  }

  /** Whether `addEntry` needs all bytes of this entry. */
  needsWhole(entry: string): boolean {
    return PROPERTIES.test(entry) || SBOM.test(entry) || (this.path.length === 0 && POM.test(entry))
  }

  /** Takes an entry that is no archive. Throws `Unreadable` for metadata that cannot be used. */
  addEntry(entry: string, bytes: Uint8Array): void {
    if (entry.endsWith('.class')) this.addClass(entry, bytes)
    if (entry === MANIFEST) this.#addManifest(bytes)
    if (!this.needsWhole(entry)) return
    if (bytes.length > METADATA_BYTES_MAX) throw new Unreadable('is too large')
    if (PROPERTIES.test(entry)) this.#declared.add(detached(formatGav(gavIn(bytes))))
    else if (SBOM.test(entry)) this.#addSbom(bytes)
    else this.#addPom(entry, bytes)
  }

  result(): Inventory['archives'][number] {
    return {
      path: this.path,
      sha1: this.path.length > 0 ? this.sha1 : undefined,
      declared: [...this.#declared],
      listed: this.#listed.size > 0 ? [...this.#listed] : undefined,
      packages: [...this.#packages].sort(),
      startClass: this.#startClass,
    }
  }

  /** The POM of the project that has built the archive, among those that are shaded into it. */
  ownPom(fileName: string): Inventory['pom'] {
    const all = [...this.#declared].map(parseGav).flatMap((gav) => {
      const text = this.#poms.get(`${gav.groupId}/${gav.artifactId}`)
      return text === undefined ? [] : { ...gav, text }
    })
    const needed = new Set(
      all.flatMap((it) => artifactIdsIn(it.text).filter((id) => id !== it.artifactId)),
    )
    const roots = all.filter(({ artifactId }) => !needed.has(artifactId))
    const rootWith = (name = '') => {
      const alike = roots.filter(({ groupId }) => organisationOf(groupId) === organisationOf(name))
      return ownAmong(alike, fileName) ?? alike[0]
    }
    // Builds write their own classes first.
    const [firstPackage] = this.#packages
    const own =
      all.find((it) => isFileOf(it, fileName)) ??
      rootWith(this.#startClass ?? this.#mainClass) ??
      rootWith(firstPackage) ??
      ownAmong(all, fileName) ??
      (this.#declared.size === 1 ? all[0] : undefined)
    // The text is stored as UTF-8, whatever its declaration says.
    return own && { artifact: formatGav(own), text: own.text.replace(/^<\?xml[^>]*>/, '') }
  }

  #addManifest(head: Uint8Array): void {
    const lines = decodeUserText(head).replace(/\r?\n /g, '')
    const [start, main] = [/^Start-Class: ([\w.$]{1,500})/m, /^Main-Class: ([\w.$]{1,500})/m].map(
      (line) => line.exec(lines)?.[1],
    )
    this.#startClass = start && detached(start)
    this.#mainClass = main && detached(main)
  }

  #addSbom(bytes: Uint8Array): void {
    const { listed, fault } = listedIn(bytes)
    for (const gav of listed) this.#listed.add(detached(formatGav(gav)))
    if (fault !== undefined) throw new Unreadable(fault)
  }

  #addPom(entry: string, bytes: Uint8Array): void {
    this.#pomsBytes += entry.length + bytes.length
    if (this.#pomsBytes > POMS_BYTES_MAX)
      throw new Unreadable('exceeds the total size limit for POMs')
    const pom = decodeXml(bytes)
    if (pom) this.#poms.set(POM.exec(entry)?.[1] ?? '', pom)
  }
}

/** The Maven components of an SBOM, without those for tests. `fault` says why they may not be all. */
export function listedIn(sbom: Uint8Array): { listed: Gav[]; fault?: string } {
  let unusable = 0
  const content = decodeUserText(sbom)
  const parsed = parseSbom(content, () => unusable++, true)
  const isWhole = /^\s*\{|^SPDXVersion:|<\/(?:\w+:)?(?:bom|RDF|Document|project)>/m.test(content)
  const withoutPurl = unlistedComponentsOf(content)
  // A group without a dot may be a vendor's name, which no advisory knows.
  unusable += withoutPurl.filter((it) => isIndexable(it) && !it.groupId.includes('.')).length
  const all = [...(parsed.ok ? parsed.value.wanted : []), ...withoutPurl]
  const listed = all
    .map(({ groupId, artifactId, version }) => ({ groupId, artifactId, version }))
    .filter(isIndexable)
  if (!parsed.ok || !isWhole) return { listed, fault: 'is damaged or is not an SBOM' }
  unusable += all.length - listed.length
  if (unusable === 0) return { listed }
  return { listed, fault: `lists ${showCount(unusable, 'component')} without usable coordinates` }
}

/** A copy, since a part of a string keeps the whole string in memory. */
export function detached(part: string): string {
  return text(utf8(part.toWellFormed()))
}

function artifactIdsIn(pom: string): string[] {
  return pom.match(/(?<=<artifactId>)[\w.-]+/g) ?? []
}

/** Maven writes these three without escapes. */
function gavIn(properties: Uint8Array): Gav {
  const text = decodeUserText(properties)
  const [groupId = '', artifactId = '', version = ''] = ['groupId', 'artifactId', 'version'].map(
    (key) => new RegExp(`^[ \\t]*${key}[ \\t]*[=:](.*)$`, 'm').exec(text)?.[1]?.trim(),
  )
  const gav = { groupId, artifactId, version }
  if (!isIndexable(gav)) throw new Unreadable('does not specify a library version')
  return gav
}
