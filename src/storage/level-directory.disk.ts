/** Inspects and marks the files in LevelDB's directory, for `level.disk.ts`. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { errorCode } from './file-system.ts'

/** LevelDB's file that names the current manifest. Each start writes a manifest with a new name. */
const CURRENT = 'CURRENT'

/**
 * Copy of `CURRENT`, written by the last start that checked for misplaced keys (see
 * `level-repair.disk.ts`). The two files differ once an older release has opened the directory. The
 * copy is not synced, since losing it only repeats the check.
 */
const CHECKED = 'CHECKED'

/** Manifest of a new database. The first start replaces it before it accepts any write. */
const FIRST_MANIFEST = 'MANIFEST-000001'

export type LevelDirectoryState = {
  /**
   * Whether no key can be misplaced, because the last start ensured that or there are no tables.
   */
  readonly isChecked: boolean
  /** Whether the first start was interrupted, in which case nothing is stored. */
  readonly isUnfinished: boolean
  /** The file that LevelDB needs to find its tables, if it is missing. */
  readonly missingFile: string | undefined
}

/** Reads the state of the directory. Call it before LevelDB opens the directory. */
export async function inspectDirectory(directory: string): Promise<LevelDirectoryState> {
  const manifest = await readManifestName(`${directory}/${CURRENT}`)
  const names = (await readdir(directory).catch(ignoreMissing)) ?? []
  const hasTables = names.some((name) => name.endsWith('.ldb'))
  const requiredFile = manifest?.startsWith('MANIFEST-') ? manifest : CURRENT
  return {
    isChecked: !hasTables || manifest === (await readManifestName(`${directory}/${CHECKED}`)),
    isUnfinished: !hasTables && manifest === FIRST_MANIFEST,
    missingFile: hasTables && !names.includes(requiredFile) ? requiredFile : undefined,
  }
}

export async function markChecked(directory: string): Promise<void> {
  await writeFile(`${directory}/${CHECKED}`, await readFile(`${directory}/${CURRENT}`))
}

/** Discards a database whose first start was interrupted, so that LevelDB creates it again. */
export function discardUnfinished(directory: string): Promise<void> {
  return rm(`${directory}/${CURRENT}`)
}

/** Returns the number of the log file that receives the writes. Each memtable has its own log. */
export async function newestLog(directory: string): Promise<number> {
  const logs = (await readdir(directory)).filter((name) => /^\d+\.log$/.test(name))
  return Math.max(...logs.map((name) => Number.parseInt(name, 10)))
}

async function readManifestName(path: string): Promise<string | undefined> {
  return (await readFile(path, 'utf8').catch(ignoreMissing))?.trim()
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error
  return undefined
}
