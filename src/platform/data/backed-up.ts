/** Says which data directories a backup contains, and how a restored cluster gets them. */
import {
  BLUEPRINTS,
  type BlueprintRecord,
  type DataDirectory,
  DIRECTORIES,
  type DirectoriesRecord,
  decodeBlueprintRecord,
  decodeRecord,
  encodeRecord,
} from '../state/records.ts'
import { UNPLACED } from './directories.ts'

type ControlRecord = { readonly key: string; readonly value: string; readonly revision: number }

/** Returns the directories that exist and have not opted out. Of two with one id, the used one. */
export function backedUpAmong(
  directories: readonly DataDirectory[],
  blueprint: BlueprintRecord | undefined,
): readonly DataDirectory[] {
  const skipped = blueprint?.desired.slices.filter((it) => it.skipsBackup).map((it) => it.name)
  const kept = directories.filter((it) => !it.isDeleted && !skipped?.includes(it.slice))
  const isUsed = (id: string) => kept.some((it) => it.id === id && it.ordinal !== undefined)
  const preferred = kept.filter(({ id, ordinal }) => ordinal !== undefined || !isUsed(id))
  return [...new Map(preferred.map((it) => [it.id, it])).values()]
}

/**
 * Replaces the saved records of directories with those to restore. Each directory is missing and has
 * no node, so its instance gets the copy wherever it is placed, or waits if there is none.
 */
export function withRestoredDirectories(saved: readonly ControlRecord[]): ControlRecord[] {
  const values = new Map(saved.map(({ key, value }) => [key, value]))
  const names = [BLUEPRINTS, DIRECTORIES].flatMap((prefix) =>
    saved.flatMap(({ key }) => (key.startsWith(prefix) ? key.slice(prefix.length) : [])),
  )
  const restored = [...new Set(names)].flatMap((name) => {
    const blueprint = decodeBlueprintRecord(values.get(BLUEPRINTS + name) ?? '{}')
    const recorded = decodeRecord<DirectoriesRecord>(values.get(DIRECTORIES + name) ?? '{}')
    const directories = backedUpAmong(recorded?.directories ?? assumed(name, blueprint), blueprint)
      .filter(({ onDisk, copy }) => onDisk !== undefined || copy !== undefined)
      .map((it) => ({ ...it, node: UNPLACED, onDisk: 'missing', isRestored: true }))
    if (directories.length === 0) return []
    return { key: DIRECTORIES + name, value: encodeRecord({ directories }), revision: 0 }
  })
  return [...saved.filter(({ key }) => !key.startsWith(DIRECTORIES)), ...restored]
}

/** Returns the directories of a blueprint whose backup, from 0.11.0 or older, records none. */
function assumed(name: string, blueprint: BlueprintRecord | undefined): DataDirectory[] {
  const { slices = [] } = blueprint?.good ?? blueprint?.desired ?? {}
  let number = 0
  return slices.flatMap(({ name: slice, instances, hasData }) => {
    const ids = Array.from({ length: instances }, () => `${name}.${slice}.${++number}`)
    if (!hasData) return []
    return ids.map((id, ordinal) => ({ id, slice, ordinal, node: UNPLACED, onDisk: 'missing' }))
  })
}
