import { type Coordinates, escapeXml } from '../../../maven/index.ts'

/** What to paste into a `pom.xml` to depend on an artifact. */
export function mavenSnippet(coordinates: Coordinates): string {
  const { groupId, artifactId, version, classifier, extension } = coordinates
  const optional = [
    ...(classifier === undefined ? [] : [`  <classifier>${escapeXml(classifier)}</classifier>`]),
    ...(extension === 'jar' ? [] : [`  <type>${escapeXml(extension)}</type>`]),
  ]
  return [
    '<dependency>',
    `  <groupId>${escapeXml(groupId)}</groupId>`,
    `  <artifactId>${escapeXml(artifactId)}</artifactId>`,
    `  <version>${escapeXml(version)}</version>`,
    ...optional,
    '</dependency>',
  ].join('\n')
}

/** The line to paste into the dependencies of a `build.gradle`. */
export function gradleSnippet(coordinates: Coordinates): string {
  const { groupId, artifactId, version, classifier, extension } = coordinates
  const suffix = `${classifier === undefined ? '' : `:${classifier}`}${extension === 'jar' ? '' : `@${extension}`}`
  return `implementation '${groupId}:${artifactId}:${version}${suffix}'`
}
