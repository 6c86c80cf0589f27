/**
 * A repository to match against mirrors. It is external unless its host is `localhost` or
 * `127.0.0.1`.
 */
export type MirroredRepository = { readonly id: string; readonly isExternal: boolean }

export const MAVEN_CENTRAL: MirroredRepository = { id: 'central', isExternal: true }

/**
 * Reports whether a `<mirrorOf>` pattern matches a repository, like maven-resolver's
 * DefaultMirrorSelector. The pattern lists ids, `*` and `external:*`, and `!id` excludes a
 * repository.
 */
export function isMirrorOf(mirrorOf: string, { id, isExternal }: MirroredRepository): boolean {
  const names = mirrorOf.split(',').map((name) => name.trim())
  const explicit = names.find((name) => name === id || name === `!${id}`)
  if (explicit !== undefined) return explicit === id
  return names.includes('*') || (isExternal && names.includes('external:*'))
}

/**
 * Returns the mirror that Maven selects: the first mirror of exactly this id, or else the first
 * mirror whose pattern matches.
 */
export function mirrorFor<Mirror extends { readonly mirrorOf: string }>(
  mirrors: readonly Mirror[],
  repository: MirroredRepository,
): Mirror | undefined {
  return (
    mirrors.find(({ mirrorOf }) => mirrorOf === repository.id) ??
    mirrors.find(({ mirrorOf }) => isMirrorOf(mirrorOf, repository))
  )
}
