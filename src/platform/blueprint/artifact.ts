/** The coordinates of a slice, in the forms that `aether resolve` takes. */
export type SliceArtifact = {
  readonly groupId: string
  readonly artifactId: string
  /** The files that may be meant, in Maven's notation and in the order in which they are tried. */
  readonly candidates: readonly string[]
}

/**
 * Reads `group:artifact:version`, Gradle's `group:artifact:version[:classifier][@extension]` and
 * Maven's `group:artifact:extension[:classifier]:version`. Without an extension it is a jar or a
 * war.
 */
export function parseSliceArtifact(text: string): SliceArtifact | undefined {
  const [notation = '', given, ...more] = text.split('@')
  const parts = notation.split(':')
  if (parts.length < 3 || parts.length > 5 || parts.includes('')) return undefined
  if (more.length > 0 || given === '') return undefined
  const [groupId = '', artifactId = '', third = '', classifier] = parts
  const isMavens = parts.length === 5 || (parts.length === 4 && /^[jw]ar$/i.test(third))
  if (isMavens) return given === undefined ? { groupId, artifactId, candidates: [text] } : undefined
  const candidates = (given === undefined ? ['jar', 'war'] : [given]).map((extension) => {
    const isPlain = extension === 'jar' && classifier === undefined
    const kind = isPlain ? [] : [extension, classifier ?? []].flat()
    return [groupId, artifactId, ...kind, third].join(':')
  })
  return { groupId, artifactId, candidates }
}

/** An artifactId as part of URLs and file names: `Shop_2.13` is `shop-2-13`. */
export function sliceNameOf(artifactId: string): string {
  return artifactId
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, NAME_LENGTH_MAX)
    .replace(/-+$/, '')
}

const NAME_LENGTH_MAX = 40

/** Names end up in URLs, file names and environment variables. */
export const NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/
export const NAME_RULE =
  'at most 40 lowercase letters, digits and hyphens, and must start and end with a letter or digit'
