/** Runs the user's build with temporary settings, for `mirror record` and `stage run`. */
import type { StdioOptions } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import {
  copyFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { basename, dirname, join, sep } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeFileError } from '../base/file-error.ts'
import { ok, type Result } from '../base/result.ts'
import type { Environment } from '../client/caller.ts'
import type { Failure } from '../client/failure.ts'
import { GRADLE, type Variables } from './installations.ts'
import { startProgram } from './start-program.ts'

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
  const started = await startProgram(program, args, { env, cwd, stdio })
  if (!started.ok) return started
  const build = started.value
  let signalExitCode: number | undefined
  const stop = (signal: NodeJS.Signals) => {
    signalExitCode = SIGNAL_EXIT_BASE + constants.signals[signal]
    // Ctrl-C also reaches the build, but a CI server may signal only this process.
    build.kill(signal)
  }
  process.on('SIGINT', stop).on('SIGTERM', stop)
  try {
    return await new Promise((resolve) => {
      build.once('close', (code) => resolve(ok(signalExitCode ?? code ?? 1)))
    })
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop)
  }
}

/** The files with secrets in all private directories that are in use. */
const secretFiles = new Set<string>()

/** Attempts to remove a directory. Together they give a JVM two seconds to exit. */
const REMOVALS_MAX = 9
const REMOVAL_DELAY_MS = 250

/**
 * Runs `work` with a temporary directory that only this user can read, and removes it afterwards.
 * Leftovers cause only a warning, since the build's result is what the user is waiting for.
 */
export async function inPrivateDirectory<T>(
  prefix: string,
  warn: (text: string) => void,
  work: (directory: string) => Promise<T>,
): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), prefix))
  try {
    return await work(directory)
  } finally {
    await removeSecrets(directory, warn)
    await removeDirectory(directory).catch((cause) => {
      const reason = describeFileError(cause)
      warn(
        `The temporary directory ${directory} was not removed (${reason}). Delete it when the build's processes have ended: its caches and logs may contain the token.`,
      )
    })
  }
}

async function removeSecrets(directory: string, warn: (text: string) => void): Promise<void> {
  for (const path of secretFiles) {
    if (!path.startsWith(directory + sep)) continue
    secretFiles.delete(path)
    await rm(path, { force: true }).catch((cause) =>
      warn(`${path} may contain credentials, and was not removed (${describeFileError(cause)}).`),
    )
  }
}

/** Removes a directory with retries. Those of `rm` would multiply with each level of the tree. */
async function removeDirectory(directory: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await rm(directory, { recursive: true, force: true })
    } catch (cause) {
      if (attempt >= REMOVALS_MAX) throw cause
      await sleep(REMOVAL_DELAY_MS)
    }
  }
}

/** Writes a file into a private directory. It is deleted before the rest of that directory. */
export async function writeSecret(path: string, text: string | Uint8Array): Promise<void> {
  secretFiles.add(path)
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
 * A Gradle daemon must not outlive its temporary home. The timeouts end one that a command or a
 * script requests with `--daemon`.
 */
const NO_DAEMON =
  '-Dorg.gradle.daemon=false -Dorg.gradle.daemon.idletimeout=1000 -Dorg.gradle.daemon.healthcheckinterval=1000'

/**
 * Creates a Gradle user home in which `script` runs after the user's init scripts. Entries of the
 * real user home that satisfy `isKept` are linked into it. Returns the variables that make Gradle
 * use this home.
 */
export async function createGradleHome(
  directory: string,
  env: Variables,
  script: string,
  isKept: (name: string) => boolean,
): Promise<Variables> {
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
  return { GRADLE_USER_HOME: home, GRADLE_OPTS: `${env['GRADLE_OPTS'] ?? ''} ${NO_DAEMON}` }
}

/**
 * Gives `gradlew` a token for downloading Gradle, in the home that `createGradleHome` has created.
 * In `GRADLE_OPTS`, other users could read it in the process list.
 */
export async function addWrapperToken(directory: string, token: string): Promise<void> {
  const path = join(directory, 'gradle', 'gradle.properties')
  const own = existsSync(path) ? await readFile(path) : Buffer.alloc(0)
  const login = `\n\nsystemProp.gradle.wrapperUser=token\nsystemProp.gradle.wrapperPassword=${token}\n`
  // The path is a link to the user's file, which must not change.
  await rm(path, { force: true })
  await writeSecret(path, Buffer.concat([own, Buffer.from(login)]))
}

/**
 * Links `path` to `target`. On Windows, files are copied instead: only administrators may create
 * symbolic links, and junctions work only for directories.
 */
function link(target: string, path: string): Promise<void> {
  const mustCopy = process.platform === 'win32' && !statSync(target).isDirectory()
  if (mustCopy) secretFiles.add(path)
  return mustCopy ? copyFile(target, path) : symlink(target, path, 'junction')
}
