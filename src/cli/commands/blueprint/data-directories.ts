import { deleteDataDirectory, listDataDirectories } from '../../../api-types/data-directories.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const HOW_TO_DELETE =
  '"Detached" means that no instance uses the directory. To delete a detached directory: aether blueprint delete-data <directory>'

/** Runs `aether blueprint data`, which lists the data directories of one or all blueprints. */
export async function listData(blueprint: string | undefined, { server }: Session): CommandOutcome {
  const listed = await callApi(server, listDataDirectories)
  if (!listed.ok) return listed
  const directories = listed.value.directories.filter(
    (directory) => blueprint === undefined || directory.blueprint === blueprint,
  )
  const data = { directories }
  if (directories.length === 0) {
    const owner = blueprint === undefined ? '' : ` for ${plain(blueprint)}`
    return ok({ data, text: `No data directories found${owner}.` })
  }
  const rows = directories.map((directory) => [
    directory.id,
    directory.slice,
    `${directory.ordinal ?? ''}`,
    directory.node,
    directory.isMissing ? `${directory.state}, missing` : directory.state,
  ])
  const table = plainTable(['directory', 'slice', 'ordinal', 'node', 'state'], rows)
  const hasDetached = directories.some(({ state }) => state === 'detached')
  return ok({ data, text: hasDetached ? `${table}\n\n${HOW_TO_DELETE}` : table })
}

/** Runs `aether blueprint delete-data`. */
export async function deleteData(id: string, { server }: Session): CommandOutcome {
  const deleted = await callApi(server, deleteDataDirectory, { params: { id } })
  if (!deleted.ok) return deleted
  const { node, isMissing } = deleted.value
  const text = isMissing
    ? `Gave up ${id}. An instance that needs it starts with a new, empty directory.`
    : `Deleted ${id}. Its files will be removed as soon as ${node} is online.`
  return ok({ data: deleted.value, text: plain(text) })
}
