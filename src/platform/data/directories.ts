/**
 * Rules for assigning data directories. A directory belongs to a slice and an ordinal, so a slice
 * with the same instance count always gets the same directories.
 */
import type { NodeId } from '../../base/ids.ts'
import type { ControlOperation, ControlPrecondition } from '../../base/port.ts'
import type { Instance } from '../blueprint/index.ts'
import { type DataDirectory, DIRECTORIES, encodeRecord, type Records } from '../state/records.ts'

type DirectoryLocation = { readonly id: string; readonly node: string }

/**
 * Matches `<blueprint>.<slice>.<number>`. Does not match the id of a service with data, which has
 * only two parts.
 */
const INSTANCE_ID = /^([^.]+)\.([^.]+)\.(\d+)$/

/**
 * Unrecorded directories found on a disk are added only while the blueprint has fewer directories
 * than this in total. That leaves room in its record for the directories of new instances.
 */
const DISCOVERY_TOTAL_MAX = 100

/** The node of a restored directory until its instance is placed. No node can have this id. */
export const UNPLACED = '(backup)' as NodeId

export function parseInstanceId(id: string) {
  const [, blueprint, slice = '', number] = INSTANCE_ID.exec(id) ?? []
  return blueprint === undefined ? undefined : { blueprint, slice, number: Number(number) }
}

export function isSamePlace(a: DirectoryLocation, b: DirectoryLocation): boolean {
  return a.id === b.id && a.node === b.node
}

export function directoriesOf(
  blueprint: string,
  { directories }: Pick<Records, 'directories'>,
): readonly DataDirectory[] {
  return directories.get(blueprint)?.record.directories ?? []
}

/** Returns an instance number above the numbers in all directory ids. */
export function firstUnusedNumber(directories: readonly DataDirectory[]): number {
  return 1 + Math.max(0, ...directories.map(numberOf))
}

/**
 * Returns the existing directories of a slice's first `count` ordinals. Directories without an
 * ordinal fill the gaps, the most recently created first.
 */
export function directoriesFor(
  slice: string,
  count: number,
  directories: readonly DataDirectory[],
): readonly DataDirectory[] {
  const ofSlice = directories.filter((it) => it.slice === slice && !it.isDeleted)
  const numbered = ofSlice.filter(({ ordinal }) => ordinal !== undefined && ordinal < count)
  const idsWithOrdinal = ofSlice.filter(({ ordinal }) => ordinal !== undefined).map(({ id }) => id)
  const adopted = ofSlice
    .filter(({ id }) => !idsWithOrdinal.includes(id))
    .sort((a, b) => numberOf(b) - numberOf(a))
  // Before 0.6.0, a blueprint that was deleted and applied again could reuse an id on another node.
  const distinct = new Map(adopted.map((it) => [it.id, it]))
  return [...numbered, ...distinct.values()].slice(0, count)
}

/**
 * Gives the lowest free ordinal to each instance's directory that has no ordinal, and records the
 * directory if it is new. Skips leaving instances and deleted directories.
 */
export function withAttached(
  directories: readonly DataDirectory[],
  instances: readonly Instance[],
): readonly DataDirectory[] {
  let all = directories
  for (const instance of instances) {
    const { id, slice, node, isLeaving } = instance
    all = all.map((it) => (it.id === id && it.node === UNPLACED ? { ...it, node } : it))
    const existing = all.find((it) => isSamePlace(it, instance))
    const hasOrdinal = existing?.ordinal !== undefined
    if (isLeaving || existing?.isDeleted || hasOrdinal) continue
    const taken = all.filter((it) => it.slice === slice && !it.isDeleted).map((it) => it.ordinal)
    let ordinal = 0
    while (taken.includes(ordinal)) ordinal++
    all = [...all.filter((it) => it !== existing), { ...existing, id, slice, node, ordinal }]
  }
  return all
}

/**
 * Updates a node's directory records to match the ids found on its disk. A directory that has
 * disappeared is marked as missing, so that no instance silently gets an empty replacement.
 */
export function withDiskContents(
  directories: readonly DataDirectory[],
  instances: readonly Instance[],
  node: NodeId,
  ids: readonly string[],
): readonly DataDirectory[] {
  const isAttached = (place: DirectoryLocation) => instances.some((it) => isSamePlace(it, place))
  const kept = directories.flatMap((it): DataDirectory[] => {
    if (ids.includes(it.id) && (it.node === node || it.node === UNPLACED)) {
      return [{ ...it, node, onDisk: 'present', isRestored: undefined }]
    }
    if (it.node !== node) return [it]
    const hasExisted = it.onDisk !== undefined
    if (hasExisted && !it.isDeleted) return [{ ...it, onDisk: 'missing' }]
    return isAttached(it) ? [it] : []
  })
  const unrecorded = ids
    .map((id) => ({
      id,
      slice: parseInstanceId(id)?.slice ?? '',
      node,
      onDisk: 'present' as const,
    }))
    .filter((place) => !isAttached(place) && !kept.some((it) => isSamePlace(it, place)))
    .sort((a, b) => numberOf(b) - numberOf(a))
  const freeSlots = Math.max(0, DISCOVERY_TOTAL_MAX - kept.length)
  return [...kept, ...unrecorded.slice(0, freeSlots)]
}

/**
 * Marks directories for removal by their nodes. Directories on nodes that have left the cluster are
 * dropped immediately.
 */
export function withDeleted(
  directories: readonly DataDirectory[],
  deleted: readonly DataDirectory[],
  members: readonly NodeId[],
): readonly DataDirectory[] {
  return directories.flatMap((directory): DataDirectory[] => {
    if (!deleted.includes(directory)) return [directory]
    return members.includes(directory.node) ? [{ ...directory, isDeleted: true }] : []
  })
}

/** A part of an atomic write to the control state. */
export type ControlChange = {
  readonly operations: readonly ControlOperation[]
  readonly preconditions: readonly ControlPrecondition[]
}

/**
 * Returns the write that replaces a blueprint's directories. It has no operations if they are
 * unchanged.
 */
export function directoriesChange(
  blueprint: string,
  records: Pick<Records, 'directories'>,
  directories: readonly DataDirectory[],
): ControlChange {
  const key = DIRECTORIES + blueprint
  const revision = records.directories.get(blueprint)?.revision ?? 'absent'
  const preconditions: ControlPrecondition[] = [{ key, revision }]
  if (JSON.stringify(directories) === JSON.stringify(directoriesOf(blueprint, records))) {
    return { operations: [], preconditions }
  }
  if (directories.length === 0) return { operations: [{ kind: 'delete', key }], preconditions }
  return { operations: [{ kind: 'put', key, value: encodeRecord({ directories }) }], preconditions }
}

function numberOf({ id }: DirectoryLocation): number {
  return parseInstanceId(id)?.number ?? 0
}
