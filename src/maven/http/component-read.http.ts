import { ownValue } from '../../base/own-value.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { findReadable, visibleRepositories } from '../access/readable.ts'
import { artifactPath } from '../model/coordinates.ts'
import { parseLayout } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import type { Reader } from '../read/reader.ts'
import { hostedOf, type Repositories, type Repository } from '../repositories/repository.ts'
import { generatedHead } from './head.http.ts'
import { sendBytes } from './response.http.ts'

export type ReadParts = { readonly repositories: Repositories; readonly reader: Reader }

const TARGET = /^(?:https?:\/\/[^/]*)?\/service\/rest\/v1\/([\w/]+)(?:\?(.*))?$/i

/** What scripts read of the interface of Nexus; undefined for everything else. */
export function readOfNexus(
  parts: ReadParts,
  exchange: Exchange,
): Promise<Refusal | undefined> | undefined {
  const { method, url = '' } = exchange.request
  const [, path = '', query] = TARGET.exec(url) ?? []
  if (method !== 'GET' && method !== 'HEAD') return undefined
  switch (path.toLowerCase()) {
    case 'status':
    case 'status/writable':
      exchange.response.writeHead(200, { 'Content-Length': 0 }).end()
      return Promise.resolve(undefined)
    case 'repositories':
      return Promise.resolve(listRepositories(parts, exchange))
    case 'search/assets/download':
      return findAsset(parts, exchange, new URLSearchParams(query))
    default:
      return undefined
  }
}

function listRepositories({ repositories }: ReadParts, exchange: Exchange): Refusal | undefined {
  if (!maySomewhere(exchange.principal, 'read')) return forbidden()
  // The node's own services are nobody else's.
  const known = visibleRepositories(repositories, exchange.principal).filter(
    (each) => each.type !== 'hosted' || !each.adminOnly,
  )
  const listed = known.map((repository) => ({
    name: repository.name,
    format: 'maven2',
    type: repository.type,
    attributes: repository.type === 'proxy' ? { proxy: { remoteUrl: repository.url } } : {},
  }))
  const bytes = Buffer.from(JSON.stringify(listed))
  sendBytes(exchange, generatedHead('application/json', bytes), bytes)
  return undefined
}

/** Redirects to the file that matches, as Nexus does. */
async function findAsset(
  parts: ReadParts,
  exchange: Exchange,
  query: URLSearchParams,
): Promise<Refusal | undefined> {
  const { principal } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  const wanted = wantedBy(query)
  if (!wanted.ok) return wanted.error
  const name = query.get('repository') ?? 'public'
  const repository = findReadable(parts.repositories, principal, name, wanted.value.groupId)
  if (!repository.ok) return repository.error
  const path = await pathOf(parts.reader, repository.value, wanted.value)
  if (!path.ok) return path.error
  // From here to the root of the server, which may have a prefix.
  const location = `../../../../../repository/${repository.value.name}/${encodePath(path.value)}`
  exchange.response.writeHead(302, { Location: location, 'Content-Length': 0 }).end()
  return undefined
}

type Wanted = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string | undefined
  readonly extension: string
  readonly classifier?: string
  readonly isNewest: boolean
  readonly isSnapshot: boolean | undefined
}

/** Each parameter with the shorter name that Nexus has for it too. */
const PARAMETERS: Readonly<Record<string, string>> = {
  group: 'maven.groupId',
  name: 'maven.artifactId',
  version: 'maven.baseVersion',
}

const OTHERS = [
  'repository',
  'format',
  'sort',
  'direction',
  'prerelease',
  'maven.extension',
  'maven.classifier',
]

/** A parameter that is ignored would find another file. */
function wantedBy(query: URLSearchParams): Result<Wanted, Refusal> {
  const given = new Map(
    [...query].map(([name, value]) => [ownValue(PARAMETERS, name) ?? name, value]),
  )
  const known = [...Object.values(PARAMETERS), ...OTHERS]
  const unknown = [...given.keys()].find((name) => !known.includes(name))
  if (unknown !== undefined) {
    return err(
      refusal('invalid', `'${unknown}' is not supported here. There are ${known.join(', ')}.`),
    )
  }
  const [groupId, artifactId, extension] = ['groupId', 'artifactId', 'extension'].map((name) =>
    given.get(`maven.${name}`),
  )
  if (!groupId || !artifactId || !extension || /[*/]/.test(groupId + artifactId)) {
    return err(
      refusal(
        'invalid',
        'Name maven.groupId, maven.artifactId and maven.extension, without * and /.',
      ),
    )
  }
  const { sort = '', direction = '', prerelease } = Object.fromEntries(given)
  const classifier = given.get('maven.classifier')
  if (!/^(?:version)?$/.test(sort) || !/^(?:desc)?$/.test(direction)) {
    return err(refusal('invalid', 'Only sort=version is supported, with the newest version first.'))
  }
  return ok({
    groupId,
    artifactId,
    extension,
    version: given.get('maven.baseVersion') || undefined,
    ...(classifier ? { classifier } : {}),
    isNewest: sort !== '',
    isSnapshot: prerelease === undefined ? undefined : prerelease === 'true',
  })
}

/** Older versions are not searched for a kind of file that these do not have. */
const VERSIONS_MAX = 20

/** Other servers are not asked, as in Nexus, which searches only what it has. */
async function pathOf(
  reader: Reader,
  repository: Repository,
  { version, isNewest, isSnapshot: wantsSnapshot, ...file }: Wanted,
): Promise<Result<string, Refusal>> {
  const own = { type: 'group', name: repository.name, members: hostedOf(repository) } as const
  const listed = version === undefined ? await reader.versions(own, file) : ok([version])
  if (!listed.ok) return listed
  const fits = (each: string) => wantsSnapshot === undefined || isSnapshot(each) === wantsSnapshot
  const found: string[] = []
  for (const each of listed.value.filter(fits).toReversed().slice(0, VERSIONS_MAX)) {
    const path = artifactPath({ ...file, version: each })
    const layout = parseLayout(path)
    if (layout.kind !== 'artifact') continue
    const stored = await reader.file(own, layout)
    if (!stored.ok && stored.error.kind !== 'not-found') return stored
    if (stored.ok) found.push(path)
    if (stored.ok && isNewest) break
  }
  const [first, second] = found
  if (first === undefined)
    return err(refusal('not-found', `'${repository.name}' has no such file.`))
  if (second === undefined) return ok(first)
  return err(refusal('invalid', 'Several versions match: add sort=version to get the newest.'))
}
