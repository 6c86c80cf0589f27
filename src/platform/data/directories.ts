/**
 * The rules of data directories. A directory belongs to a slice and an ordinal, so a slice with the
 * same number of instances always gets the same directories.
 */
import type { NodeId } from '../../base/ids.ts'
import type { ControlOperation, ControlPrecondition } from '../../base/port.ts'
import type { Instance } from '../blueprint/index.ts'
import { type DataDirectory, DIRECTORIES, encodeRecord, type Records } from '../state/records.ts'

type Place = { readonly id: string; readonly node: string }

/** `<blueprint>.<slice>.<number>`. The id of a service with data has only two parts. */
const INSTANCE_ID = /^([^.]+)\.([^.]+)\.(\d+)$/

/** Leaves room in the record for new directories. More are adopted when others are deleted. */
const ADOPTED_MAX = 100

export function parseInstanceId(id: string) {
  const [, blueprint, slice = '', number] = INSTANCE_ID.exec(id) ?? []
  return blueprint === undefined ? undefined : { blueprint, slice, number: Number(number) }
}

export function isSamePlace(a: Place, b: Place): boolean {
  return a.id === b.id && a.node === b.node
}

export function directoriesOf(
  blueprint: string,
  { directories }: Pick<Records, 'directories'>,
): readonly DataDirectory[] {
  return directories.get(blueprint)?.record.directories ?? []
}

/** Returns the least instance number that no directory has in its id. */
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
  const own = directories.filter((it) => it.slice === slice && !it.isDeleted)
  const numbered = own.filter(({ ordinal }) => ordinal !== undefined && ordinal < count)
  const adopted = own
    .filter(({ id }) => own.every((other) => other.id !== id || other.ordinal === undefined))
    .sort((a, b) => numberOf(b) - numberOf(a))
  // Before 0.6.0, a blueprint that was deleted and applied again could reuse an id on another node.
  const distinct = new Map(adopted.map((it) => [it.id, it]))
  return [...numbered, ...distinct.values()].slice(0, count)
}

/** Gives each of these instances a directory with the least free ordinal, unless it has one. */
export function withAttached(
  directories: readonly DataDirectory[],
  instances: readonly Instance[],
): readonly DataDirectory[] {
  let all = directories
  for (const instance of instances) {
    const { id, slice, node, isLeaving } = instance
    const known = all.find((it) => isSamePlace(it, instance))
    if (isLeaving || known?.isDeleted || known?.ordinal !== undefined) continue
    const taken = all.filter((it) => it.slice === slice && !it.isDeleted).map((it) => it.ordinal)
    let ordinal = 0
    while (taken.includes(ordinal)) ordinal++
    all = [...all.filter((it) => it !== known), { ...known, id, slice, node, ordinal }]
  }
  return all
}

/**
 * Makes a node's directories match the ids on its disk. A directory that has disappeared is kept as
 * missing, so that no instance gets an empty one in its place.
 */
export function withDiskContents(
  directories: readonly DataDirectory[],
  instances: readonly Instance[],
  node: NodeId,
  ids: readonly string[],
): readonly DataDirectory[] {
  const isAttached = (place: Place) => instances.some((it) => isSamePlace(it, place))
  const kept = directories.flatMap((it): DataDirectory[] => {
    if (it.node !== node) return [it]
    if (ids.includes(it.id)) return [{ ...it, onDisk: 'present' }]
    if (it.onDisk !== undefined && !it.isDeleted) return [{ ...it, onDisk: 'missing' }]
    return isAttached(it) ? [it] : []
  })
  const found = ids
    .map((id) => ({
      id,
      slice: parseInstanceId(id)?.slice ?? '',
      node,
      onDisk: 'present' as const,
    }))
    .filter((place) => !isAttached(place) && !kept.some((it) => isSamePlace(it, place)))
    .sort((a, b) => numberOf(b) - numberOf(a))
  return [...kept, ...found.slice(0, Math.max(0, ADOPTED_MAX - kept.length))]
}

/** Marks directories for removal by their nodes, and forgets those of former members. */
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

/** Returns the write that replaces a blueprint's directories; without operations if they stay. */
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

function numberOf({ id }: Place): number {
  return parseInstanceId(id)?.number ?? 0
}
