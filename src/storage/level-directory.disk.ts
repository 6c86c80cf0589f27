/** What `level.disk.ts` needs to know about LevelDB's files. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { errorCode } from './file-system.ts'

/** LevelDB's file with the name of its manifest. Each start writes a manifest with a new name. */
const CURRENT = 'CURRENT'

/**
 * A copy of `CURRENT`, from the last start that left no key misplaced (`level-repair.disk.ts`).
 * The two differ once an older version has opened the directory. It is not synced, since losing it
 * only repeats the check.
 */
const CHECKED = 'CHECKED'

/** The manifest of a new database, which its first start replaces before it takes any write. */
const FIRST_MANIFEST = 'MANIFEST-000001'

export type LevelDirectoryState = {
  /** The last start has left no key misplaced. */
  readonly isChecked: boolean
  /** The first start was interrupted, so nothing is stored. */
  readonly isUnfinished: boolean
  /** The file that LevelDB needs to find its tables, if it is missing. */
  readonly missingFile: string | undefined
}

/** Call it before LevelDB opens the directory. */
export async function inspectDirectory(directory: string): Promise<LevelDirectoryState> {
  const manifest = await readName(`${directory}/${CURRENT}`)
  const names = (await readdir(directory).catch(ignoreMissing)) ?? []
  const hasTables = names.some((name) => name.endsWith('.ldb'))
  const needed = manifest?.startsWith('MANIFEST-') ? manifest : CURRENT
  return {
    isChecked: !hasTables || manifest === (await readName(`${directory}/${CHECKED}`)),
    isUnfinished: !hasTables && manifest === FIRST_MANIFEST,
    missingFile: hasTables && !names.includes(needed) ? needed : undefined,
  }
}

export async function markChecked(directory: string): Promise<void> {
  await writeFile(`${directory}/${CHECKED}`, await readFile(`${directory}/${CURRENT}`))
}

/** Makes LevelDB create the database again. */
export function forgetUnfinished(directory: string): Promise<void> {
  return rm(`${directory}/${CURRENT}`)
}

/** Returns the number of the log file that takes the writes. Each table in memory has its own. */
export async function newestLog(directory: string): Promise<number> {
  const logs = (await readdir(directory)).filter((name) => /^\d+\.log$/.test(name))
  return Math.max(...logs.map((name) => Number.parseInt(name, 10)))
}

async function readName(path: string): Promise<string | undefined> {
  return (await readFile(path, 'utf8').catch(ignoreMissing))?.trim()
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error
  return undefined
}
