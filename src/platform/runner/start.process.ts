import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { extname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { makeDirectory } from '../../base/directory.disk.ts'
import { killFamily } from './instance.process.ts'
import { runnerDirectory } from './paths.disk.ts'
import { readRecord } from './record.disk.ts'

/**
 * Starts a runner in its own session, so that it survives this process and its terminal. Calls
 * `onExit` when the runner exits, with the error if it failed. The runner exits immediately if its
 * home already has one. Throws if it cannot be started.
 */
export function startRunner(
  data: string,
  onExit: (failure: string | undefined) => void,
  home = data,
): void {
  const directory = runnerDirectory(home)
  makeDirectory(directory)
  const path = join(directory, 'stderr')
  const stderrFile = openSync(path, 'w', 0o600)
  const args = [SMALL_YOUNG_GENERATION, PROGRAM, resolve(data), resolve(home)]
  const child = spawn(process.execPath, args, {
    cwd: '/',
    // By default glibc gives each thread a malloc arena, and each retains freed memory.
    env: { MALLOC_ARENA_MAX: '1' },
    detached: true,
    stdio: ['ignore', 'ignore', stderrFile],
  })
  closeSync(stderrFile)
  child.unref()
  child.on('error', ({ message }) => onExit(message))
  child.on('exit', (code, signal) => {
    if (code === 0) return onExit(undefined)
    const status = signal ?? `code ${code}`
    onExit(readFirstError(path) ?? `exited with ${status}`)
  })
}

/**
 * Returns the first error in the runner's stderr file, or undefined if there is no error or no
 * file.
 */
function readFirstError(stderrPath: string): string | undefined {
  try {
    return readFileSync(stderrPath, 'utf8').match(/^\w*Error.*$/m)?.[0]
  } catch {
    return undefined
  }
}

/** Kills the runner of `home` and all its instances, and waits until they have exited. */
export async function killRunner(home: string): Promise<void> {
  const { runner, instances } = readRecord(home)
  await killFamily(runner === undefined ? instances : [runner, ...instances])
}

/**
 * V8 flag that saves memory. The runner has few live objects, so a small young generation is
 * enough.
 */
const SMALL_YOUNG_GENERATION = '--max-semi-space-size=1'

/** The runner's entry point. The path works both in the source tree and in the build. */
const PROGRAM = fileURLToPath(
  new URL(`../runner/main.driver${extname(import.meta.url)}`, import.meta.url),
)
