/** `/service/rest/v1/search` of Nexus, with `/assets` and `/assets/download`. */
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

/** Answers, or returns why not. */
export async function searchAsNexus(
  parts: NexusSearchParts,
  exchange: Exchange,
  wanted: 'components' | 'assets' | 'download',
  parameters: URLSearchParams,
): Promise<Refusal | undefined> {
  const { principal } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  const parsed = parseNexusQuery([...parameters])
  if (!parsed.ok) return parsed.error
  const query = wanted === 'download' ? forDownload(parsed.value) : parsed.value
  const scope = scopeOf(
    parts.repositories,
    principal,
    query.repository && repositoryNameFor(query.repository),
  )
  if (!scope.ok) return scope.error
  if (wanted === 'download') return redirect(parts.search, exchange, scope.value, query)
  const position = positionOf(query.continuationToken)
  if (!position.ok) return position.error
  const page = await findPage(parts.search, scope.value, query, position.value)
  if (!page.ok) return page.error
  const { components, rawFiles, next } = page.value
  const all = components.flatMap(({ files }) => files)
  const shown = await NexusItems.of(parts, exchange, [...all, ...rawFiles], '')
  if (!shown.ok) return shown.error
  const items =
    wanted === 'assets'
      ? components.flatMap(({ matching }) => matching.map((file) => shown.value.asset(file)))
      : components.flatMap(({ files }) => shown.value.component(files) ?? [])
  const rawItems = rawFiles.map((file) =>
    wanted === 'assets' ? shown.value.rawAsset(file) : shown.value.rawComponent(file),
  )
  const continuationToken = next === undefined ? null : encodeId(JSON.stringify(next))
  return sendJson(exchange, { items: [...items, ...rawItems], continuationToken })
}

/** Scripts that name no checksum mean what builds would get. */
function forDownload(query: NexusQuery): NexusQuery {
  if (query.checksums.length > 0 || !query.isMaven) return query
  return { ...query, repository: query.repository ?? 'public' }
}

/**
 * Nexus takes any classifier where none is named. Beside the main file of its version and
 * extension, such as a jar beside its sources, a script means that one.
 */
function preferMainFiles(files: readonly VersionFile[]): readonly VersionFile[] {
  const isMain = ({ layout }: VersionFile) => !layout.coordinates.classifier
  const kindOf = ({ layout }: VersionFile) => `${layout.directory}:${layout.coordinates.extension}`
  const withMain = new Set(files.filter(isMain).map(kindOf))
  return files.filter((file) => isMain(file) || !withMain.has(kindOf(file)))
}

/** To the only file that matches, or with `sort` to the first. */
async function redirect(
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
    return page.value.next === undefined
      ? refusal('not-found', 'There is no such file.')
      : refusal(
          'invalid',
          'Too many artifacts match. Narrow the search with the group and name parameters.',
        )
  }
  // Equal bytes are one file, and so are the builds of a SNAPSHOT, of which the newest is first.
  const nameOf = ({ layout: { directory, coordinates } }: VersionFile) =>
    `${directory}:${coordinates.classifier}:${coordinates.extension}`
  const isOne = query.checksums.length > 0 || files.every((it) => nameOf(it) === nameOf(first))
  if (!isOne && query.sort === undefined) {
    const mend =
      'specify maven.extension and maven.classifier, and add sort=version to get the newest'
    return refusal('invalid', `Several files match: ${mend}.`)
  }
  return redirectTo(exchange, first.repository, first.place.path)
}

const SEVERAL_RAW_FILES = refusal(
  'invalid',
  'Several files match: specify the whole path as the name, or add sort=name&direction=desc to get the last.',
)

function redirectTo({ request, response }: Exchange, repository: string, path: string): undefined {
  // From here to the root of the server, which may have a prefix.
  const up = '../'.repeat(/download\/(?:\?|$)/i.test(request.url ?? '') ? 6 : 5)
  const location = `${up}repository/${repository}/${encodePath(path)}`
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
