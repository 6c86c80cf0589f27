import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from '../../src/base/bytes.ts'
import { localDisk } from '../../src/storage/disk.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { readTable } from '../../src/storage/salvage/level-table.ts'
import { openStorage } from '../../src/storage/storage.disk.ts'

/** Opens a data directory on the real disk and the real LevelDB. */
export function openRealStorage(directory: string) {
  return openStorage({ disk: localDisk, directory, openStore: openLevelStore })
}

/** Counts the versions of a key in the table that has the most. */
export function versionsInOneTable(engineDirectory: string, key: string): number {
  const counts = readdirSync(engineDirectory)
    .filter((name) => name.endsWith('.ldb'))
    .map((name) => [...readTable(readFileSync(join(engineDirectory, name)))])
    .map((blocks) => blocks.flatMap((block) => ('gapBytes' in block ? [] : block)))
    .map((writes) => writes.filter((write) => text(write.key) === key).length)
  return Math.max(0, ...counts)
}
