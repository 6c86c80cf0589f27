/** `/service/rest/v1/search` of Nexus, with `/assets` and `/assets/download`. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { mediaTypeOf } from '../model/media-type.ts'
import { encodePath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { type NexusQuery, parseNexusQuery } from '../search/nexus-query.ts'
import { type Component, findComponents, type Position } from '../search/nexus-search.ts'
import type { SearchParts } from '../search/search.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import { type Scope, scopeOf } from '../stored/scope.ts'
import type { VersionFile } from '../stored/stored-versions.ts'
import { generatedHead } from './head.http.ts'
import { sendBytes } from './response.http.ts'

export type NexusSearchParts = {
  readonly repositories: Repositories
  readonly search: SearchParts
  /** The root of the server as the client knows it, without a slash at its end. */
  readonly rootUrlOf: (request: Exchange['request']) => string
}

/** Answers, or returns why not. */
export async function searchAsNexus(
  parts: NexusSearchParts,
  exchange: Exchange,
  wanted: 'components' | 'assets' | 'download',
  parameters: URLSearchParams,
): Promise<Refusal | undefined> {
  const { principal, request } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  const parsed = parseNexusQuery([...parameters])
  if (!parsed.ok) return parsed.error
  const query = wanted === 'download' ? forDownload(parsed.value) : parsed.value
  const scope = scopeOf(parts.repositories, principal, query.repository)
  if (!scope.ok) return scope.error
  if (wanted === 'download') return redirect(parts.search, exchange, scope.value, query)
  const position = positionOf(query.continuationToken)
  if (!position.ok) return position.error
  const page = await findComponents(parts.search, scope.value, query, position.value)
  if (!page.ok) return page.error
  const { components, next } = page.value
  const root = parts.rootUrlOf(request)
  const items =
    wanted === 'assets'
      ? components.flatMap(({ matching }) => matching.map((file) => assetOf(file, root)))
      : components.flatMap((component) => componentOf(component, root) ?? [])
  const continuationToken = next === undefined ? null : encoded(JSON.stringify(next))
  const bytes = Buffer.from(JSON.stringify({ items, continuationToken }))
  sendBytes(exchange, generatedHead('application/json', bytes), bytes)
  return undefined
}

/** Scripts that name no checksum mean the main file, as builds would get it. */
function forDownload(query: NexusQuery): NexusQuery {
  if (query.checksums.length > 0) return query
  return { ...query, repository: query.repository ?? 'public', classifier: query.classifier ?? '' }
}

/** To the only file that matches, or with `sort` to the first. */
async function redirect(
  parts: SearchParts,
  { request, response }: Exchange,
  scope: Scope,
  query: NexusQuery,
): Promise<Refusal | undefined> {
  const page = await findComponents(parts, scope, query)
  if (!page.ok) return page.error
  const files = page.value.components.flatMap(({ matching }) => matching)
  const [first] = files
  if (first === undefined) {
    return page.value.next === undefined
      ? refusal('not-found', 'There is no such file.')
      : refusal('invalid', 'Too many artifacts match. Add group and name.')
  }
  // Equal bytes are one file, and so are the builds of a SNAPSHOT, of which the newest is first.
  const nameOf = ({ layout: { directory, coordinates } }: VersionFile) =>
    `${directory}:${coordinates.classifier}:${coordinates.extension}`
  const isOne = query.checksums.length > 0 || files.every((it) => nameOf(it) === nameOf(first))
  if (!isOne && query.sort === undefined) {
    const mend = 'name maven.extension, and add sort=version to get the newest'
    return refusal('invalid', `Several files match: ${mend}.`)
  }
  // From here to the root of the server, which may have a prefix.
  const up = '../'.repeat(/download\/(?:\?|$)/i.test(request.url ?? '') ? 6 : 5)
  const location = `${up}repository/${first.repository}/${encodePath(first.place.path)}`
  response.writeHead(302, { Location: location, 'Content-Length': 0 }).end()
  return undefined
}

function componentOf({ files }: Component, root: string) {
  const [first] = files
  if (first === undefined) return undefined
  const { repository, layout } = first
  const { groupId, artifactId, version } = layout.coordinates
  return {
    id: encoded(`${repository}:${groupId}:${artifactId}:${version}`),
    repository,
    format: 'maven2',
    group: groupId,
    name: artifactId,
    version,
    assets: files.map((file) => assetOf(file, root)),
  }
}

function assetOf({ repository, layout, stored: { record } }: VersionFile, root: string) {
  const { path, coordinates, baseVersion } = layout
  return {
    downloadUrl: `${root}/repository/${repository}/${encodePath(path)}`,
    path,
    id: encoded(`${repository}:${path}`),
    repository,
    format: 'maven2',
    checksum: record.sums,
    contentType: mediaTypeOf(path),
    lastModified: new Date(publishedMs(timesOf(record))).toISOString().replace('Z', '+00:00'),
    uploader: record.origin === undefined ? record.publisher : null,
    fileSize: record.sizeBytes,
    maven2: { ...coordinates, baseVersion },
  }
}

function encoded(text: string): string {
  return Buffer.from(text).toString('base64url')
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

const FOREIGN_TOKEN = refusal('invalid', 'This continuationToken is not one of this server.')
