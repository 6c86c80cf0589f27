import type { Coordinates } from '../../model/coordinates.ts'
import { fileOf } from '../dependency.ts'

/** An artifact in a list. If it has no extension, its POM determines the file. */
export type Wanted = Omit<Coordinates, 'extension'> & {
  readonly extension?: string
  /**
   * Set if the artifact may be absent from all repositories, such as a module of the list's own
   * project.
   */
  readonly isOptional?: true
}

/** The artifacts in a list, and the projects that the list itself describes. */
export type Listing = {
  readonly wanted: readonly Wanted[]
  readonly projects: readonly Project[]
}

export type Project = Pick<Coordinates, 'groupId' | 'version'>

/** A parse error. `detail` is a clause for use in a longer message. */
export type ListRefusal = { readonly kind: 'no-coordinates'; readonly detail: string }

/** Applies a dependency type, which tools print in place of the extension. */
export function ofType(wanted: Wanted, type: string): Wanted {
  return { ...wanted, ...fileOf({ ...wanted, type }) }
}

/**
 * Returns the extensions to try for an artifact. A custom packaging may be the extension itself, or
 * may produce a jar.
 */
export function extensionsOf(wanted: Wanted, packaging: string): readonly string[] {
  if (wanted.extension === undefined && wanted.classifier !== undefined) return ['jar']
  const { extension = 'jar' } = ofType(wanted, wanted.extension ?? packaging)
  if (!/^[\w.-]+$/.test(extension)) return ['jar']
  const isCustomPackaging = extension === packaging && !['jar', 'pom'].includes(extension)
  return isCustomPackaging ? [extension, 'jar'] : [extension]
}
