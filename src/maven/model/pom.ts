import { ok, type Result } from '../../base/result.ts'
import type { Coordinates } from './coordinates.ts'
import { childrenOf, parseXml, textOf, type XmlElement, type XmlRefusal } from './xml.ts'

/**
 * Reads the parts of a POM that the server needs. No parent is fetched and no property replaced.
 */
export function parsePom(bytes: Uint8Array): Result<PomFacts, XmlRefusal> {
  const document = parseXml(bytes, { root: 'project', bytesMax: POM_BYTES_MAX, children: READ })
  if (!document.ok) return document
  const project = document.value
  const [parent] = childrenOf(project, 'parent')
  return ok({
    groupId: literal(textOf(project, 'groupId') ?? textOf(parent, 'groupId')),
    artifactId: literal(textOf(project, 'artifactId')),
    version: literal(textOf(project, 'version') ?? textOf(parent, 'version')),
    packaging: clip(textOf(project, 'packaging')) ?? 'jar',
    name: clip(textOf(project, 'name')),
    description: clip(textOf(project, 'description')),
    relocation: parseRelocation(project),
    parent: parseParent(parent),
  })
}

/** The smallest POM with which a file can be resolved, for files without one. */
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
   * Its own or its parent's. Undefined when missing or made of properties, as are artifactId and
   * version.
   */
  readonly groupId: string | undefined
  readonly artifactId: string | undefined
  readonly version: string | undefined
  /**
   * `jar` when the POM names none; as written when made of properties. At most 1,024 characters, as
   * are the next two.
   */
  readonly packaging: string
  readonly name: string | undefined
  readonly description: string | undefined
  /** Where the artifact has moved. */
  readonly relocation: Relocation | undefined
  readonly parent: Parent | undefined
}

/** `version` is undefined when it is made of properties. */
type Parent = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string | undefined
}

/** Undefined parts stay the same. */
export type Relocation = {
  readonly groupId: string | undefined
  readonly artifactId: string | undefined
  readonly version: string | undefined
  readonly message: string | undefined
}

/**
 * A larger POM is stored and served, but not read. Those of the largest platforms have about one
 * MiB.
 */
export const POM_BYTES_MAX = 2 * 1_024 * 1_024

/** Everything else in a POM, such as thousands of dependencies, is skipped. */
const READ = [
  'parent',
  'groupId',
  'artifactId',
  'version',
  'packaging',
  'name',
  'description',
  'distributionManagement',
]

/** Names and descriptions are shown on pages and kept in records, which are small. */
const PROSE_LENGTH_MAX = 1_024

function parseParent(parent: XmlElement | undefined): Parent | undefined {
  const groupId = literal(textOf(parent, 'groupId'))
  const artifactId = literal(textOf(parent, 'artifactId'))
  if (groupId === undefined || artifactId === undefined) return undefined
  return { groupId, artifactId, version: literal(textOf(parent, 'version')) }
}

function parseRelocation(project: XmlElement): Relocation | undefined {
  const [distribution] = childrenOf(project, 'distributionManagement')
  const [relocation] = childrenOf(distribution, 'relocation')
  if (relocation === undefined) return undefined
  return {
    groupId: literal(textOf(relocation, 'groupId')),
    artifactId: literal(textOf(relocation, 'artifactId')),
    version: literal(textOf(relocation, 'version')),
    message: clip(textOf(relocation, 'message')),
  }
}

function literal(text: string | undefined): string | undefined {
  return text?.includes('${') ? undefined : text
}

function clip(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, PROSE_LENGTH_MAX).toWellFormed()
}

/** Escapes text between tags, not attributes. */
export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
