import * as z from 'zod/mini'
import type { Origin } from './source.ts'

/** A repository of a server that says which it has. */
export type Cataloged = {
  readonly name: string
  /** The address below that of the server. */
  readonly path: string
  readonly origin: Origin
  /** A raw repository of Nexus, or a generic repository of Artifactory: copied only if named. */
  readonly plainFormat?: 'raw' | 'generic' | undefined
  /** Where Reposilite lists it as JSON, also below the server's address. */
  readonly details?: string
}

/** Where servers list their repositories, below their own address, and how. */
export const CATALOGS: readonly {
  readonly path: string
  readonly read: (list: readonly CatalogItem[]) => readonly Cataloged[]
}[] = [
  { path: 'service/rest/v1/repositories', read: readNexus },
  { path: 'api/repositories', read: readArtifactory },
  { path: 'api/maven/details', read: readReposilite },
]

/** Only what is needed of each entry; any part can be missing. */
export type CatalogItem = {
  readonly name?: string
  readonly key?: string
  readonly type?: string
  readonly format?: string
  readonly packageType?: string
  readonly url?: string
  readonly attributes?: { readonly proxy?: { readonly remoteUrl?: string } }
}

/** Undefined for a page, or anything else that is no JSON. */
export function jsonIn(document: Uint8Array | undefined): unknown {
  try {
    return JSON.parse(Buffer.from(document ?? []).toString())
  } catch {
    return undefined
  }
}

/** The entries of a catalog; none when the document is something else. */
export function itemsOf(document: Uint8Array | undefined): readonly CatalogItem[] {
  const value = jsonIn(document)
  const list = Array.isArray(value) ? value : (value as { files?: unknown } | null)?.files
  return Array.isArray(list) ? list.filter((item) => typeof item === 'object' && item !== null) : []
}

export const NEXUS_FORMATS: readonly string[] = ['maven2', 'raw']

/** Groups have nothing of their own. */
function readNexus(list: readonly CatalogItem[]): readonly Cataloged[] {
  return list.flatMap(({ name, type, format, attributes }) => {
    if (name === undefined || !NEXUS_FORMATS.includes(format ?? '') || type === 'group') return []
    const url = attributes?.proxy?.remoteUrl
    const origin = type === 'proxy' ? { remote: name, ...(url && { url }) } : 'deployed'
    return [
      {
        name,
        path: `repository/${name}/`,
        origin,
        plainFormat: format === 'raw' ? format : undefined,
      },
    ]
  })
}

/** Checks a package type of Artifactory, whose oldest versions report none. */
export function isSupportedPackageType(packageType = 'Maven'): boolean {
  return /maven|gradle|ivy|sbt|generic/i.test(packageType)
}

function readArtifactory(list: readonly CatalogItem[]): readonly Cataloged[] {
  return list.flatMap(({ key, type, packageType, url }): readonly Cataloged[] => {
    if (key === undefined || !isSupportedPackageType(packageType) || type === 'VIRTUAL') return []
    const plainFormat = packageType?.toLowerCase() === 'generic' ? 'generic' : undefined
    if (type !== 'REMOTE') return [{ name: key, path: `${key}/`, origin: 'deployed', plainFormat }]
    const origin = { remote: key, ...(url && { url }) }
    return [{ name: key, path: `${key}-cache/`, origin, plainFormat }]
  })
}

/** Reposilite keeps what it has fetched among the files that were deployed. */
function readReposilite(list: readonly CatalogItem[]): readonly Cataloged[] {
  return list.flatMap(({ name, type }) =>
    name === undefined || type !== 'DIRECTORY'
      ? []
      : [{ name, path: `${name}/`, origin: 'deployed', details: `api/maven/details/${name}` }],
  )
}

/** Only a token that manages Reposilite may read this. */
export const REPOSILITE_SETTINGS = 'api/settings/domain/maven'

const ReposiliteSettings = z.object({
  repositories: z.array(
    z.object({ id: z.string(), proxied: z.nullish(z.array(z.object({ reference: z.string() }))) }),
  ),
})

/** By repository, the URLs and repositories that it mirrors; empty for another document. */
export function mirrorsIn(settings: Uint8Array | undefined): Map<string, readonly string[]> {
  const { repositories = [] } = z.safeParse(ReposiliteSettings, jsonIn(settings)).data ?? {}
  return new Map(
    repositories.map(({ id, proxied }) => [id, (proxied ?? []).map(({ reference }) => reference)]),
  )
}
