import { PackageURL } from 'packageurl-js'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { type Gav, parseCoordinates } from '../../model/coordinates.ts'
import { componentsWithoutPurl } from './sbom-without-purl.ts'
import { type Listing, type ListRefusal, ofType, type Wanted } from './wanted.ts'

/**
 * Extracts the Maven artifacts of an SBOM from their package URLs. Supports CycloneDX (JSON or
 * XML), SPDX (JSON), and any other text that contains such URLs. Calls `notice` for each URL that
 * does not identify a file.
 */
export function parseSbom(
  text: string,
  notice: (line: string) => void,
  isRuntimeOnly: boolean,
): Result<Listing, ListRefusal> {
  const sections = parseSections(text, isRuntimeOnly)
  if (!sections.ok) return sections
  const wanted = [...new Set(purlsIn(sections.value.components))].flatMap((purl) => {
    const artifact = toWanted(purl)
    if (artifact === undefined) {
      notice(`${purl} was skipped: it does not identify an artifact version`)
    }
    return artifact ?? []
  })
  const projects = purlsIn(sections.value.subject).flatMap((purl) => toWanted(purl) ?? [])
  return ok({ wanted, projects })
}

/** Returns the runtime components that `parseSbom` misses because they have no package URL. */
export function unlistedComponentsOf(text: string): readonly Gav[] {
  const sections = parseSections(text, true)
  return sections.ok ? componentsWithoutPurl(sections.value.components, sections.value.subject) : []
}

function parseSections(text: string, isRuntimeOnly: boolean): Result<Sections, ListRefusal> {
  return /^\s*\{/.test(text)
    ? parseJsonSections(text, isRuntimeOnly)
    : ok(parseTextSections(text, isRuntimeOnly))
}

/**
 * The two sections of an SBOM, as text: the project that it describes, and that project's
 * components.
 */
type Sections = { readonly subject: string; readonly components: string }

/** An unvalidated JSON SBOM. Any field may be missing or have another type. */
type SbomJson = {
  /** GitHub wraps the document in this field. */
  readonly sbom?: SbomJson
  readonly metadata?: { readonly component?: unknown }
  readonly components?: unknown
  readonly documentDescribes?: unknown
  readonly relationships?: unknown
  readonly packages?: unknown
}

function parseJsonSections(text: string, isRuntimeOnly: boolean): Result<Sections, ListRefusal> {
  try {
    const root = JSON.parse(text) as SbomJson
    const document = root.sbom ?? root
    const subject = document.metadata?.component ?? describedJsonPackages(document)
    // Serializing again removes the escapes that Go and PHP encoders put into URLs.
    const components = JSON.stringify(document.components ?? document, (key, value: unknown) => {
      if (IGNORED_SECTIONS.has(key)) return undefined
      if (isRuntimeOnly && isNotAtRuntime(value)) return undefined
      return value
    })
    return ok({ subject: JSON.stringify(subject), components })
  } catch (cause) {
    const detail = `it is not valid JSON: ${errorMessage(cause)}`
    return err({ kind: 'no-coordinates', detail })
  }
}

/**
 * Reports whether a component is marked as not used at runtime. CycloneDX uses the scope for this,
 * and its Gradle plugin uses a property.
 */
function isNotAtRuntime(component: unknown): boolean {
  const { scope, properties } = (component ?? {}) as { scope?: unknown; properties?: unknown }
  const isForTests =
    Array.isArray(properties) &&
    properties.some(
      (property) => property?.name === 'cdx:maven:package:test' && property.value === 'true',
    )
  return scope === 'excluded' || isForTests
}

/** An XML component without nested components, and the markers that exclude it from the runtime. */
const COMPONENT = /<component\b(?:(?!<component\b).)*?<\/component>/gs
const NOT_AT_RUNTIME = /<scope>excluded<|"cdx:maven:package:test">true</

/**
 * Sections whose package URLs are not read as dependencies: the SBOM's own project and tools,
 * component ancestry, and references between components.
 */
const IGNORED_SECTIONS: ReadonlySet<string> = new Set(['metadata', 'pedigree', 'dependencies'])

/** Returns the packages that an SPDX JSON document describes. */
function describedJsonPackages({
  documentDescribes,
  relationships,
  packages,
}: SbomJson): unknown[] {
  type Entry = Readonly<Record<string, unknown>> | null
  const listOf = (value: unknown) => (Array.isArray(value) ? (value as Entry[]) : [])
  const related = listOf(relationships)
    .filter((each) => each?.['relationshipType'] === 'DESCRIBES')
    .map((each) => each?.['relatedSpdxElement'])
  const ids = new Set([...listOf(documentDescribes), ...related])
  return listOf(packages).filter((each) => ids.has(each?.['SPDXID']))
}

function parseTextSections(text: string, isRuntimeOnly: boolean): Sections {
  const element = (name: string) => new RegExp(`<((?:\\w+:)?${name})\\b[^>/]*>.*?</\\1>`, 'gs')
  const [metadata = ''] = text.match(element('metadata')) ?? []
  let components = text
  if (isRuntimeOnly) {
    components = text.replace(COMPONENT, (xml) => (NOT_AT_RUNTIME.test(xml) ? '' : xml))
  }
  for (const name of IGNORED_SECTIONS) components = components.replace(element(name), '')
  return {
    subject: metadata.replace(element('tools'), '') + describedTagValuePackages(text),
    components,
  }
}

/** Returns the packages that an SPDX tag-value document describes. */
function describedTagValuePackages(text: string): string {
  const ids = [...text.matchAll(/^Relationship: \S+ DESCRIBES (\S+)/gm)].map(([, id]) => id)
  const packages = text.split(/^(?=PackageName:)/m).slice(1)
  return packages.filter((each) => ids.includes(/^SPDXID: (\S+)/m.exec(each)?.[1])).join('\n')
}

function purlsIn(text: string): readonly string[] {
  return text.replace(/&(?:amp|#38);/g, '&').match(/pkg:maven\/[^"'<>\s,;\\]+/g) ?? []
}

/** Parses `pkg:maven/group/name@version?type=…&classifier=…`. */
function toWanted(purl: string): Wanted | undefined {
  const parsed = parsePurl(purl)
  if (!parsed?.namespace || !parsed.version) return undefined
  const { namespace: groupId, name: artifactId, version } = parsed
  const { classifier, type, project_path: projectPath } = parsed.qualifiers ?? {}
  const coordinates = [groupId, artifactId, type || 'jar', classifier ?? '', version].join(':')
  if (version === 'UNKNOWN' || !parseCoordinates(coordinates).ok) return undefined
  // Gradle's plugin marks the build's own projects with `project_path`, and writes `unspecified`
  // for a missing version.
  const isProject = projectPath !== undefined || version === 'unspecified'
  const wanted: Wanted = {
    groupId,
    artifactId,
    version,
    ...(classifier && { classifier }),
    ...(isProject && { isOptional: true }),
  }
  return type ? ofType(wanted, type) : wanted
}

function parsePurl(purl: string): PackageURL | undefined {
  try {
    return PackageURL.fromString(purl)
  } catch {
    return undefined
  }
}
