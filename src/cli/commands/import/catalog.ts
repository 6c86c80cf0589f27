import type { Origin } from './source.ts'

/** A repository of a server that says which it has. */
export type Cataloged = {
  readonly name: string
  /** The address below that of the server. */
  readonly path: string
  readonly origin: Origin
}

/** Where servers list their repositories, below their own address, and how. */
export const CATALOGS: readonly {
  readonly path: string
  readonly read: (list: readonly Item[]) => readonly Cataloged[]
}[] = [
  { path: 'service/rest/v1/repositories', read: readNexus },
  { path: 'api/repositories', read: readArtifactory },
  { path: 'api/maven/details', read: readReposilite },
]

/** Only what is needed of each entry; any part can be missing. */
type Item = {
  readonly name?: string
  readonly key?: string
  readonly type?: string
  readonly format?: string
  readonly packageType?: string
  readonly url?: string
  readonly attributes?: { readonly proxy?: { readonly remoteUrl?: string } }
}

/** The entries of a catalog; none when the document is something else. */
export function itemsOf(document: Uint8Array | undefined): readonly Item[] {
  try {
    const value: unknown = JSON.parse(Buffer.from(document ?? []).toString())
    const list = Array.isArray(value) ? value : (value as { files?: unknown } | null)?.files
    return Array.isArray(list)
      ? list.filter((item) => typeof item === 'object' && item !== null)
      : []
  } catch {
    return []
  }
}

/** Groups have nothing of their own. */
function readNexus(list: readonly Item[]): readonly Cataloged[] {
  return list.flatMap(({ name, type, format, attributes }) => {
    if (name === undefined || format !== 'maven2' || type === 'group') return []
    const url = attributes?.proxy?.remoteUrl
    const origin = type === 'proxy' ? { remote: name, ...(url && { url }) } : 'deployed'
    return [{ name, path: `repository/${name}/`, origin }]
  })
}

function readArtifactory(list: readonly Item[]): readonly Cataloged[] {
  return list.flatMap(({ key, type, packageType = 'Maven', url }): readonly Cataloged[] => {
    if (key === undefined || !/maven|gradle|ivy|sbt/i.test(packageType) || type === 'VIRTUAL')
      return []
    if (type !== 'REMOTE') return [{ name: key, path: `${key}/`, origin: 'deployed' }]
    return [{ name: key, path: `${key}-cache/`, origin: { remote: key, ...(url && { url }) } }]
  })
}

/** Reposilite keeps what it has fetched among the files that were deployed. */
function readReposilite(list: readonly Item[]): readonly Cataloged[] {
  return list.flatMap(({ name, type }) =>
    name === undefined || type !== 'DIRECTORY'
      ? []
      : [{ name, path: `${name}/`, origin: 'deployed' }],
  )
}
