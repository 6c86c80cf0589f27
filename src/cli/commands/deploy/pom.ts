import { type Coordinates, escapeXml, formatGav } from '../../../maven/index.ts'

/** Returns the `<dependency>` element for an artifact, to paste into a `pom.xml`. */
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

/** Returns the dependency line for an artifact, to paste into a `build.gradle`. */
export function gradleSnippet(coordinates: Coordinates): string {
  const { classifier, extension } = coordinates
  const classifierSuffix = classifier === undefined ? '' : `:${classifier}`
  const extensionSuffix = extension === 'jar' ? '' : `@${extension}`
  return `implementation '${formatGav(coordinates)}${classifierSuffix}${extensionSuffix}'`
}
