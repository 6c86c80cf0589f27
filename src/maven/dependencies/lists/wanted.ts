import type { Coordinates } from '../../model/coordinates.ts'
import { fileOf } from '../dependency.ts'

/** An artifact in a list; without an extension its POM says what it is. */
export type Wanted = Omit<Coordinates, 'extension'> & {
  readonly extension?: string
  /** The artifact need not be in any repository, as a module of the project that the list is of. */
  readonly isOptional?: true
}

/** The artifacts of a list. `projects` are those that the list itself describes. */
export type Listing = {
  readonly wanted: readonly Wanted[]
  readonly projects: readonly Project[]
}

export type Project = Pick<Coordinates, 'groupId' | 'version'>

/** `detail` is a clause. */
export type ListRefusal = { readonly kind: 'no-coordinates'; readonly detail: string }

/** The file of a dependency of this type, which tools write where an extension would be. */
export function ofType(wanted: Wanted, type: string): Wanted {
  return { ...wanted, ...fileOf({ ...wanted, type }) }
}
