/** Presents data directories to users, in listings and in the notes of a deployment plan. */
import type { ListedDirectory } from '../../api-types/data-directories.ts'
import {
  type DataDirectory,
  type Deployment,
  type DirectoriesRecord,
  decodeRecord,
  type Records,
  sliceOf,
} from '../state/records.ts'
import {
  directoriesFor,
  directoriesOf,
  isSamePlace,
  UNPLACED,
  withAttached,
} from './directories.ts'

type DataRecords = Pick<Records, 'blueprints' | 'assignments' | 'directories'>

/** Lists the directories of a blueprint, even if the blueprint has been deleted. */
export function listDirectories(
  blueprint: string,
  records: Omit<DataRecords, 'blueprints'>,
): readonly ListedDirectory[] {
  const instances = records.assignments.get(blueprint)?.record.instances ?? []
  return directoriesOf(blueprint, records).map(
    ({ isDeleted, onDisk, copy, isRestored, ...directory }) => {
      const attachment = instances.some((it) => isSamePlace(it, directory))
        ? 'attached'
        : 'detached'
      const isInBackup = directory.node === UNPLACED && copy !== undefined
      const missing = onDisk === 'missing' && !isInBackup && { isMissing: true }
      return { ...directory, ...missing, blueprint, state: isDeleted ? 'deleting' : attachment }
    },
  )
}

/** Decodes directory records from control state entries, and skips deleted directories. */
export function decodeDirectories(entries: readonly { value: string }[]): readonly DataDirectory[] {
  return entries
    .flatMap(({ value }) => decodeRecord<DirectoriesRecord>(value)?.directories ?? [])
    .filter(({ isDeleted }) => !isDeleted)
}

/** Returns a note for each directory that a revision detaches or reattaches. */
export function directoryNotes(
  { name, slices }: Pick<Deployment, 'name' | 'slices'>,
  records: DataRecords,
): readonly string[] {
  const record = records.blueprints.get(name)?.record
  const assigned = records.assignments.get(name)?.record.instances ?? []
  const instances = assigned.filter(
    ({ build, isLeaving }) => !isLeaving && sliceOf(record, build)?.hasData,
  )
  const directories = withAttached(directoriesOf(name, records), instances)
  const neededDirectories = slices
    .filter((slice) => slice.hasData)
    .flatMap((slice) => directoriesFor(slice.name, slice.instances, directories))
  return directories.flatMap((directory) => {
    const subject = `the data directory ${directory.id} on ${directory.node}`
    const isAttached = instances.some((it) => isSamePlace(it, directory))
    const willBeAttached = neededDirectories.includes(directory)
    if (isAttached === willBeAttached) return []
    return isAttached
      ? `this change detaches ${subject} from its instance. The directory and its files are kept; see aether blueprint data`
      : `this change reattaches ${subject} to an instance, which will use the existing files`
  })
}
