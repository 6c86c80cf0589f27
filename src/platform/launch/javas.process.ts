import { execFile } from 'node:child_process'
import { statSync } from 'node:fs'
import { readdir, readFile, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

/** `path` is resolved, without links that an update could change. */
export type Java = { readonly path: string; readonly version: number }

/**
 * Every Java of this machine, one of each version, the newest first. The one that JAVA_HOME names
 * comes before others of its version. `isForOthers` leaves out what other users cannot reach, such
 * as one in root's home directory.
 */
export async function findJavas(
  env: Readonly<Record<string, string | undefined>>,
  isForOthers = false,
): Promise<readonly Java[]> {
  const { JAVA_HOME, PATH = '', HOME } = env
  const own = HOME === undefined ? [] : [join(HOME, '.sdkman/candidates/java'), join(HOME, '.jdks')]
  const installed = await Promise.all([...FOLDERS, ...own].map(homesIn))
  const candidates = [
    ...(JAVA_HOME ? [join(JAVA_HOME, 'bin/java')] : []),
    ...PATH.split(':').flatMap((folder) => (folder === '' ? [] : join(folder, 'java'))),
    ...installed.flat().flatMap((home) => [
      join(home, 'bin/java'),
      // As macOS has them.
      join(home, 'Contents/Home/bin/java'),
    ]),
  ]
  const real = await Promise.all(candidates.map((path) => realpath(path).catch(() => undefined)))
  const paths = [...new Set(real)].flatMap((path) =>
    path === undefined || (isForOthers && !isOpenToOthers(path)) ? [] : path,
  )
  const found = (await Promise.all(paths.map(inspect))).flatMap((java) => java ?? [])
  return found
    .filter(({ version }, i) => found.findIndex((other) => other.version === version) === i)
    .sort((a, b) => b.version - a.version)
}

const FOLDERS = [
  '/usr/lib/jvm',
  '/usr/lib64/jvm',
  '/usr/java',
  '/opt',
  '/opt/java',
  '/Library/Java/JavaVirtualMachines',
]

async function homesIn(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => [])
  return names.map((name) => join(folder, name))
}

function isOpenToOthers(path: string): boolean {
  const folder = dirname(path)
  return (
    (statSync(folder).mode & OTHERS_MAY_PASS) !== 0 && (folder === '/' || isOpenToOthers(folder))
  )
}

const OTHERS_MAY_PASS = 0o001

/** Undefined for what does not run. */
async function inspect(path: string): Promise<Java | undefined> {
  try {
    const version = (await versionInReleaseFile(path)) ?? (await versionByRunning(path))
    return version === undefined ? undefined : { path, version }
  } catch {
    return undefined
  }
}

/** Reads the file `release`, which every Java has; starting Java takes 50 ms and more. */
async function versionInReleaseFile(path: string): Promise<number | undefined> {
  const file = join(dirname(dirname(path)), 'release')
  const text = await readFile(file, 'utf8').catch(() => '')
  return majorIn(/^JAVA_VERSION="(.*)"/m.exec(text)?.[1])
}

async function versionByRunning(path: string): Promise<number | undefined> {
  const { stderr } = await promisify(execFile)(path, ['-version'], { timeout: ANSWER_MS })
  return majorIn(/version "(.*?)"/.exec(stderr)?.[1])
}

/** Java 8 calls itself 1.8. */
function majorIn(version = ''): number | undefined {
  const major = /^(?:1\.)?(\d+)/.exec(version)?.[1]
  return major === undefined ? undefined : Number(major)
}

/** Generous for a busy machine; a Java that takes longer does not work. */
const ANSWER_MS = 10_000
