import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { extname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { makeDirectory } from '../../base/directory.disk.ts'
import { endFamily } from './instance.process.ts'
import { runnerDirectory } from './paths.disk.ts'
import { readRecord } from './record.disk.ts'

/**
 * Starts a runner in a session of its own and with nothing of this process: neither its terminal
 * nor its end is the runner's. Calls `ended` when it is gone, with what it said if it failed; it
 * ends at once when there is another one. Throws when it cannot.
 */
export function startRunner(
  data: string,
  ended: (failure: string | undefined) => void,
  home = data,
): void {
  const directory = runnerDirectory(home)
  makeDirectory(directory)
  const path = join(directory, 'stderr')
  const complaints = openSync(path, 'w', 0o600)
  const args = [SMALL_YOUNG_GENERATION, PROGRAM, resolve(data), resolve(home)]
  const child = spawn(process.execPath, args, {
    cwd: '/',
    // glibc would give each thread a heap, and keep what was freed in each.
    env: { MALLOC_ARENA_MAX: '1' },
    detached: true,
    stdio: ['ignore', 'ignore', complaints],
  })
  closeSync(complaints)
  child.unref()
  child.on('error', ({ message }) => ended(message))
  child.on('exit', (code, signal) => {
    if (code === 0) return ended(undefined)
    ended(errorIn(path) ?? `exited with ${signal ?? `code ${code}`}`)
  })
}

/** Undefined too when the file has gone with its directory. */
function errorIn(stderrPath: string): string | undefined {
  try {
    return readFileSync(stderrPath, 'utf8').match(/^\w*Error.*$/m)?.[0]
  } catch {
    return undefined
  }
}

/** Kills the runner of this home with all that it runs; resolves when they are gone. */
export async function killRunner(home: string): Promise<void> {
  const { runner, instances } = readRecord(home)
  await endFamily(runner === undefined ? instances : [runner, ...instances])
}

/** The runner keeps few objects for long, so it gains nothing from more room for new ones. */
const SMALL_YOUNG_GENERATION = '--max-semi-space-size=1'

/** Beside this file as source, and in a folder of its own when built. */
const PROGRAM = fileURLToPath(
  new URL(`../runner/main.driver${extname(import.meta.url)}`, import.meta.url),
)
