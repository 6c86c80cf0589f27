/** Serves `GET` and `DELETE` on Nexus's `/service/rest/v1/components/<id>` and `/assets/<id>`. */
import { err, ok, type Result } from '../../base/result.ts'
import type { Exchange } from '../../slice/index.ts'
import { artifactPath } from '../model/coordinates.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { scopeOf } from '../policy/access/scope.ts'
import { checkDelete } from '../policy/access/writable.ts'
import { filesStoredUnder, type RepositoryFile } from '../read/repository-files.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { findDeletable } from '../write/trash/delete-target.ts'
import { type ComponentListParts, type ItemKind, refuseAsNexus } from './component-list.http.ts'
import { type DeleteRequestParts, newRemoveOptions } from './delete.http.ts'
import { decodeId, NexusItems, sendJson } from './nexus-items.http.ts'

export type ComponentItemParts = ComponentListParts & DeleteRequestParts

/**
 * The target of an id: a single file, or a Maven component, whose `layout` is the path of its POM.
 */
type Item = { readonly isFile: boolean; readonly repository: string; readonly layout: LayoutPath }

const NO_SUCH_ITEM = refusal('not-found', 'No item has this ID. It may have been deleted.')

/**
 * Returns or deletes the item with this id. Sends the response, or returns an error for the caller
 * to send.
 */
export async function handleItem(
  parts: ComponentItemParts,
  exchange: Exchange,
  kind: ItemKind,
  id: string,
): Promise<Refusal | undefined> {
  const item = parseItemId(kind, id)
  if (item === undefined) {
    const list = `GET /service/rest/v1/${kind}?repository=<name>`
    return refuseAsNexus(exchange, `Invalid ID. Get a valid ID from ${list}`)
  }
  if (exchange.request.method === 'DELETE') return deleteItem(parts, exchange, item)
  const files = await readItemFiles(parts, exchange, item)
  if (!files.ok) return files.error
  const [first] = files.value
  if (first === undefined) return NO_SUCH_ITEM
  const formatter = await NexusItems.load(parts, exchange, files.value, '/')
  if (!formatter.ok) return formatter.error
  if (kind === 'assets') return sendJson(exchange, formatter.value.asset(first))
  const json = item.isFile
    ? formatter.value.rawComponent(first)
    : formatter.value.component(files.value)
  return sendJson(exchange, json)
}

function parseItemId(kind: ItemKind, id: string): Item | undefined {
  const [repository = '', ...names] = decodeId(id)
  const [groupId = '', artifactId = '', version = ''] = names
  // A raw component has the same id as its asset.
  const isFile = names.length === 1
  const isVersion = names.length === 3 && kind === 'components'
  if (!isFile && !isVersion) return undefined
  if (names.includes('')) return undefined
  const path = isFile
    ? names.join()
    : artifactPath({ groupId, artifactId, version, extension: 'pom' })
  if (!checkPath(path).ok) return undefined
  const layout = parseLayout(path)
  if (isVersion && layout.kind !== 'artifact') return undefined
  return { isFile, repository, layout }
}

async function readItemFiles(
  parts: ComponentItemParts,
  { principal }: Exchange,
  { isFile, repository, layout }: Item,
): Promise<Result<readonly RepositoryFile[], Refusal>> {
  const scope = scopeOf(parts.repositories, principal, repository)
  if (!scope.ok) return scope
  const { artifactDirectory } = layout
  const version = layout.kind === 'artifact' ? layout.baseVersion : ''
  const isWanted = ({ layout: other }: RepositoryFile) => {
    const comparesBuilds = !isFile && layout.kind === 'artifact' && other.kind === 'artifact'
    return comparesBuilds ? other.fileVersion === layout.fileVersion : other.path === layout.path
  }
  const files: RepositoryFile[] = []
  const key = { repository, artifactDirectory, version }
  for await (const found of filesStoredUnder(parts, scope.value, key)) {
    if (!found.ok) return found
    if (isWanted(found.value)) files.push(found.value)
  }
  return ok(files)
}

/**
 * Moves an item to the trash. A release is deleted as a whole, while a SNAPSHOT loses only the
 * files of the named build.
 */
async function deleteItem(
  parts: ComponentItemParts,
  exchange: Exchange,
  item: Item,
): Promise<Refusal | undefined> {
  const { principal, response } = exchange
  const { store, remover } = parts
  const { layout } = item
  const found = findDeletable(parts.repositories, principal, item.repository)
  if (!found.ok) return found.error
  const repository = found.value
  const allowed = await checkDelete(store, principal, repository, layout.path)
  if (!allowed.ok) return allowed.error
  const files = await readItemFiles(parts, exchange, item)
  if (!files.ok) return files.error
  const options = newRemoveOptions(store, exchange)
  options.cause.touched.add(partitionKeyOf(repository.name, layout.artifactDirectory))
  const remove = () =>
    !item.isFile && layout.kind === 'artifact'
      ? remover.removeBuild(repository, layout, options)
      : remover.remove(repository, layout.path, options)
  const removed = files.value.length === 0 ? err(NO_SUCH_ITEM) : await remove()
  const acknowledged = await remover.acknowledge(options.cause, removed)
  if (!acknowledged.ok) return acknowledged.error
  response.writeHead(204).end()
  return undefined
}
