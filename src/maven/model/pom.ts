import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Coordinates } from './coordinates.ts'
import { childrenOf, parseXml, textOf, type XmlElement, type XmlRefusal } from './xml.ts'

/** Parses the POM fields that the server needs. It fetches no parent and replaces no property. */
export function parsePom(bytes: Uint8Array): Result<PomFacts, XmlRefusal> {
  const document = parseXml(bytes, {
    root: 'project',
    bytesMax: POM_BYTES_MAX,
    children: PARSED_ELEMENTS,
  })
  if (!document.ok) return document
  const project = document.value
  const [parent] = childrenOf(project, 'parent')
  return ok({
    groupId: ifLiteral(textOf(project, 'groupId') ?? textOf(parent, 'groupId')),
    artifactId: ifLiteral(textOf(project, 'artifactId')),
    version: ifLiteral(textOf(project, 'version') ?? textOf(parent, 'version')),
    packaging: clip(textOf(project, 'packaging')) ?? 'jar',
    name: clip(textOf(project, 'name')),
    description: clip(textOf(project, 'description')),
    relocation: parseRelocation(project),
    parent: parseParent(parent),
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

/** The top-level elements to parse. The rest, such as thousands of dependencies, is skipped. */
const PARSED_ELEMENTS = [
  'parent',
  'groupId',
  'artifactId',
  'version',
  'packaging',
  'name',
  'description',
  'distributionManagement',
]

/** Limit on names and descriptions, which are shown on pages and stored in small records. */
const PROSE_LENGTH_MAX = 1_024

function parseParent(parent: XmlElement | undefined): Parent | undefined {
  const groupId = ifLiteral(textOf(parent, 'groupId'))
  const artifactId = ifLiteral(textOf(parent, 'artifactId'))
  if (groupId === undefined || artifactId === undefined) return undefined
  return { groupId, artifactId, version: ifLiteral(textOf(parent, 'version')) }
}

function parseRelocation(project: XmlElement): Relocation | undefined {
  const [distribution] = childrenOf(project, 'distributionManagement')
  const [relocation] = childrenOf(distribution, 'relocation')
  if (relocation === undefined) return undefined
  return {
    groupId: ifLiteral(textOf(relocation, 'groupId')),
    artifactId: ifLiteral(textOf(relocation, 'artifactId')),
    version: ifLiteral(textOf(relocation, 'version')),
    message: clip(textOf(relocation, 'message')),
  }
}

function ifLiteral(text: string | undefined): string | undefined {
  return text?.includes('${') ? undefined : text
}

function clip(text: string | undefined): string | undefined {
  return text?.replace(/\s+/g, ' ').slice(0, PROSE_LENGTH_MAX).toWellFormed()
}

/** Escapes text between tags, not attributes. */
export function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
