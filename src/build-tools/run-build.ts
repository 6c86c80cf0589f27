/** Runs the user's build with temporary settings, for `mirror record` and `stage run`. */
import type { StdioOptions } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import spawn from 'cross-spawn'
import { err, ok, type Result } from '../base/result.ts'
import type { Environment } from '../client/caller.ts'
import { type Failure, refused } from '../client/failure.ts'
import { GRADLE, type Variables } from './installations.ts'

export type BuildCommand = { readonly words: readonly string[]; readonly env: Variables }

const STDERR_FD = 2

/** Base of the exit code after a signal. Shells report this number plus the signal number. */
const SIGNAL_EXIT_BASE = 128

/**
 * Runs the build and returns its exit code. A build that was sent a stop signal always counts as
 * failed.
 */
export async function runBuild(
  { words: [program = '', ...args], env }: BuildCommand,
  { environment: { cwd }, json }: { readonly environment: Environment; readonly json: boolean },
  // With `--json`, stdout is reserved for the JSON document.
  stdio: StdioOptions = ['inherit', json ? STDERR_FD : 'inherit', 'inherit'],
): Promise<Result<number, Failure>> {
  // cross-spawn is needed on Windows, where `mvn` and `gradlew` are batch files, which Node's
  // built-in `spawn` rejects.
  const build = spawn(program, args, { env, cwd, stdio })
  let signalExitCode: number | undefined
  const stop = (signal: NodeJS.Signals) => {
    signalExitCode = SIGNAL_EXIT_BASE + constants.signals[signal]
    // Ctrl-C also reaches the build, but a CI server may signal only this process.
    build.kill(signal)
  }
  process.on('SIGINT', stop).on('SIGTERM', stop)
  try {
    return await new Promise((resolve) => {
      build.once('error', ({ message }) =>
        resolve(err(refused(`${program} cannot be started: ${message}`))),
      )
      build.once('close', (code) => resolve(ok(signalExitCode ?? code ?? 1)))
    })
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop)
  }
}

/**
 * Runs `work` with a temporary directory that only this user can read, and removes it afterwards.
 */
export async function inPrivateDirectory<T>(
  prefix: string,
  work: (directory: string) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), prefix))
  try {
    return await work(directory)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

export async function writeSecret(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, text, { mode: 0o600 })
}

export function isGradleProgram(program: string): boolean {
  return /^gradlew?(?:\.bat)?$/i.test(basename(program))
}

/** Reports whether an entry of Gradle's user home is kept for a build with empty caches. */
export function isGradleSetting(name: string): boolean {
  return ['wrapper', 'gradle.properties', 'jdks', 'init.gradle', 'init.gradle.kts'].includes(name)
}

/**
 * Creates a Gradle user home in which `script` runs after the user's init scripts. Entries of the
 * real user home that satisfy `isKept` are linked into it.
 */
export async function createGradleHome(
  directory: string,
  env: Variables,
  script: string,
  isKept: (name: string) => boolean,
): Promise<string> {
  const userHome = GRADLE.userHome(env)
  const home = join(directory, 'gradle')
  await writeSecret(join(home, 'init.d', 'zz-aether-run.gradle'), script)
  const listNames = (folder: string) => readdir(join(userHome, folder)).catch(() => [])
  const names = [
    ...(await listNames('')).filter((name) => name !== 'init.d' && isKept(name)),
    ...(await listNames('init.d')).map((name) => join('init.d', name)),
  ]
  for (const name of names.filter((each) => !existsSync(join(home, each)))) {
    await link(join(userHome, name), join(home, name))
  }
  return home
}

/**
 * Links `path` to `target`. On Windows, files are copied instead: only administrators may create
 * symbolic links, and junctions work only for directories.
 */
function link(target: string, path: string): Promise<void> {
  const mustCopy = process.platform === 'win32' && !statSync(target).isDirectory()
  return mustCopy ? copyFile(target, path) : symlink(target, path, 'junction')
}
