import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { getSpace } from '../../../api-types/space.ts'
import { getStorageStatus, type StorageStatus } from '../../../api-types/storage.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { failuresOf } from '../../../safeguards/doctor/storage.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeSpace } from './space.ts'

const NO_OBJECT_STORE =
  'No node has an object store. To use one, set s3 = "s3://bucket/prefix" in [storage].'

const UNCHECKED_REASON = 'The store is slow or unresponsive.'

const COUNTING = 'The nodes are still calculating sizes.'

/** Runs `aether storage`: shows the disks, their usage, and the object store. */
export async function status(session: Session): CommandOutcome {
  const response = await callApi(session.server, getStorageStatus)
  if (!response.ok) return response
  const space = await callAdmin(session, ARTIFACT_REPO, getSpace, {})
  const failures = response.value.nodes.flatMap(failuresOf).map(plain)
  const objectStore = describeObjectStore(response.value, failures)
  const exitCode = failures.length > 0 ? 1 : 0
  if (space.ok) {
    const text = [...describeSpace(space.value), objectStore].join('\n\n')
    return ok({ data: { ...response.value, space: space.value }, text, exitCode })
  }
  const spaceFailure = space.error.message
  const text = `${plain(`The used space was not measured: ${spaceFailure}`)}\n\n${objectStore}`
  return ok({ data: { ...response.value, spaceFailure }, text, exitCode: 1 })
}

/**
 * Returns a table with a row for each node, followed by the failures and a summary. If all nodes
 * responded and none has an object store, returns only the failures, or else a note.
 */
function describeObjectStore(data: StorageStatus, failures: readonly string[]): string {
  if (data.silent.length === 0 && data.nodes.every(({ storage }) => storage === undefined)) {
    const summary = data.nodes.some(({ isCounting }) => isCounting) ? COUNTING : NO_OBJECT_STORE
    return failures.length > 0 ? failures.join('\n') : summary
  }
  const rows = data.nodes.map(({ node, storage }) => {
    if (storage === undefined) return [node, 'none', '', '', '']
    const { url, isMovingBack, offloadedBytes, localBytes, cacheBytes } = storage
    const sizes = [offloadedBytes, localBytes, cacheBytes].map(showBytes)
    return [node, isMovingBack ? `${url}, moving back` : url, ...sizes]
  })
  const table = plainTable(['node', 'store', 'in the store', 'on disks', 'cached'], rows)
  return [table, '', ...failures, summaryOf(data)].join('\n')
}

/**
 * Summarises the object store's state. A move counts as complete only if every node confirms it and
 * can read the store.
 */
function summaryOf({ nodes, silent }: StorageStatus): string {
  if (silent.length > 0)
    return plain(`The sizes do not include ${silent.join(', ')}, which did not respond.`)
  const storages = nodes.flatMap(({ storage }) => storage ?? [])
  const settings = new Set(storages.map(({ url, isMovingBack }) => `${url} ${isMovingBack}`))
  if (storages.length < nodes.length || settings.size > 1)
    return 'Give all nodes the same [storage] settings.'
  if (!storages.every(({ isCounted }) => isCounted)) return COUNTING
  const isMovingBack = storages.some((storage) => storage.isMovingBack)
  const remainingBytes = storages
    .map(({ offloadedBytes, localBytes }) => (isMovingBack ? offloadedBytes : localBytes))
    .reduce((sum, bytes) => sum + bytes, 0)
  if (remainingBytes > 0)
    return `${showBytes(remainingBytes)} left to move ${isMovingBack ? 'back to disk' : 'to the store'}.`
  if (isMovingBack) {
    return 'All content has been moved back to disk. When aether verify finds no errors, remove [storage] from all nodes.'
  }
  if (storages.some(({ failure }) => failure !== undefined)) {
    return 'Requests for uncached large files return 503 while the store cannot be read.'
  }
  const unchecked = nodes.filter(({ storage }) => !storage?.isChecked).map(({ node }) => node)
  if (unchecked.length === 0) return 'All large files are in the object store.'
  return plain(
    `It is not known whether ${unchecked.join(', ')} can read the store. ${UNCHECKED_REASON}`,
  )
}
