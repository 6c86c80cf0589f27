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

export const NAME_LENGTH_MAX = 40

/**
 * Pattern for valid names. It is strict because names appear in URLs, file names and environment
 * variables.
 */
export const NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/
export const NAME_RULE =
  'at most 40 lowercase letters, digits and hyphens, and must start and end with a letter or digit'
