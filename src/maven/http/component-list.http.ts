/**
 * Serves Nexus's `GET /service/rest/v1/components` and `/assets`, which list a repository page by
 * page.
 */
import { ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
import { checkPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { findBrowsable } from '../policy/access/readable.ts'
import { Scope } from '../policy/access/scope.ts'
import {
  type RepositoryFile,
  type RepositoryFilesParts,
  repositoryFiles,
} from '../read/repository-files.ts'
import { membersOf, type Repositories } from '../repositories/repository.ts'
import type { Stream } from '../store/walk.ts'
import {
  decodeId,
  encodeId,
  type NexusItemParts,
  NexusItems,
  sendJson,
} from './nexus-items.http.ts'

export type ComponentListParts = NexusItemParts &
  RepositoryFilesParts & { readonly repositories: Repositories }

export type ItemKind = 'components' | 'assets'

/**
 * Files per page, about 70 KB of JSON. A page of components is extended to the end of its last
 * version.
 */
const PAGE_FILES = 100

/** Sends one page of components or assets, or returns an error for the caller to send. */
export async function listAsNexus(
  parts: ComponentListParts,
  exchange: Exchange,
  kind: ItemKind,
  parameters: URLSearchParams,
): Promise<Refusal | undefined> {
  const { principal } = exchange
  const name = parameters.get('repository')
  if (!name) return refuseAsNexus(exchange, `Specify the repository: /${kind}?repository=<name>`)
  const unsupported = [...parameters.keys()].find((key) => !PARAMETERS.includes(key))
  if (unsupported !== undefined) {
    return refusal('invalid', `${unsupported} is not supported as a filter here. ${SEARCH_ADVICE}`)
  }
  const repository = findBrowsable(parts.repositories, principal, repositoryNameFor(name), '')
  if (!repository.ok) return repository.error
  const members = membersOf(repository.value)
  const names = members.map((member) => member.name)
  const start = parsePageStart(parameters.get('continuationToken'), names)
  if (start === undefined) return FOREIGN_TOKEN
  const scope = new Scope(principal, members)
  const isRaw = (file: RepositoryFile) =>
    members.some((member) => member.raw && member.name === file.repository)
  const isByVersion = (file: RepositoryFile) => kind === 'components' && !isRaw(file)
  const page = await readPage(filesOfAll(parts, scope, start), isByVersion)
  if (!page.ok) return page.error
  const { files, hasMore } = page.value
  const formatter = await NexusItems.load(parts, exchange, files, '/')
  if (!formatter.ok) return formatter.error
  const items =
    kind === 'assets'
      ? files.map((file) => formatter.value.asset(file))
      : componentsOf(formatter.value, files, isRaw)
  const last = hasMore ? files.at(-1) : undefined
  const continuationToken = last ? encodeId(`${last.repository}:${last.layout.path}`) : null
  return sendJson(exchange, { items, continuationToken })
}

/** Describes each file of a raw repository, and each version of any other, as a component. */
function componentsOf(
  formatter: NexusItems,
  files: readonly RepositoryFile[],
  isRaw: (file: RepositoryFile) => boolean,
) {
  const versions = Map.groupBy(
    files.filter((file) => !isRaw(file)),
    componentKeyOf,
  )
  return [
    ...Array.from(versions.values(), (version) => formatter.component(version)),
    ...files.filter(isRaw).map((file) => formatter.rawComponent(file)),
  ]
}

/** The repositories that remain to be listed, and the last listed path in the first of them. */
type PageStart = { readonly repositories: readonly string[]; readonly after?: string }

/** Returns where a page starts, or undefined if the token is not valid for these repositories. */
function parsePageStart(
  token: string | null,
  repositories: readonly string[],
): PageStart | undefined {
  if (!token) return { repositories }
  const [repository = '', after = ''] = decodeId(token)
  const index = repositories.indexOf(repository)
  if (index < 0 || !checkPath(after).ok) return undefined
  return { repositories: repositories.slice(index), after }
}

const PARAMETERS = ['repository', 'continuationToken']

const SEARCH_ADVICE = 'To filter, use /service/rest/v1/search.'

export const FOREIGN_TOKEN = refusal(
  'invalid',
  'This continuationToken was not issued by this server.',
)

/** Responds with 422, which Nexus uses for a missing parameter or a malformed id. */
export function refuseAsNexus(exchange: Exchange, detail: string): undefined {
  exchange.refuse({ status: 422, title: 'Unprocessable content', detail })
  return undefined
}

/**
 * Yields the files of the repositories in order, starting after the path `after` in the first
 * repository.
 */
async function* filesOfAll(
  parts: RepositoryFilesParts,
  scope: Scope,
  { repositories, after }: PageStart,
): Stream<RepositoryFile> {
  for (const [index, repository] of repositories.entries()) {
    yield* repositoryFiles(parts, scope, repository, index === 0 ? after : undefined)
  }
}

async function readPage(
  all: Stream<RepositoryFile>,
  isByVersion: (file: RepositoryFile) => boolean,
): Promise<Result<{ files: readonly RepositoryFile[]; hasMore: boolean }, Refusal>> {
  const files: RepositoryFile[] = []
  for await (const found of all) {
    if (!found.ok) return found
    const file = found.value
    if (isByVersion(file) && file.layout.kind !== 'artifact') continue
    const last = files.at(-1)
    if (last !== undefined && files.length >= PAGE_FILES) {
      const continuesVersion = isByVersion(file) && directoryOf(last) === directoryOf(file)
      if (!continuesVersion) return ok({ files, hasMore: true })
    }
    files.push(file)
  }
  return ok({ files, hasMore: false })
}

function directoryOf({ repository, layout: { path } }: RepositoryFile): string {
  return `${repository}/${path.slice(0, path.lastIndexOf('/'))}`
}

function componentKeyOf(file: RepositoryFile): string {
  return `${directoryOf(file)}:${file.layout.kind === 'artifact' ? file.layout.fileVersion : ''}`
}
