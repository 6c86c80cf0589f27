import { type Coordinates, formatCoordinates, formatGa, type Gav } from '../../model/coordinates.ts'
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
  readonly marks?: Omit<TransferList, 'entries'>
}

/** Whether a site's list was written for projects, or has only the requests of builds. */
export type ListKind = 'projects' | 'requests'

/** What the projects of a list already have at the site. */
export type ProjectContext<Name = Gav> = {
  /** The parents and BOMs that they build under. */
  readonly under: readonly Name[]
  /** The libraries and tools whose needs the entries may change. */
  readonly uses: readonly Name[]
}

/** A list for `aether mirror fetch`. Only those of `aether mirror wanted` have a kind. */
export type TransferList = ProjectContext & {
  readonly kind: ListKind | undefined
  readonly entries: readonly Wanted[]
}

export type Project = Pick<Coordinates, 'groupId' | 'version'>

/** A parse error. `detail` is a clause for use in a longer message. */
export type ListRefusal = { readonly kind: 'no-coordinates'; readonly detail: string }

/** Returns an entry as a line of a list. */
export function formatEntry(entry: Wanted): string {
  if (entry.version === '') return formatGa(entry)
  return formatCoordinates({ extension: 'jar', ...entry })
}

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
