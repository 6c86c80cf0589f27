/** Runs the user's build for `mirror record` and `stage run`, with settings that last as long. */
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

/** The exit code of the build. One that was told to stop has failed, however it ends. */
export async function runBuild(
  { words: [program = '', ...args], env }: BuildCommand,
  { environment: { cwd }, json }: { readonly environment: Environment; readonly json: boolean },
  // With `--json` stdout is for the document.
  stdio: StdioOptions = ['inherit', json ? 2 : 'inherit', 'inherit'],
): Promise<Result<number, Failure>> {
  // On Windows `mvn` and `gradlew` are batch files, which Node's own `spawn` refuses.
  const build = spawn(program, args, { env, cwd, stdio })
  let stoppedCode: number | undefined
  const stop = (signal: NodeJS.Signals) => {
    stoppedCode = 128 + constants.signals[signal]
    // Ctrl-C reaches the build too, but a CI server may signal this process alone.
    build.kill(signal)
  }
  process.on('SIGINT', stop).on('SIGTERM', stop)
  try {
    return await new Promise((resolve) => {
      build.once('error', ({ message }) =>
        resolve(err(refused(`${program} cannot be started: ${message}`))),
      )
      build.once('close', (code) => resolve(ok(stoppedCode ?? code ?? 1)))
    })
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop)
  }
}

/** Does `work` with a directory that only this user can read, and removes it afterwards. */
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

/** Whether a build with empty caches keeps this entry of Gradle's home. */
export function isGradleSetting(name: string): boolean {
  return ['wrapper', 'gradle.properties', 'jdks', 'init.gradle', 'init.gradle.kts'].includes(name)
}

/**
 * A home for Gradle with `script` after the user's own init scripts, and with links to the other
 * entries of the user's home that are `kept`.
 */
export async function gradleHomeIn(
  directory: string,
  env: Variables,
  script: string,
  isKept: (name: string) => boolean,
): Promise<string> {
  const own = GRADLE.userHome(env)
  const home = join(directory, 'gradle')
  await writeSecret(join(home, 'init.d', 'zz-aether-run.gradle'), script)
  const namesIn = (folder: string) => readdir(join(own, folder)).catch(() => [])
  const names = [
    ...(await namesIn('')).filter((name) => name !== 'init.d' && isKept(name)),
    ...(await namesIn('init.d')).map((name) => join('init.d', name)),
  ]
  for (const name of names.filter((each) => !existsSync(join(home, each)))) {
    await link(join(own, name), join(home, name))
  }
  return home
}

/** On Windows only administrators may make symbolic links, while junctions are for directories. */
function link(target: string, path: string): Promise<void> {
  const isCopied = process.platform === 'win32' && !statSync(target).isDirectory()
  return isCopied ? copyFile(target, path) : symlink(target, path, 'junction')
}
