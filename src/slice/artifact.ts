/** The parsed coordinates of a slice. The same notations are accepted as by `aether resolve`. */
export type SliceArtifact = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  /** The files that the coordinates may refer to, in Maven notation and in lookup order. */
  readonly candidates: readonly string[]
}

/**
 * Parses `group:artifact:version`, Gradle's `group:artifact:version[:classifier][@extension]` or
 * Maven's `group:artifact:extension[:classifier]:version`. Without an extension, the candidates are
 * a jar and a war.
 */
export function parseSliceArtifact(text: string): SliceArtifact | undefined {
  const [notation = '', explicitExtension, ...extraParts] = text.split('@')
  const parts = notation.split(':')
  if (parts.length < 3 || parts.length > 5 || parts.includes('')) return undefined
  if (extraParts.length > 0 || explicitExtension === '') return undefined
  const [groupId = '', artifactId = '', versionOrExtension = '', classifier] = parts
  // Four parts fit both notations, so the third part decides.
  const isExtension = /^[jw]ar$/i.test(versionOrExtension)
  const isMavenNotation = parts.length === 5 || (parts.length === 4 && isExtension)
  if (isMavenNotation) {
    if (explicitExtension !== undefined) return undefined
    return { groupId, artifactId, version: parts.at(-1) ?? '', candidates: [text] }
  }
  const version = versionOrExtension
  const extensions = explicitExtension === undefined ? ['jar', 'war'] : [explicitExtension]
  const candidates = extensions.map((extension) => {
    const prefix = `${groupId}:${artifactId}`
    if (classifier !== undefined) return `${prefix}:${extension}:${classifier}:${version}`
    return extension === 'jar' ? `${prefix}:${version}` : `${prefix}:${extension}:${version}`
  })
  return { groupId, artifactId, version, candidates }
}
