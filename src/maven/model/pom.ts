import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Coordinates, Gav } from './coordinates.ts'
import {
  childOf,
  itemsOf,
  parseXml,
  textOf,
  textsOf,
  type XmlElement,
  type XmlRefusal,
} from './xml.ts'

/**
 * Parses a POM. Only the top-level elements named in `children` are read, by default all. The
 * others, such as thousands of dependencies, are skipped, and may be malformed.
 */
export function readPom(bytes: Uint8Array, children?: readonly string[]) {
  const limits = { bytesMax: POM_BYTES_MAX, elementsMax: ELEMENTS_MAX }
  return parseXml(bytes, { root: 'project', children, ...limits })
}

/** Limit on elements per POM: about as many as a BOM of `POM_BYTES_MAX` bytes has. */
const ELEMENTS_MAX = 60_000

/** Parses a POM as `readPom` does. Returns undefined if it is missing or cannot be parsed. */
export function tryReadPom(bytes: Uint8Array | undefined, children: readonly string[]) {
  const pom = bytes && readPom(bytes, children)
  return pom?.ok ? pom.value : undefined
}

/** The top-level elements that `gavOf` reads. */
export const GAV_ELEMENTS = ['parent', 'groupId', 'artifactId', 'version']

/** Returns the coordinates that an element itself has, as written. Missing ones are empty. */
export function gavIn(element: XmlElement | undefined): Gav {
  const field = (name: string) => textOf(element, name) ?? ''
  return { groupId: field('groupId'), artifactId: field('artifactId'), version: field('version') }
}

/** Returns a POM's coordinates, including the inherited ones, without expanding properties. */
export function gavOf(pom: XmlElement): Gav {
  const { groupId, artifactId, version } = gavIn(pom)
  const parent = gavIn(childOf(pom, 'parent'))
  return { groupId: groupId || parent.groupId, artifactId, version: version || parent.version }
}

export function parentOf(pom: XmlElement | undefined): Gav | undefined {
  const parent = childOf(pom, 'parent')
  return parent && gavIn(parent)
}

export function relocationOf(pom: XmlElement | undefined): XmlElement | undefined {
  return childOf(childOf(pom, 'distributionManagement'), 'relocation')
}

export function licencesOf(pom: XmlElement) {
  const licences = itemsOf(pom, 'licenses', 'license')
  return licences.map((each) => ({ name: textOf(each, 'name'), url: textOf(each, 'url') }))
}

/** Returns the properties of POMs or profiles, of which the earlier ones take precedence. */
export function propertiesOf(sections: readonly XmlElement[]): Map<string, string> {
  const all = sections.toReversed().flatMap((each) => childOf(each, 'properties')?.children ?? [])
  return new Map(all.map(({ name, text }) => [name, text.trim()]))
}

/** The top-level elements that `modulesOf` reads. Maven 4 calls modules subprojects. */
export const MODULE_ELEMENTS = ['modules', 'subprojects']

/** Returns the module directories that a POM or profile lists. */
export function modulesOf(section: XmlElement): readonly string[] {
  return [
    ...textsOf(childOf(section, 'modules'), 'module'),
    ...textsOf(childOf(section, 'subprojects'), 'subproject'),
  ]
}

/** Parses the POM fields that the server needs. It fetches no parent and replaces no property. */
export function parsePom(bytes: Uint8Array): Result<PomFacts, XmlRefusal> {
  const document = readPom(bytes, FACT_ELEMENTS)
  if (!document.ok) return document
  const project = document.value
  const relocation = relocationOf(project)
  const { groupId, artifactId, version } = literal(gavIn(childOf(project, 'parent')))
  return ok({
    ...literal(gavOf(project)),
    packaging: clip(textOf(project, 'packaging')) ?? 'jar',
    name: clip(textOf(project, 'name')),
    description: clip(textOf(project, 'description')),
    relocation: relocation && {
      ...literal(gavIn(relocation)),
      message: clip(textOf(relocation, 'message')),
    },
    parent: groupId && artifactId ? { groupId, artifactId, version } : undefined,
  })
}

/** Returns the minimal POM that makes an artifact without a POM resolvable. */
export function synthesizePom(
  { groupId, artifactId, version }: Pick<Coordinates, 'groupId' | 'artifactId' | 'version'>,
  packaging: string,
): string {
  return `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>${escapeXml(groupId)}</groupId>
  <artifactId>${escapeXml(artifactId)}</artifactId>
  <version>${escapeXml(version)}</version>
  <packaging>${escapeXml(packaging)}</packaging>
</project>
`
}

export type PomFacts = {
  /**
   * The POM's or its parent's groupId. Each coordinate is undefined if it is missing or contains a
   * property.
   */
  readonly groupId: string | undefined
  readonly artifactId: string | undefined
  readonly version: string | undefined
  /**
   * The packaging, `jar` by default. Properties are left as written. Like `name` and `description`,
   * it is truncated to 1,024 characters.
   */
  readonly packaging: string
  readonly name: string | undefined
  readonly description: string | undefined
  /** The artifact's new coordinates, if it has moved. */
  readonly relocation: Relocation | undefined
  readonly parent: Parent | undefined
}

/** Coordinates of a parent POM. `version` is undefined if it contains a property. */
type Parent = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string | undefined
}

/**
 * The target of a relocation. A coordinate is undefined if it is unchanged or contains a property.
 */
export type Relocation = {
  readonly groupId: string | undefined
  readonly artifactId: string | undefined
  readonly version: string | undefined
  readonly message: string | undefined
}

const FACT_ELEMENTS = [
  ...GAV_ELEMENTS,
  'packaging',
  'name',
  'description',
  'distributionManagement',
]

/** Limit on names and descriptions, which are shown on pages and stored in small records. */
const PROSE_LENGTH_MAX = 1_024

/** Omits the coordinates that are empty or contain a property. */
function literal({ groupId, artifactId, version }: Gav) {
  const known = (text: string) => (text === '' || text.includes('${') ? undefined : text)
  return { groupId: known(groupId), artifactId: known(artifactId), version: known(version) }
}

function clip(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, PROSE_LENGTH_MAX).toWellFormed()
}

/** Escapes text between tags, not attributes. */
export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
