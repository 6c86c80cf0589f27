import type { AuditRecorder, Exchange } from '../../slice/index.ts'
import type { RequestPath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { checkDelete } from '../policy/access/writable.ts'
import type { Member, Repositories } from '../repositories/repository.ts'
import { artifactChange } from '../store/artifact-change.ts'
import { type Amount, addAmounts, NOTHING } from '../store/entry-move.ts'
import { preconditionOf } from '../store/precondition.ts'
import type { ArtifactStore } from '../store/store.ts'
import { describeAmount } from '../store/version-audit.ts'
import { findDeletable } from '../write/trash/delete-target.ts'
import type { RemoveOptions, Remover } from '../write/trash/remover.ts'
import { newDeletion } from '../write/trash/trash-index.ts'

export type DeleteRequestParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly remover: Remover
  readonly audit: AuditRecorder
}

/** With an empty variable in its URL a script would delete all versions instead of one. */
const NOT_EXACT =
  'To delete something, write its path without ".", ".." and "//". Is a variable in it empty?'

/** Moves a file or directory to the trash and answers the request, or returns why not. */
export async function answerDelete(
  parts: DeleteRequestParts,
  exchange: Exchange,
  { repository: name, path, isResolved }: RequestPath,
): Promise<Refusal | undefined> {
  const { repositories, store } = parts
  const { response, principal } = exchange
  const repository = findDeletable(repositories, principal, name)
  if (!repository.ok) return repository.error
  if (isResolved) return refusal('invalid', NOT_EXACT)
  if (path === '') return refusal('policy', 'A repository cannot be deleted as a whole.')
  const allowed = await checkDelete(store, principal, repository.value, path)
  if (!allowed.ok) return allowed.error
  const refused = await deleteAudited(parts, exchange, { repository: repository.value, path })
  if (refused === undefined) response.writeHead(204).end()
  return refused
}

/** Removes what the request may delete, by default all at the path, and audits that. */
export async function deleteAudited(
  { store, remover, audit }: DeleteRequestParts,
  { request, principal }: Exchange,
  { repository, path }: { readonly repository: Member; readonly path: string },
  remove = (options: RemoveOptions) => remover.remove(repository, path, options),
): Promise<Refusal | undefined> {
  const from = request.socket.remoteAddress
  const precondition = preconditionOf(request.headers)
  const deletion = newDeletion(store, principal.name, 'delete')
  let taken = NOTHING
  const onRemoved = async (files: Amount) => {
    taken = addAmounts(taken, files)
  }
  const removed = await remove({ deletion, precondition, onRemoved })
  if (!removed.ok && taken.files === 0) return removed.error
  const change = artifactChange({ change: 'deleted', repository: repository.name, path })
  const detail = `${describeAmount(taken)}, deletion ${deletion.id}`
  const event = { by: principal.name, from, action: 'delete', subject: change.subject }
  if (!removed.ok) {
    // Without `artifact` no webhook reports the whole path as deleted.
    await audit.record({ ...event, detail: `${detail}, interrupted` })
    return removed.error
  }
  await audit.record({ ...event, detail, artifact: change.artifact })
  return undefined
}
