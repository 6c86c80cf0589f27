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
  const query = resultKind === 'download' ? forDownload(parsed.value) : parsed.value
  const scope = scopeOf(
    parts.repositories,
    principal,
    query.repository && repositoryNameFor(query.repository),
  )
  if (!scope.ok) return scope.error
  if (resultKind === 'download') return redirectToMatch(parts.search, exchange, scope.value, query)
  const position = positionOf(query.continuationToken)
  if (!position.ok) return position.error
  const page = await findPage(parts.search, scope.value, query, position.value)
  if (!page.ok) return page.error
  const { components, rawFiles, next } = page.value
  const all = components.flatMap(({ files }) => files)
  const formatter = await NexusItems.of(parts, exchange, [...all, ...rawFiles], '')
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
 * Defaults a Maven download without a checksum to `public`, so that scripts get the same file as
 * builds.
 */
function forDownload(query: NexusQuery): NexusQuery {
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

/** Redirects to the only matching file, or to the first match if the query has `sort`. */
async function redirectToMatch(
  parts: SearchParts,
  exchange: Exchange,
  scope: Scope,
  query: NexusQuery,
): Promise<Refusal | undefined> {
  const page = await findPage(parts, scope, query)
  if (!page.ok) return page.error
  const matching = page.value.components.flatMap((it) => (it.isUnlisted ? [] : it.matching))
  const files = query.classifier === undefined ? preferMainFiles(matching) : matching
  const [first] = files
  if (first === undefined) {
    const [raw] = page.value.rawFiles
    if (raw !== undefined) {
      const isOneFile = page.value.rawFiles.every(({ layout }) => layout.path === raw.layout.path)
      const isDecided = isOneFile || query.sort !== undefined || query.checksums.length > 0
      return isDecided ? redirectTo(exchange, raw.repository, raw.layout.path) : SEVERAL_RAW_FILES
    }
    if (page.value.next === undefined) return refusal('not-found', 'There is no such file.')
    return refusal(
      'invalid',
      'Too many artifacts match. Narrow the search with the group and name parameters.',
    )
  }
  // Files with the same checksum count as one match. So do the builds of a SNAPSHOT, and the newest
  // build comes first.
  const nameOf = ({ layout: { directory, coordinates } }: VersionFile) =>
    `${directory}:${coordinates.classifier}:${coordinates.extension}`
  const isUnique = query.checksums.length > 0 || files.every((it) => nameOf(it) === nameOf(first))
  if (!isUnique && query.sort === undefined) {
    const advice =
      'specify maven.extension and maven.classifier, and add sort=version to get the newest'
    return refusal('invalid', `Several files match: ${advice}.`)
  }
  return redirectTo(exchange, first.repository, first.place.path)
}

const SEVERAL_RAW_FILES = refusal(
  'invalid',
  'Several files match: specify the whole path as the name, or add sort=name&direction=desc to get the last.',
)

function redirectTo({ request, response }: Exchange, repository: string, path: string): undefined {
  // Use a relative path to the server root, because the server may be mounted under a prefix.
  const hasTrailingSlash = /download\/(?:\?|$)/i.test(request.url ?? '')
  const rootPath = '../'.repeat(hasTrailingSlash ? 6 : 5)
  const location = `${rootPath}repository/${repository}/${encodePath(path)}`
  response.writeHead(302, { Location: location, 'Content-Length': 0 }).end()
  return undefined
}

function positionOf(token: string | undefined): Result<Position | undefined, Refusal> {
  if (token === undefined) return ok(undefined)
  try {
    const [batch, skipped] = JSON.parse(Buffer.from(token, 'base64url').toString())
    const isValid = typeof batch === 'string' && Number.isInteger(skipped) && skipped >= 0
    return isValid ? ok([batch, skipped]) : err(FOREIGN_TOKEN)
  } catch {
    return err(FOREIGN_TOKEN)
  }
}
