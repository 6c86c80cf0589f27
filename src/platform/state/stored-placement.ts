/**
 * The stored form of a placement. It has the feature `colocated-databases` also as a flag, which
 * takes precedence: 0.2.0 stored only the flag, and the previous release drops the feature without it.
 */
import type { Placement } from '../../slice/service/index.ts'

const COLOCATION = 'colocated-databases'

type StoredPlacement = Placement & { readonly colocatesDatabases?: true | undefined }

export function toStoredPlacement(placement: Placement): StoredPlacement {
  return { ...placement, colocatesDatabases: placement.features?.includes(COLOCATION) || undefined }
}

export function fromStoredPlacement(stored: StoredPlacement): Placement {
  const { colocatesDatabases, features = [], ...placement } = stored
  const others = features.filter((feature) => feature !== COLOCATION)
  return { ...placement, features: (colocatesDatabases ? [...others, COLOCATION] : others).sort() }
}
