/**
 * Lists the source repositories that builds use directly, and the stores behind each. Does no I/O.
 */
import { METADATA_FILE } from '../maven/index.ts'
import type { Holdings, Inventory } from './inventory.ts'
import type { Translation } from './translation.ts'

/** A repository's name on the source server (`there`) and in Aether (`here`). */
type RepositoryNames = { readonly there: string; readonly here: string }

/** A hosted or proxy repository, with a summary of what it holds on the source server. */
export type Store = RepositoryNames & { readonly isProxy: boolean; readonly holdings: Holdings }

/** A group, or a repository that belongs to no group. `stores` are in resolution order. */
export type Endpoint = RepositoryNames & { readonly stores: readonly Store[] }

/**
 * Returns the endpoints that have copied stores. `isCopied` takes a repository's name in Aether.
 */
export function endpointsOf(
  { names, repositories }: Translation,
  inventory: Inventory,
  isCopied: (name: string) => boolean,
): readonly Endpoint[] {
  const sourceNames = new Map([...names].map(([there, here]) => [here, there]))
  const storesOf = (here: string, visited: Set<string>): readonly Store[] => {
    const entry = repositories.get(here)
    const there = sourceNames.get(here)
    if (entry === undefined || there === undefined) return []
    if (visited.has(here) || !isCopied(here)) return []
    visited.add(here)
    if (entry.members !== undefined)
      return entry.members.flatMap((member) => storesOf(member, visited))
    return [{ there, here, isProxy: entry.type === 'proxy', holdings: inventory.of(there) }]
  }
  const members = new Set([...repositories.values()].flatMap((entry) => entry.members ?? []))
  return [...names]
    .filter(([, here]) => repositories.get(here)?.type === 'group' || !members.has(here))
    .map(([there, here]) => ({ there, here, stores: storesOf(here, new Set()) }))
    .filter(({ stores }) => stores.length > 0)
}

/** Returns the distinct stores of the endpoints. A store may belong to several groups. */
export function storesIn(endpoints: readonly Endpoint[]): readonly Store[] {
  const all = endpoints.flatMap(({ stores }) => stores)
  const byName = new Map(all.map((store) => [store.here, store]))
  return [...byName.values()]
}

/** Converts an artifact directory to coordinates: `com/acme/app` becomes `com.acme:app`. */
export function artifactAt(directory: string): string {
  return directory.replace(/\/(?=[^/]*$)/, ':').replaceAll('/', '.')
}

export function holdsArtifact({ holdings }: Store, directory: string): boolean {
  return holdings.artifacts.has(directory) || holdings.metadata.has(`${directory}/${METADATA_FILE}`)
}
