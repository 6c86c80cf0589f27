/**
 * Generates the snippets that declare an artifact in each build tool. Coordinates are escaped for
 * the language of each snippet.
 */
import type { PomDetails, VersionFile } from '../../../api-types/catalog.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatGav } from '../../../maven/model/coordinates.ts'
import { TOOL_LABELS } from '../tool-labels.ts'

type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

type File = Pick<VersionFile, 'extension' | 'classifier'>

export type Dependency = Coordinates & {
  /** The packaging to use if `pom` gives none. Defaults to `jar`. */
  readonly packaging?: string | undefined
  readonly pom?: Pick<PomDetails, 'packaging' | 'managesVersions' | 'dependencies'>
  readonly files?: readonly File[]
  /** Set for a proxy's copy, whose `files` are only those that builds have requested. */
  readonly upstream?: string | undefined
}

type Snippet = { readonly label: string; readonly text: string; readonly note?: string }

/**
 * Packagings whose main file is an archive other than a jar, so a dependency needs a `type`.
 * Unknown packagings, such as `bundle`, are assumed to produce a jar.
 */
const NON_JAR_PACKAGINGS: ReadonlySet<string> = new Set([
  'war',
  'ear',
  'rar',
  'aar',
  'zip',
  'tar.gz',
])

/** Extensions of files that can be the main output of a `pom` module, unlike an SBOM or a site. */
const PAYLOAD_EXTENSIONS: ReadonlySet<string> = new Set([
  ...NON_JAR_PACKAGINGS,
  'jar',
  'exe',
  'dll',
  'so',
  'dylib',
])
const METADATA_EXTENSION = /(?:^|\.)(?:pom|module|asc|sigstore|json|xml)$/
const AUXILIARY_CLASSIFIER = /^(?:sources|javadoc|tests|site|source-release|src)$/

export function dependencySnippets(dependency: Dependency): Snippet[] {
  const packaging = dependency.pom?.packaging ?? dependency.packaging ?? 'jar'
  if (packaging === 'maven-plugin') return mavenPluginSnippets(dependency)
  if (packaging === 'maven-archetype') return archetypeSnippets(dependency)
  if (packaging === 'pom') return pomSnippets(dependency)
  const usual = NON_JAR_PACKAGINGS.has(packaging) ? packaging : 'jar'
  const file = mainFileOf(dependency, usual)
  const isPlainJar = file.extension === 'jar' && !file.classifier
  return isPlainJar ? jarSnippets(dependency) : fileSnippets(dependency, file)
}

/** Returns the file that the packaging implies, unless another was deployed instead of it. */
function mainFileOf({ files = [], upstream }: Dependency, usual: string): File {
  const candidates = files.filter(
    ({ extension, classifier = '' }) =>
      !METADATA_EXTENSION.test(extension) && !AUXILIARY_CLASSIFIER.test(classifier),
  )
  const ofUsualType = candidates.filter(({ extension }) => extension === usual)
  const isUsual = upstream !== undefined || ofUsualType.some(({ classifier }) => !classifier)
  return (isUsual ? undefined : (ofUsualType[0] ?? candidates[0])) ?? { extension: usual }
}

/**
 * Returns the snippets for a module with `pom` packaging, which may be a plugin marker, BOM, parent
 * or dependency bundle. Maven has no field for this, so it is inferred from naming conventions and
 * the module's contents.
 */
function pomSnippets(dependency: Dependency): Snippet[] {
  const { groupId, artifactId, pom, files = [] } = dependency
  if (artifactId === `${groupId}.gradle.plugin`) return gradlePluginSnippets(dependency)
  if (/(?:^|[-_.])bom(?:$|[-_.])/.test(artifactId)) return bomSnippets(dependency)
  if (/(?:^|[-_.])parent(?:$|[-_.])/.test(artifactId)) return parentSnippets(dependency)
  const payload = files.find(
    ({ extension, classifier = '' }) =>
      PAYLOAD_EXTENSIONS.has(extension) && !AUXILIARY_CLASSIFIER.test(classifier),
  )
  if (payload !== undefined) return fileSnippets(dependency, payload)
  const hasRuntimeDependencies = pom?.dependencies.some(
    ({ scope, isOptional }) => !isOptional && (scope === 'compile' || scope === 'runtime'),
  )
  if (hasRuntimeDependencies) return dependencyBundleSnippets(dependency)
  return pom?.managesVersions ? bomSnippets(dependency) : parentSnippets(dependency)
}

function jarSnippets(dependency: Coordinates): Snippet[] {
  return [
    { label: TOOL_LABELS.maven, text: mavenElement('dependency', dependency) },
    ...gradleSnippets(formatGav(dependency)),
    { label: TOOL_LABELS.sbt, text: `libraryDependencies += ${sbtModule(dependency)}` },
  ]
}

function fileSnippets(dependency: Coordinates, { extension, classifier }: File): Snippet[] {
  const fields = { type: extension, ...(classifier && { classifier }) }
  const classifierSuffix = classifier ? `:${classifier}` : ''
  // With `@extension`, Gradle omits transitive dependencies, which an Android library needs.
  const extensionSuffix = extension === 'aar' ? '' : `@${extension}`
  return [
    { label: TOOL_LABELS.maven, text: mavenElement('dependency', dependency, fields) },
    ...gradleSnippets(formatGav(dependency) + classifierSuffix + extensionSuffix),
  ]
}

function dependencyBundleSnippets(dependency: Coordinates): Snippet[] {
  return [
    { label: TOOL_LABELS.maven, text: mavenElement('dependency', dependency, { type: 'pom' }) },
    ...gradleSnippets(formatGav(dependency)),
    { label: TOOL_LABELS.sbt, text: `libraryDependencies += (${sbtModule(dependency)}).pomOnly()` },
  ]
}

function bomSnippets(dependency: Coordinates): Snippet[] {
  const imported = mavenElement('dependency', dependency, { type: 'pom', scope: 'import' })
  const text = wrapInTag('dependencyManagement', wrapInTag('dependencies', imported))
  return [{ label: TOOL_LABELS.maven, text }, ...platformSnippets(dependency)]
}

function parentSnippets(dependency: Dependency): Snippet[] {
  const maven = { label: TOOL_LABELS.maven, text: mavenElement('parent', dependency) }
  return dependency.pom?.managesVersions ? [maven, ...platformSnippets(dependency)] : [maven]
}

function mavenPluginSnippets(dependency: Coordinates): Snippet[] {
  const note = 'Add this to <build><plugins>.'
  return [{ label: TOOL_LABELS.maven, text: mavenElement('plugin', dependency), note }]
}

function archetypeSnippets({ groupId, artifactId, version }: Coordinates): Snippet[] {
  const flags = [
    `-DarchetypeGroupId=${shellWord(groupId)}`,
    `-DarchetypeArtifactId=${shellWord(artifactId)}`,
    `-DarchetypeVersion=${shellWord(version)}`,
  ]
  return [{ label: TOOL_LABELS.maven, text: ['mvn archetype:generate', ...flags].join(' \\\n  ') }]
}

function gradlePluginSnippets({ groupId, version }: Coordinates): Snippet[] {
  return [
    {
      label: KOTLIN,
      text: `plugins {\n  id(${kotlinString(groupId)}) version ${kotlinString(version)}\n}`,
    },
    {
      label: GROOVY,
      text: `plugins {\n  id ${groovyString(groupId)} version ${groovyString(version)}\n}`,
    },
  ]
}

const KOTLIN = TOOL_LABELS['gradle-kotlin']
const GROOVY = TOOL_LABELS.gradle

function gradleSnippets(notation: string, wrap = (text: string) => text): Snippet[] {
  return [
    { label: KOTLIN, text: `implementation(${wrap(kotlinString(notation))})` },
    { label: GROOVY, text: `implementation ${wrap(groovyString(notation))}` },
  ]
}

function platformSnippets(dependency: Coordinates): Snippet[] {
  return gradleSnippets(formatGav(dependency), (text) => `platform(${text})`)
}

function sbtModule({ groupId, artifactId, version }: Coordinates): string {
  // With `%%`, sbt appends the Scala version, such as `_2.13` or `_3`, to the name.
  const scalaName = /^(.+)_(?:2\.1\d|3)$/.exec(artifactId)?.[1]
  const name =
    scalaName === undefined ? `% ${scalaString(artifactId)}` : `%% ${scalaString(scalaName)}`
  return `${scalaString(groupId)} ${name} % ${scalaString(version)}`
}

function mavenElement(
  tag: string,
  { groupId, artifactId, version }: Coordinates,
  extraFields: Readonly<Record<string, string>> = {},
): string {
  const fields = Object.entries({ groupId, artifactId, version, ...extraFields })
  const lines = fields.map(([name, text]) => `<${name}>${escapeXml(text)}</${name}>`)
  return wrapInTag(tag, lines.join('\n'))
}

function wrapInTag(tag: string, content: string): string {
  return `<${tag}>\n${content.replace(/^/gm, '  ')}\n</${tag}>`
}

const escapeXml = (text: string) => text.replace(/[&<>]/g, (char) => `&#${char.charCodeAt(0)};`)
const kotlinString = (text: string) => `"${text.replace(/["\\$]/g, '\\$&')}"`
const groovyString = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`
const scalaString = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`
