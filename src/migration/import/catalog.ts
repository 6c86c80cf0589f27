import * as z from 'zod/mini'
import type { Origin } from './source.ts'

/** A repository from a source server's catalog, which is the server's list of its repositories. */
export type CatalogRepository = {
  readonly name: string
  /** Path relative to the server's base URL. */
  readonly path: string
  readonly origin: Origin
  /** Set for a raw Nexus or generic Artifactory repository, which is copied only on request. */
  readonly plainFormat?: 'raw' | 'generic' | undefined
  /** Path of Reposilite's JSON listing, relative to the server's base URL. */
  readonly details?: string
}

/** Catalog path, relative to the base URL, and parser for each supported server. */
export const CATALOGS: readonly {
  readonly path: string
  readonly read: (list: readonly CatalogItem[]) => readonly CatalogRepository[]
}[] = [
  { path: 'service/rest/v1/repositories', read: readNexus },
  { path: 'api/repositories', read: readArtifactory },
  { path: 'api/maven/details', read: readReposilite },
]

/** The fields of a catalog entry that the import uses. Any of them can be missing. */
export type CatalogItem = {
  readonly name?: string
  readonly key?: string
  readonly type?: string
  readonly format?: string
  readonly packageType?: string
  readonly url?: string
  readonly attributes?: { readonly proxy?: { readonly remoteUrl?: string } }
}

/** Parses a document as JSON. Returns undefined for anything else, such as an HTML page. */
export function parseJsonDocument(document: Uint8Array | undefined): unknown {
  try {
    return JSON.parse(Buffer.from(document ?? []).toString())
  } catch {
    return undefined
  }
}

/** Returns the entries of a catalog, or an empty list if the document is not a catalog. */
export function parseCatalogItems(document: Uint8Array | undefined): readonly CatalogItem[] {
  const value = parseJsonDocument(document)
  const list = Array.isArray(value) ? value : (value as { files?: unknown } | null)?.files
  if (!Array.isArray(list)) return []
  return list.filter((item) => typeof item === 'object' && item !== null)
}

export const NEXUS_FORMATS: readonly string[] = ['maven2', 'raw']

/** Parses a Nexus catalog. Groups are skipped, because they store no files. */
function readNexus(list: readonly CatalogItem[]): readonly CatalogRepository[] {
  return list.flatMap(({ name, type, format, attributes }) => {
    const isSupported = NEXUS_FORMATS.includes(format ?? '')
    if (name === undefined || !isSupported || type === 'group') return []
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

/** Reports whether an Artifactory package type is supported. The oldest versions report no type. */
export function isSupportedPackageType(packageType = 'Maven'): boolean {
  return /maven|gradle|ivy|sbt|generic/i.test(packageType)
}

function readArtifactory(list: readonly CatalogItem[]): readonly CatalogRepository[] {
  return list.flatMap(({ key, type, packageType, url }): readonly CatalogRepository[] => {
    if (key === undefined || !isSupportedPackageType(packageType) || type === 'VIRTUAL') return []
    const plainFormat = packageType?.toLowerCase() === 'generic' ? 'generic' : undefined
    if (type !== 'REMOTE') return [{ name: key, path: `${key}/`, origin: 'deployed', plainFormat }]
    const origin = { remote: key, ...(url && { url }) }
    return [{ name: key, path: `${key}-cache/`, origin, plainFormat }]
  })
}

/** Parses a Reposilite catalog. Reposilite stores cached and deployed files together. */
function readReposilite(list: readonly CatalogItem[]): readonly CatalogRepository[] {
  return list.flatMap(({ name, type }) =>
    name === undefined || type !== 'DIRECTORY'
      ? []
      : [{ name, path: `${name}/`, origin: 'deployed', details: `api/maven/details/${name}` }],
  )
}

/** Path of Reposilite's Maven settings. Reading them requires a management token. */
export const REPOSILITE_SETTINGS = 'api/settings/domain/maven'

const ReposiliteSettings = z.object({
  repositories: z.array(
    z.object({ id: z.string(), proxied: z.nullish(z.array(z.object({ reference: z.string() }))) }),
  ),
})

/**
 * Returns the URLs and repositories that each Reposilite repository mirrors. The map is empty if
 * the document has another format.
 */
export function parseReposiliteMirrors(
  settings: Uint8Array | undefined,
): Map<string, readonly string[]> {
  const { repositories = [] } =
    z.safeParse(ReposiliteSettings, parseJsonDocument(settings)).data ?? {}
  return new Map(
    repositories.map(({ id, proxied }) => [id, (proxied ?? []).map(({ reference }) => reference)]),
  )
}
