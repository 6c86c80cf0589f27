/**
 * Repairs a LevelDB that was compacted while an old snapshot was open, as releases up to 0.6.0 did.
 * Two versions of a key can then be in neighbouring tables of one level. A later compaction moves
 * only the newer version down, so `get` finds the older version first.
 *
 * An iterator still returns the newer version, since it merges all levels by sequence number. The
 * repair writes that version again, which hides all other versions permanently.
 */
import { compareBytes } from '../base/bytes.ts'
import { readDespiteErrors } from './salvage/file-copy.disk.ts'
import type { LevelWrite } from './salvage/level-format.ts'
import { readTable } from './salvage/level-table.ts'

/** The table paths of one level, in key order. */
type Level = readonly string[]

/**
 * Parses the property `leveldb.sstables`. Skips level 0, which takes precedence over all other
 * levels.
 */
export function parseLevels(directory: string, sstables: string): Level[] {
  const [_beforeFirstHeading, _levelZero, ...sections] = sstables.split(/^--- level \d+ ---$/m)
  return sections.map((section) => {
    const tableLines = section.matchAll(/^ (\d+):/gm)
    return Array.from(
      tableLines,
      ([, number = '']) => `${directory}/${number.padStart(6, '0')}.ldb`,
    )
  })
}

/**
 * Finds the keys that are split across two tables of a level, or that have an older version above a
 * newer version. Reads every table once, and skips damaged blocks.
 */
export async function findMisplacedKeys(levels: readonly Level[]): Promise<Uint8Array[]> {
  const misplaced: Uint8Array[] = []
  const cursors = levels.map((tables) => new LevelCursor(tables))
  for (const cursor of cursors) await cursor.openNextTable()
  for (let key = smallestKey(cursors); key !== undefined; key = smallestKey(cursors)) {
    let isMisplaced = false
    let previousSequence = Number.POSITIVE_INFINITY
    for (const cursor of cursors) {
      while (cursor.isAt(key)) {
        const { sequence } = cursor.current as LevelWrite
        if (sequence > previousSequence) isMisplaced = true
        previousSequence = sequence
        const isInSameTable = cursor.advance()
        if (isInSameTable) continue
        await cursor.openNextTable()
        if (cursor.isAt(key)) isMisplaced = true
      }
    }
    if (isMisplaced) misplaced.push(key.slice())
  }
  return misplaced
}

function smallestKey(cursors: readonly LevelCursor[]): Uint8Array | undefined {
  let smallest: Uint8Array | undefined
  for (const { current } of cursors) {
    if (current === undefined) continue
    if (smallest === undefined || compareBytes(current.key, smallest) < 0) smallest = current.key
  }
  return smallest
}

/** Iterates over one level in key order, and from the newest version of each key to the oldest. */
class LevelCursor {
  /** The write at the cursor, or undefined at the end of a table. */
  current: LevelWrite | undefined
  readonly #paths: string[]
  #writes: Iterator<LevelWrite, undefined> = [].values()

  constructor(paths: Level) {
    this.#paths = [...paths]
  }

  isAt(key: Uint8Array): boolean {
    const currentKey = this.current?.key
    if (currentKey === key) return true
    return currentKey?.length === key.length && compareBytes(currentKey, key) === 0
  }

  /** Moves to the next write. Returns false at the end of a table. */
  advance(): boolean {
    this.current = this.#writes.next().value
    return this.current !== undefined
  }

  async openNextTable(): Promise<void> {
    for (let path = this.#paths.shift(); path !== undefined; path = this.#paths.shift()) {
      this.#writes = intactWrites(await readDespiteErrors(path))
      if (this.advance()) return
    }
  }
}

function* intactWrites(table: Uint8Array): Generator<LevelWrite, undefined> {
  for (const block of readTable(table)) {
    if (!('gapBytes' in block)) yield* block
  }
}
