/** Serves Nexus's `/service/rest/v1/search`, `/search/assets` and `/search/assets/download`. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { encodePath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { type Scope, scopeOf } from '../policy/access/scope.ts'
import type { VersionFile } from '../read/stored-versions.ts'
import type { Repositories } from '../repositories/repository.ts'
import { type NexusQuery, parseNexusQuery } from '../search/nexus-query.ts'
import { findPage, type Position } from '../search/nexus-search.ts'
import type { SearchParts } from '../search/search.ts'
import { FOREIGN_TOKEN } from './component-list.http.ts'
import { encodeId, type NexusItemParts, NexusItems, sendJson } from './nexus-items.http.ts'

export type NexusSearchParts = NexusItemParts & {
  readonly repositories: Repositories
  readonly search: SearchParts
}

/** Runs a search and sends the result, or returns an error for the caller to send. */
export async function searchAsNexus(
  parts: NexusSearchParts,
  exchange: Exchange,
  resultKind: 'components' | 'assets' | 'download',
  parameters: URLSearchParams,
): Promise<Refusal | undefined> {
  const { principal } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  const parsed = parseNexusQuery([...parameters])
  if (!parsed.ok) return parsed.error
  const query = resultKind === 'download' ? withDefaultRepository(parsed.value) : parsed.value
  const scope = scopeOf(
    parts.repositories,
    principal,
    query.repository && repositoryNameFor(query.repository),
  )
  if (!scope.ok) return scope.error
  if (resultKind === 'download') return redirectToMatch(parts.search, exchange, scope.value, query)
  const position = parseContinuationToken(query.continuationToken)
  if (!position.ok) return position.error
  const page = await findPage(parts.search, scope.value, query, position.value)
  if (!page.ok) return page.error
  const { components, rawFiles, next } = page.value
  const mavenFiles = components.flatMap(({ files }) => files)
  const formatter = await NexusItems.load(parts, exchange, [...mavenFiles, ...rawFiles], '')
  if (!formatter.ok) return formatter.error
  const items =
    resultKind === 'assets'
      ? components.flatMap(({ matching }) => matching.map((file) => formatter.value.asset(file)))
      : components.flatMap(({ files }) => formatter.value.component(files) ?? [])
  const rawItems = rawFiles.map((file) =>
    resultKind === 'assets' ? formatter.value.rawAsset(file) : formatter.value.rawComponent(file),
  )
  const continuationToken = next === undefined ? null : encodeId(JSON.stringify(next))
  return sendJson(exchange, { items: [...items, ...rawItems], continuationToken })
}

/**
 * Defaults the repository of a Maven download to `public`, so that scripts get the same file as
 * builds. A search by checksum still covers all repositories.
 */
function withDefaultRepository(query: NexusQuery): NexusQuery {
  if (query.checksums.length > 0 || !query.isMaven) return query
  return { ...query, repository: query.repository ?? 'public' }
}

/**
 * Drops classified files that have a main file with the same version and extension, such as a
 * sources jar. Nexus matches any classifier if none is specified, but scripts want the main file.
 */
function preferMainFiles(files: readonly VersionFile[]): readonly VersionFile[] {
  const isMain = ({ layout }: VersionFile) => !layout.coordinates.classifier
  const kindOf = ({ layout }: VersionFile) => `${layout.directory}:${layout.coordinates.extension}`
  const withMain = new Set(files.filter(isMain).map(kindOf))
  return files.filter((file) => isMain(file) || !withMain.has(kindOf(file)))
}

/**
 * Redirects to the matching file. Several matches are an error, unless the query has `sort` or a
 * checksum: then the first match is used.
 */
async function redirectToMatch(
  parts: SearchParts,
  exchange: Exchange,
  scope: Scope,
  query: NexusQuery,
): Promise<Refusal | undefined> {
  const page = await findPage(parts, scope, query)
  if (!page.ok) return page.error
  const { components, rawFiles, next } = page.value
  const matching = components.flatMap((each) => (each.isUnlisted ? [] : each.matching))
  const files = query.classifier === undefined ? preferMainFiles(matching) : matching
  // The matches of a checksum search all have the same content, so any of them will do.
  const acceptsFirstMatch = query.sort !== undefined || query.checksums.length > 0

  const [file] = files
  if (file !== undefined) {
    // The builds of a SNAPSHOT count as one match, and the newest build comes first.
    const isUnique = files.every((each) => matchKeyOf(each) === matchKeyOf(file))
    if (!isUnique && !acceptsFirstMatch) return SEVERAL_MAVEN_FILES
    return redirectTo(exchange, file.repository, file.place.path)
  }

  const [rawFile] = rawFiles
  if (rawFile !== undefined) {
    const isUnique = rawFiles.every(({ layout }) => layout.path === rawFile.layout.path)
    if (!isUnique && !acceptsFirstMatch) return SEVERAL_RAW_FILES
    return redirectTo(exchange, rawFile.repository, rawFile.layout.path)
  }

  if (next === undefined) return refusal('not-found', 'There is no such file.')
  return refusal(
    'invalid',
    'Too many artifacts match. Narrow the search with the group and name parameters.',
  )
}

function matchKeyOf({ layout: { directory, coordinates } }: VersionFile): string {
  return `${directory}:${coordinates.classifier}:${coordinates.extension}`
}

const SEVERAL_MAVEN_FILES = refusal(
  'invalid',
  'Several files match: specify maven.extension and maven.classifier, and add sort=version to get the newest.',
)

const SEVERAL_RAW_FILES = refusal(
  'invalid',
  'Several files match: specify the whole path as the name, or add sort=name&direction=desc to get the last.',
)

/** Number of directories in `/service/rest/v1/search/assets/`, where the download URL is. */
const DOWNLOAD_URL_DEPTH = 5

function redirectTo({ request, response }: Exchange, repository: string, path: string): undefined {
  // Use a relative path to the server root, because the server may be mounted under a prefix.
  const hasTrailingSlash = /download\/(?:\?|$)/i.test(request.url ?? '')
  const rootPath = '../'.repeat(hasTrailingSlash ? DOWNLOAD_URL_DEPTH + 1 : DOWNLOAD_URL_DEPTH)
  const location = `${rootPath}repository/${repository}/${encodePath(path)}`
  response.writeHead(302, { Location: location, 'Content-Length': 0 }).end()
  return undefined
}

function parseContinuationToken(token: string | undefined): Result<Position | undefined, Refusal> {
  if (token === undefined) return ok(undefined)
  try {
    const [batch, skipped] = JSON.parse(Buffer.from(token, 'base64url').toString())
    const isValid = typeof batch === 'string' && Number.isInteger(skipped) && skipped >= 0
    return isValid ? ok([batch, skipped]) : err(FOREIGN_TOKEN)
  } catch {
    return err(FOREIGN_TOKEN)
  }
}
