/** How each build tool declares an artifact. Names stay text, whatever characters they have. */
import type { PomDetails, VersionFile } from '../../../api-types/catalog.ts'
import { shellWord } from '../../../base/shell-word.ts'

type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

type File = Pick<VersionFile, 'extension' | 'classifier'>

export type Dependency = Coordinates & {
  /** As in the POM; `jar` if it is unknown. */
  readonly packaging?: string | undefined
  readonly pom?: Pick<PomDetails, 'packaging' | 'managesVersions' | 'dependencies'>
  readonly files?: readonly File[]
}

type Snippet = { readonly label: string; readonly text: string; readonly note?: string }

/** The packagings whose file is no jar. All others, such as `bundle`, need no type. */
const TYPES: ReadonlySet<string> = new Set(['war', 'ear', 'rar', 'aar', 'zip', 'tar.gz'])

/** The files that a module with the packaging `pom` may exist for, unlike its SBOM or its site. */
const PAYLOADS: ReadonlySet<string> = new Set([...TYPES, 'jar', 'exe'])
const DOCUMENTATION = /^(?:sources|javadoc|tests|site|source-release|src)$/

export function dependencySnippets(dependency: Dependency): Snippet[] {
  const packaging = dependency.pom?.packaging ?? dependency.packaging ?? 'jar'
  if (packaging === 'maven-plugin') return mavenPlugin(dependency)
  if (packaging === 'maven-archetype') return archetype(dependency)
  if (packaging === 'pom') return pomSnippets(dependency)
  return TYPES.has(packaging) ? file(dependency, { extension: packaging }) : jar(dependency)
}

/** Tells the uses of a POM apart. Maven has no field for that, but the names are conventional. */
function pomSnippets(dependency: Dependency): Snippet[] {
  const { groupId, artifactId, pom, files = [] } = dependency
  if (artifactId === `${groupId}.gradle.plugin`) return gradlePlugin(dependency)
  if (/(?:^|[-_.])bom(?:$|[-_.])/.test(artifactId)) return bom(dependency)
  if (/(?:^|[-_.])parent(?:$|[-_.])/.test(artifactId)) return parent(dependency)
  const payload = files.find(
    ({ extension, classifier = '' }) => PAYLOADS.has(extension) && !DOCUMENTATION.test(classifier),
  )
  if (payload !== undefined) return file(dependency, payload)
  const bringsLibraries = pom?.dependencies.some(
    ({ scope, isOptional }) => !isOptional && (scope === 'compile' || scope === 'runtime'),
  )
  if (bringsLibraries) return bundleOfLibraries(dependency)
  return pom?.managesVersions ? bom(dependency) : parent(dependency)
}

function jar(dependency: Coordinates): Snippet[] {
  return [
    { label: 'Maven', text: element('dependency', dependency) },
    ...gradle(notationOf(dependency)),
    { label: 'sbt', text: `libraryDependencies += ${sbtModule(dependency)}` },
  ]
}

function file(dependency: Coordinates, { extension, classifier }: File): Snippet[] {
  const fields = { type: extension, ...(classifier && { classifier }) }
  const notation = `${notationOf(dependency)}${classifier ? `:${classifier}` : ''}`
  // With `@`, Gradle omits the dependencies, which an Android library needs.
  const suffix = extension === 'aar' ? '' : `@${extension}`
  return [
    { label: 'Maven', text: element('dependency', dependency, fields) },
    ...gradle(notation + suffix),
  ]
}

function bundleOfLibraries(dependency: Coordinates): Snippet[] {
  return [
    { label: 'Maven', text: element('dependency', dependency, { type: 'pom' }) },
    ...gradle(notationOf(dependency)),
    { label: 'sbt', text: `libraryDependencies += (${sbtModule(dependency)}).pomOnly()` },
  ]
}

function bom(dependency: Coordinates): Snippet[] {
  const imported = element('dependency', dependency, { type: 'pom', scope: 'import' })
  const text = wrapped('dependencyManagement', wrapped('dependencies', imported))
  return [{ label: 'Maven', text }, ...platform(dependency)]
}

function parent(dependency: Dependency): Snippet[] {
  const maven = { label: 'Maven', text: element('parent', dependency) }
  return dependency.pom?.managesVersions ? [maven, ...platform(dependency)] : [maven]
}

function mavenPlugin(dependency: Coordinates): Snippet[] {
  const note = 'Add this to <build><plugins>.'
  return [{ label: 'Maven', text: element('plugin', dependency), note }]
}

function archetype({ groupId, artifactId, version }: Coordinates): Snippet[] {
  const flags = [
    `-DarchetypeGroupId=${shellWord(groupId)}`,
    `-DarchetypeArtifactId=${shellWord(artifactId)}`,
    `-DarchetypeVersion=${shellWord(version)}`,
  ]
  return [{ label: 'Maven', text: ['mvn archetype:generate', ...flags].join(' \\\n  ') }]
}

function gradlePlugin({ groupId, version }: Coordinates): Snippet[] {
  return [
    { label: KOTLIN, text: `plugins {\n  id(${kotlin(groupId)}) version ${kotlin(version)}\n}` },
    { label: GROOVY, text: `plugins {\n  id ${groovy(groupId)} version ${groovy(version)}\n}` },
  ]
}

const KOTLIN = 'Gradle (Kotlin)'
const GROOVY = 'Gradle (Groovy)'

function gradle(notation: string, wrap = (text: string) => text): Snippet[] {
  return [
    { label: KOTLIN, text: `implementation(${wrap(kotlin(notation))})` },
    { label: GROOVY, text: `implementation ${wrap(groovy(notation))}` },
  ]
}

function platform(dependency: Coordinates): Snippet[] {
  return gradle(notationOf(dependency), (text) => `platform(${text})`)
}

function notationOf({ groupId, artifactId, version }: Coordinates): string {
  return `${groupId}:${artifactId}:${version}`
}

function sbtModule({ groupId, artifactId, version }: Coordinates): string {
  const scalaName = /^(.+)_(?:2\.1\d|3)$/.exec(artifactId)?.[1]
  const name = scalaName === undefined ? `% ${scala(artifactId)}` : `%% ${scala(scalaName)}`
  return `${scala(groupId)} ${name} % ${scala(version)}`
}

function element(
  tag: string,
  { groupId, artifactId, version }: Coordinates,
  more: Readonly<Record<string, string>> = {},
): string {
  const fields = Object.entries({ groupId, artifactId, version, ...more })
  return wrapped(tag, fields.map(([name, text]) => `<${name}>${xml(text)}</${name}>`).join('\n'))
}

function wrapped(tag: string, content: string): string {
  return `<${tag}>\n${content.replace(/^/gm, '  ')}\n</${tag}>`
}

const xml = (text: string) => text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)
const kotlin = (text: string) => `"${text.replace(/["\\$]/g, '\\$&')}"`
const groovy = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`
const scala = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`
