import { PackageURL } from 'packageurl-js'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { type Gav, parseCoordinates } from '../../model/coordinates.ts'
import { componentsWithoutPurl } from './sbom-without-purl.ts'
import { type Listing, type ListRefusal, ofType, type Wanted } from './wanted.ts'

/**
 * The Maven artifacts of an SBOM, by their package URLs: CycloneDX as JSON or XML, SPDX as JSON,
 * and any other text that has such URLs. `notice` is called for those that name no file.
 */
export function parseSbom(
  text: string,
  notice: (line: string) => void,
  isRuntimeOnly: boolean,
): Result<Listing, ListRefusal> {
  const parts = partsOf(text, isRuntimeOnly)
  if (!parts.ok) return parts
  const wanted = [...new Set(purlsIn(parts.value.components))].flatMap((purl) => {
    const named = wantedBy(purl)
    if (named === undefined) notice(`${purl} was skipped: it does not identify an artifact version`)
    return named ?? []
  })
  const projects = purlsIn(parts.value.subject).flatMap((purl) => wantedBy(purl) ?? [])
  return ok({ wanted, projects })
}

/** Returns the runtime components that `parseSbom` does not see, since they have no package URL. */
export function unlistedComponentsOf(text: string): readonly Gav[] {
  const parts = partsOf(text, true)
  return parts.ok ? componentsWithoutPurl(parts.value.components, parts.value.subject) : []
}

function partsOf(text: string, isRuntimeOnly: boolean): Result<Parts, ListRefusal> {
  return /^\s*\{/.test(text)
    ? partsOfJson(text, isRuntimeOnly)
    : ok(partsOfText(text, isRuntimeOnly))
}

/** The texts that describe what the SBOM is of, and what that is made of. */
type Parts = { readonly subject: string; readonly components: string }

/** Any of these can be missing, or be something else. */
type Json = {
  /** GitHub wraps the document. */
  readonly sbom?: Json
  readonly metadata?: { readonly component?: unknown }
  readonly components?: unknown
  readonly documentDescribes?: unknown
  readonly relationships?: unknown
  readonly packages?: unknown
}

function partsOfJson(text: string, isRuntimeOnly: boolean): Result<Parts, ListRefusal> {
  try {
    const given = JSON.parse(text) as Json
    const document = given.sbom ?? given
    const subject = document.metadata?.component ?? describedPackages(document)
    // Written again, it has none of the escapes that Go and PHP put into URLs.
    const components = JSON.stringify(document.components ?? document, (key, value: unknown) =>
      NO_COMPONENTS.has(key) || (isRuntimeOnly && isNotAtRuntime(value)) ? undefined : value,
    )
    return ok({ subject: JSON.stringify(subject), components })
  } catch (cause) {
    const detail = `it is not valid JSON: ${errorMessage(cause)}`
    return err({ kind: 'no-coordinates', detail })
  }
}

/** CycloneDX marks a component by its scope, and its plugin for Gradle by a property. */
function isNotAtRuntime(component: unknown): boolean {
  const { scope, properties } = (component ?? {}) as { scope?: unknown; properties?: unknown }
  const isForTests =
    Array.isArray(properties) &&
    properties.some((it) => it?.name === 'cdx:maven:package:test' && it.value === 'true')
  return scope === 'excluded' || isForTests
}

/** The same in XML, for a component without components inside. */
const COMPONENT = /<component\b(?:(?!<component\b).)*?<\/component>/gs
const NOT_AT_RUNTIME = /<scope>excluded<|"cdx:maven:package:test">true</

/** The tools that made the SBOM, what a component descends from, and references to components. */
const NO_COMPONENTS: ReadonlySet<string> = new Set(['metadata', 'pedigree', 'dependencies'])

/** The packages that an SPDX document is about. */
function describedPackages({ documentDescribes, relationships, packages }: Json): unknown[] {
  type Entry = Readonly<Record<string, unknown>> | null
  const listOf = (value: unknown) => (Array.isArray(value) ? (value as Entry[]) : [])
  const related = listOf(relationships)
    .filter((each) => each?.['relationshipType'] === 'DESCRIBES')
    .map((each) => each?.['relatedSpdxElement'])
  const ids = new Set([...listOf(documentDescribes), ...related])
  return listOf(packages).filter((each) => ids.has(each?.['SPDXID']))
}

function partsOfText(text: string, isRuntimeOnly: boolean): Parts {
  const element = (name: string) => new RegExp(`<((?:\\w+:)?${name})\\b[^>/]*>.*?</\\1>`, 'gs')
  const [metadata = ''] = text.match(element('metadata')) ?? []
  const components = [...NO_COMPONENTS].reduce(
    (rest, name) => rest.replace(element(name), ''),
    isRuntimeOnly ? text.replace(COMPONENT, (it) => (NOT_AT_RUNTIME.test(it) ? '' : it)) : text,
  )
  return { subject: metadata.replace(element('tools'), '') + describedTags(text), components }
}

/** The packages that an SPDX document in its tag-value form is about. */
function describedTags(text: string): string {
  const ids = [...text.matchAll(/^Relationship: \S+ DESCRIBES (\S+)/gm)].map(([, id]) => id)
  const packages = text.split(/^(?=PackageName:)/m).slice(1)
  return packages.filter((each) => ids.includes(/^SPDXID: (\S+)/m.exec(each)?.[1])).join('\n')
}

function purlsIn(text: string): readonly string[] {
  return text.replace(/&(?:amp|#38);/g, '&').match(/pkg:maven\/[^"'<>\s,;\\]+/g) ?? []
}

/** `pkg:maven/group/name@version?type=…&classifier=…` */
function wantedBy(purl: string): Wanted | undefined {
  const parsed = parsePurl(purl)
  if (!parsed?.namespace || !parsed.version) return undefined
  const { namespace: groupId, name: artifactId, version } = parsed
  const { classifier, type, project_path: projectPath } = parsed.qualifiers ?? {}
  const whole = [groupId, artifactId, type || 'jar', classifier ?? '', version].join(':')
  if (version === 'UNKNOWN' || !parseCoordinates(whole).ok) return undefined
  // Gradle's plugin marks the projects of the build, and calls a missing version thus.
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
