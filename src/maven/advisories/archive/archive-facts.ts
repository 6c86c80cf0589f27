/** Collects the library information in the classes and metadata of one archive. Performs no I/O. */

import type { Inventory } from '../../../api-types/contents.ts'
import { text, utf8 } from '../../../base/bytes.ts'
import { parseProperties } from '../../../base/properties.ts'
import { showCount } from '../../../base/text.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { parseSbom, unlistedComponentsOf } from '../../dependencies/lists/sbom-list.ts'
import { formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { rootOf } from '../../model/name-root.ts'
import { decodeXml } from '../../model/xml.ts'
import { findByFileName, isFileOf, isIndexable } from '../contents/names.ts'
import { Unreadable } from './byte-reader.ts'
import { classNameOf, packageOf } from './class-file.ts'

/**
 * Size limit of a metadata entry. The largest are SBOMs in which the Maven plugin has included all
 * licence texts.
 */
export const METADATA_BYTES_MAX = 8 * 1_024 * 1_024

/**
 * Limit on the total size of an archive's POMs. A shaded jar has a few hundred, and all are kept
 * until the jar's own POM is identified.
 */
const POMS_BYTES_MAX = 8 * 1_024 * 1_024

const PROPERTIES = /(?:^|\/)META-INF\/maven\/[^/]+\/[^/]+\/pom\.properties$/
const POM = /(?:^|\/)META-INF\/maven\/([^/]+\/[^/]+)\/pom\.xml$/
const MANIFEST = 'META-INF/MANIFEST.MF'

/** The location in which Spring Boot and the CycloneDX plugins put an SBOM. */
const SBOM = /(?:^|\/)META-INF\/sbom\/[^/]+\.(?:json|xml)$/

/** A complete SBOM matches one of these. Truncated JSON is detected when it is parsed. */
const JSON_START = /^\s*\{/
const SPDX_VERSION_LINE = /^SPDXVersion:/m
const XML_ROOT_END = /<\/(?:\w+:)?(?:bom|RDF|Document|project)>/

type EmbeddedPom = Gav & { readonly text: string }

export class ArchiveFacts {
  readonly path: readonly string[]
  sha1: string | undefined
  /** `g:a:v` of the libraries that `pom.properties` entries declare. */
  readonly #declared = new Set<string>()
  /** `g:a:v` of the libraries that embedded SBOMs list. */
  readonly #listed = new Set<string>()
  /** Packages of the archive's classes, in entry order. */
  readonly #packages = new Set<string>()
  /** POM texts by `groupId/artifactId`. Collected only for the outermost archive. */
  readonly #poms = new Map<string, string>()
  #pomsBytes = 0
  #lastFolder: string | undefined
  #startClass: string | undefined
  #mainClass: string | undefined

  constructor(path: readonly string[]) {
    this.path = path
  }

  /** Number of library and package names held in memory. */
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

  /**
   * Reports whether `addEntry` needs the entry's complete content, and not only its first bytes.
   */
  needsAllBytes(entry: string): boolean {
    if (PROPERTIES.test(entry) || SBOM.test(entry)) return true
    const isOutermost = this.path.length === 0
    return isOutermost && POM.test(entry)
  }

  /** Adds an entry that is not an archive. Throws `Unreadable` if it is unusable metadata. */
  addEntry(entry: string, bytes: Uint8Array): void {
    if (entry.endsWith('.class')) this.addClass(entry, bytes)
    if (entry === MANIFEST) this.#addManifest(bytes)
    if (!this.needsAllBytes(entry)) return
    if (bytes.length > METADATA_BYTES_MAX) throw new Unreadable('is too large')
    if (PROPERTIES.test(entry)) this.#addPomProperties(bytes)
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

  /**
   * Returns the POM of the project that built the archive, as opposed to the POMs of libraries that
   * are shaded into it.
   */
  ownPom(fileName: string): Inventory['pom'] {
    const poms = [...this.#declared].map(parseGav).flatMap((gav) => {
      const pom = this.#poms.get(`${gav.groupId}/${gav.artifactId}`)
      return pom === undefined ? [] : { ...gav, text: pom }
    })
    const own = this.#chooseOwnPom(poms, fileName)
    // Drop the XML declaration: the text is stored as UTF-8, whatever encoding it declares.
    return own && { artifact: formatGav(own), text: own.text.replace(/^<\?xml[^>]*>/, '') }
  }

  /** Tries the evidence for the archive's own POM, from the strongest to the weakest. */
  #chooseOwnPom(poms: readonly EmbeddedPom[], fileName: string): EmbeddedPom | undefined {
    const exactMatch = poms.find((pom) => isFileOf(pom, fileName))
    if (exactMatch !== undefined) return exactMatch

    const roots = unreferencedPoms(poms)
    const entryClass = this.#startClass ?? this.#mainClass
    // Build tools write the project's own classes first.
    const [firstPackage] = this.#packages
    for (const javaName of [entryClass, firstPackage]) {
      const organisation = rootOf(javaName ?? '')
      const candidates = roots.filter(({ groupId }) => rootOf(groupId) === organisation)
      if (candidates.length > 0) return findByFileName(candidates, fileName) ?? candidates[0]
    }

    return this.#declared.size === 1 ? poms[0] : findByFileName(poms, fileName)
  }

  #addPomProperties(bytes: Uint8Array): void {
    const gav = parsePomProperties(bytes)
    this.#declared.add(copySubstring(formatGav(gav)))
  }

  #addManifest(head: Uint8Array): void {
    const lines = decodeUserText(head).replace(/\r?\n /g, '')
    const start = /^Start-Class: ([\w.$]{1,500})/m.exec(lines)?.[1]
    const main = /^Main-Class: ([\w.$]{1,500})/m.exec(lines)?.[1]
    this.#startClass = start && copySubstring(start)
    this.#mainClass = main && copySubstring(main)
  }

  #addSbom(bytes: Uint8Array): void {
    const { listed, fault } = parseSbomComponents(bytes)
    for (const gav of listed) this.#listed.add(copySubstring(formatGav(gav)))
    if (fault !== undefined) throw new Unreadable(fault)
  }

  #addPom(entry: string, bytes: Uint8Array): void {
    this.#pomsBytes += entry.length + bytes.length
    if (this.#pomsBytes > POMS_BYTES_MAX) {
      throw new Unreadable('exceeds the total size limit for POMs')
    }
    const pom = decodeXml(bytes)
    if (pom) this.#poms.set(POM.exec(entry)?.[1] ?? '', pom)
  }
}

/**
 * Returns the Maven components of an SBOM, except test dependencies. If the list may be incomplete,
 * `fault` gives the reason.
 */
export function parseSbomComponents(sbom: Uint8Array): { listed: Gav[]; fault?: string } {
  const content = decodeUserText(sbom)
  let skippedPurlCount = 0
  const countSkippedPurl = () => {
    skippedPurlCount += 1
  }
  const isRuntimeOnly = true
  const parsed = parseSbom(content, countSkippedPurl, isRuntimeOnly)
  const looksComplete = [JSON_START, SPDX_VERSION_LINE, XML_ROOT_END].some((it) => it.test(content))
  const withoutPurl = unlistedComponentsOf(content)
  const all = [...(parsed.ok ? parsed.value.wanted : []), ...withoutPurl]
  const listed = all
    .map(({ groupId, artifactId, version }) => ({ groupId, artifactId, version }))
    .filter(isIndexable)
  if (!parsed.ok || !looksComplete) return { listed, fault: 'is damaged or is not an SBOM' }
  // A groupId without a dot may be a vendor name, which matches no advisory.
  const withVendorName = withoutPurl.filter((it) => isIndexable(it) && !it.groupId.includes('.'))
  const unindexableCount = all.length - listed.length
  const unusableCount = skippedPurlCount + withVendorName.length + unindexableCount
  if (unusableCount === 0) return { listed }
  return {
    listed,
    fault: `lists ${showCount(unusableCount, 'component')} without usable coordinates`,
  }
}

/** Copies a substring. In V8, a substring keeps the whole original string in memory. */
export function copySubstring(part: string): string {
  return text(utf8(part.toWellFormed()))
}

/** Returns the POMs whose artifactId no other POM mentions, for example as a dependency. */
function unreferencedPoms(poms: readonly EmbeddedPom[]): EmbeddedPom[] {
  const referencedIds = new Set(
    poms.flatMap((pom) => findArtifactIds(pom.text).filter((id) => id !== pom.artifactId)),
  )
  return poms.filter(({ artifactId }) => !referencedIds.has(artifactId))
}

function findArtifactIds(pom: string): string[] {
  return pom.match(/(?<=<artifactId>)[\w.-]+/g) ?? []
}

/** Size limit of `pom.properties`, which has three short lines. Each line costs memory. */
const PROPERTIES_BYTES_MAX = 64 * 1_024

/** Parses the coordinates in a `pom.properties` file. */
function parsePomProperties(properties: Uint8Array): Gav {
  if (properties.length > PROPERTIES_BYTES_MAX) throw new Unreadable('is too large')
  const values = parseProperties(properties)
  const field = (key: string) => values.get(key)?.trim() ?? ''
  const gav = {
    groupId: field('groupId'),
    artifactId: field('artifactId'),
    version: field('version'),
  }
  if (!isIndexable(gav)) throw new Unreadable('does not specify a library version')
  return gav
}
