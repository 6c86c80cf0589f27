/** The parsed coordinates of a slice. The same notations are accepted as by `aether resolve`. */
export type SliceArtifact = {
  readonly groupId: string
  readonly artifactId: string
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
    return explicitExtension === undefined ? { groupId, artifactId, candidates: [text] } : undefined
  }
  const version = versionOrExtension
  const extensions = explicitExtension === undefined ? ['jar', 'war'] : [explicitExtension]
  const candidates = extensions.map((extension) => {
    const prefix = `${groupId}:${artifactId}`
    if (classifier !== undefined) return `${prefix}:${extension}:${classifier}:${version}`
    return extension === 'jar' ? `${prefix}:${version}` : `${prefix}:${extension}:${version}`
  })
  return { groupId, artifactId, candidates }
}

/**
 * Converts an artifactId to a name that is safe in URLs and file names: `Shop_2.13` becomes
 * `shop-2-13`.
 */
export function sliceNameOf(artifactId: string): string {
  return artifactId
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, NAME_LENGTH_MAX)
    .replace(/-+$/, '')
}

const NAME_LENGTH_MAX = 40

/**
 * Pattern for valid names. It is strict because names appear in URLs, file names and environment
 * variables.
 */
export const NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/
export const NAME_RULE =
  'at most 40 lowercase letters, digits and hyphens, and must start and end with a letter or digit'
