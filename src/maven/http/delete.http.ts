import type { Exchange } from '../../slice/index.ts'
import type { RequestPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { checkDelete } from '../policy/access/writable.ts'
import type { Repositories } from '../repositories/repository.ts'
import { preconditionOf } from '../store/precondition.ts'
import type { ArtifactStore } from '../store/store.ts'
import { clientActor } from '../write/entry-points.ts'
import { newRemovalCause } from '../write/removal.ts'
import { findDeletable } from '../write/trash/delete-target.ts'
import type { RemoveOptions, Remover } from '../write/trash/remover.ts'

export type DeleteRequestParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly remover: Remover
}

/**
 * Error for a path that needs normalization. With an empty variable in its URL, a script would
 * otherwise delete all versions instead of one.
 */
const NOT_EXACT =
  'The path to delete must not contain ".", ".." or "//". ' +
  'Check whether a variable in the path is empty.'

/**
 * Moves a file or directory to the trash. Sends the response, or returns an error for the caller to
 * send.
 */
export async function handleDelete(
  parts: DeleteRequestParts,
  exchange: Exchange,
  { repository: name, path, isResolved }: RequestPath,
): Promise<Refusal | undefined> {
  const { repositories, store } = parts
  const { response, principal } = exchange
  const repository = findDeletable(repositories, principal, name)
  if (!repository.ok) return repository.error
  if (isResolved) return refusal('invalid', NOT_EXACT)
  if (path === '')
    return refusal(
      'policy',
      'Specify a path to delete inside the repository. To remove the repository itself, use aether repo remove.',
    )
  const allowed = await checkDelete(store, principal, repository.value, path)
  if (!allowed.ok) return allowed.error
  const options = newRemoveOptions(store, exchange)
  const removed = await parts.remover.remove(repository.value, path, options)
  const acknowledged = await parts.remover.acknowledge(options.cause, removed)
  if (!acknowledged.ok) return acknowledged.error
  response.writeHead(204).end()
  return undefined
}

export function newRemoveOptions(store: ArtifactStore, exchange: Exchange): RemoveOptions {
  const { request, principal } = exchange
  return {
    cause: newRemovalCause(store, clientActor('delete', principal, exchange.clientAddress)),
    precondition: preconditionOf(request.headers),
  }
}
