export type Dependency = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  /** As in the POM; `jar` if it is unknown. */
  readonly packaging?: string | undefined
}

/** The packagings whose file is no jar. All others, such as `bundle`, need no type. */
const TYPES: ReadonlySet<string> = new Set(['pom', 'war', 'ear', 'rar', 'aar', 'zip', 'tar.gz'])

/** How each build tool declares the dependency. Names stay text, whatever characters they have. */
export function dependencySnippets(dependency: Dependency): { label: string; text: string }[] {
  const { groupId, artifactId, version, packaging = 'jar' } = dependency
  const coordinates = `${groupId}:${artifactId}:${version}`
  // Gradle reads the type from the POM. It takes a POM alone as a platform, which is a BOM.
  const gradle = (text: string) => (packaging === 'pom' ? `platform(${text})` : text)
  const scalaName = /^(.+)_(?:2\.1\d|3)$/.exec(artifactId)?.[1]
  const sbtName = scalaName === undefined ? `% ${scala(artifactId)}` : `%% ${scala(scalaName)}`
  return [
    { label: 'Maven', text: maven(dependency) },
    { label: 'Gradle (Kotlin)', text: `implementation(${gradle(kotlin(coordinates))})` },
    { label: 'Gradle (Groovy)', text: `implementation ${gradle(groovy(coordinates))}` },
    {
      label: 'sbt',
      text: `libraryDependencies += ${scala(groupId)} ${sbtName} % ${scala(version)}`,
    },
  ]
}

function maven({ groupId, artifactId, version, packaging = 'jar' }: Dependency): string {
  const tag = packaging === 'maven-plugin' ? 'plugin' : 'dependency'
  const fields = { groupId, artifactId, version, ...(TYPES.has(packaging) && { type: packaging }) }
  const lines = Object.entries(fields).map(([name, text]) => `  <${name}>${xml(text)}</${name}>`)
  return [`<${tag}>`, ...lines, `</${tag}>`].join('\n')
}

const xml = (text: string) => text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)
const kotlin = (text: string) => `"${text.replace(/["\\$]/g, '\\$&')}"`
const groovy = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`
const scala = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`
