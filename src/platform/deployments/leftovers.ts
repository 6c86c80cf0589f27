/** Records what a deleted blueprint leaves, and keeps a new one from taking it over unknowingly. */

import type { ControlOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { SliceMaps } from '../calls/slice-maps.driver.ts'
import type { DataDirectories } from '../data/data-directories.driver.ts'
import { type ControlChange, directoriesOf } from '../data/directories.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import { rememberDeletion } from '../state/generations.ts'
import {
  CLEANUPS,
  type CleanupRecord,
  encodeRecord,
  RETAINED,
  type Records,
} from '../state/records.ts'

/** Something that is tied to a blueprint's name, and the command that removes it. */
type Leftover = { readonly description: string; readonly revokeCommand: string }

type Leftovers = Result<readonly Leftover[], PlatformRefusal>

export type Inheritance = {
  /** Whether the author accepts the leftovers. */
  readonly inherits?: boolean
  /** Lists the tokens, trust rules and grants that name a blueprint. */
  readonly rightsOn?: (blueprint: string) => Promise<Leftovers>
}

export type Deletion = {
  readonly withData: boolean
  /** Whether permissions still name the blueprint, so that its deletion must be remembered. */
  readonly leavesRights: boolean
}

/** Maximum number of leftovers in a message. The next attempt lists the others. */
const LEFTOVERS_SHOWN_MAX = 10

/**
 * Returns the write that deletes a blueprint's data or, without `withData`, records which services
 * still hold it.
 */
export function dataChange(
  name: string,
  records: Records,
  cleanup: CleanupRecord | undefined,
  directories: DataDirectories,
  { withData, leavesRights }: Deletion,
): ControlChange {
  const put = (prefix: string, record: CleanupRecord = { services: [] }): ControlOperation => ({
    kind: 'put',
    key: prefix + name,
    value: encodeRecord(record),
  })
  const remembered = rememberDeletion(name, records)
  if (!withData) return { operations: [...remembered, put(RETAINED, cleanup)], preconditions: [] }
  const deletion = directories.deletion(name, records)
  const operations = [...remembered, ...deletion.operations]
  operations.push(
    leavesRights
      ? put(RETAINED, { services: [], isDataDeleted: true })
      : { kind: 'delete', key: RETAINED + name },
  )
  if (cleanup !== undefined) operations.push(put(CLEANUPS, cleanup))
  return { ...deletion, operations }
}

/** Lists the data of a blueprint that does not exist. A service that it required may have some. */
export async function leftoverData(
  name: string,
  records: Records,
  maps: SliceMaps,
): Promise<Leftovers> {
  const page = await maps.list(name, '', { limit: 1 })
  if (!page.ok) return err(unavailable(page.error.reason))
  const services = records.retained.get(name)?.record.services ?? []
  const hasDirectories = directoriesOf(name, records).some((it) => !it.isDeleted)
  const places = [
    ...(hasDirectories ? ['data directories'] : []),
    ...(page.value.entries.length > 0 ? ['maps'] : []),
    ...services,
  ]
  const revokeCommand = `aether blueprint delete ${shellWord(name)} --data`
  return ok(
    places.length === 0 ? [] : [{ description: `data in ${places.join(', ')}`, revokeCommand }],
  )
}

/**
 * Returns notes on what a new blueprint inherits, or a refusal unless that is intended. Permissions
 * count only if the name was deleted, since they may be set up before a first apply.
 */
export async function checkInheritance(
  name: string,
  records: Records,
  maps: SliceMaps,
  { inherits, rightsOn = async () => ok([]) }: Inheritance,
): Promise<Result<readonly string[], PlatformRefusal>> {
  const [data, rights] = await Promise.all([leftoverData(name, records, maps), rightsOn(name)])
  if (!data.ok) return data
  if (!rights.ok) return rights
  const leftovers = [...data.value, ...(records.retained.has(name) ? rights.value : [])]
  if (leftovers.length > 0 && !inherits) return err(inheritanceRefusal(name, leftovers))
  const all = [...data.value, ...rights.value]
  return ok(all.length === 0 ? [] : [`${name} starts with ${listOf(all)}`])
}

function listOf(leftovers: readonly Leftover[]): string {
  const shown = leftovers
    .slice(0, LEFTOVERS_SHOWN_MAX)
    .map(({ description }) => `the ${description}`)
  return [...shown, ...(shown.length < leftovers.length ? ['and more'] : [])].join('; ')
}

function inheritanceRefusal(name: string, leftovers: readonly Leftover[]): PlatformRefusal {
  const shown = leftovers.slice(0, LEFTOVERS_SHOWN_MAX)
  const commands = shown.map(({ revokeCommand }) => revokeCommand).join('; ')
  return {
    kind: 'exists',
    detail: `an earlier blueprint named ${name} was deleted, and the new one would inherit ${listOf(leftovers)}`,
    next: `If this is the same application, add --inherit. Otherwise choose another name, or permanently remove what is left: ${commands}`,
  }
}
