import { execFile } from 'node:child_process'
import { statSync } from 'node:fs'
import { readdir, readFile, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

/** A Java installation. `path` is the real path, since an update could change symbolic links. */
export type Java = { readonly path: string; readonly version: number }

/**
 * Finds this machine's Java installations, one per version, newest first. JAVA_HOME wins over other
 * installations of the same version. `isForOtherUsers` excludes installations that other users
 * cannot access, such as one in root's home directory.
 */
export async function findJavas(
  env: Readonly<Record<string, string | undefined>>,
  isForOtherUsers = false,
): Promise<readonly Java[]> {
  const found = await findInstallations(env, isForOtherUsers)
  const firstByVersion = new Map<number, Java>()
  for (const java of found) {
    if (!firstByVersion.has(java.version)) firstByVersion.set(java.version, java)
  }
  return [...firstByVersion.values()].sort((a, b) => b.version - a.version)
}

/** Finds installations like `findJavas`, but returns all of each version, in lookup order. */
export async function findInstallations(
  env: Readonly<Record<string, string | undefined>>,
  isForOtherUsers: boolean,
): Promise<readonly Java[]> {
  const { JAVA_HOME, PATH = '', HOME, HOMEBREW_PREFIX } = env
  const userFolders =
    HOME === undefined ? [] : [join(HOME, '.sdkman/candidates/java'), join(HOME, '.jdks')]
  // Homebrew keeps its JDKs off the PATH, and links each package into `opt`.
  const brewPrefixes = HOMEBREW_PREFIX ? [HOMEBREW_PREFIX] : DEFAULT_HOMEBREW_PREFIXES
  const brewFolders = brewPrefixes.map((prefix) => join(prefix, 'opt'))
  const folders = [...SYSTEM_FOLDERS, ...userFolders, ...brewFolders]
  const installed = await Promise.all(folders.map(listHomes))
  const candidates = [
    ...(JAVA_HOME ? [join(JAVA_HOME, 'bin/java')] : []),
    ...PATH.split(':').flatMap((folder) => (folder === '' ? [] : join(folder, 'java'))),
    ...installed.flat().flatMap((home) => [
      join(home, 'bin/java'),
      // The layout on macOS.
      join(home, 'Contents/Home/bin/java'),
    ]),
  ]
  const realPaths = await Promise.all(
    candidates.map((path) => realpath(path).catch(() => undefined)),
  )
  const existing = [...new Set(realPaths)].filter((path) => path !== undefined)
  const usable = isForOtherUsers ? existing.filter(isAccessibleToOthers) : existing
  const javas = await Promise.all(usable.map(inspect))
  return javas.filter((java) => java !== undefined)
}

/**
 * Returns the installation that a process was started from, on Linux. Only known installations
 * count, since a process can overwrite its own command line.
 */
export async function javaOfProcess(
  pid: number,
  installations: readonly Java[],
): Promise<Java | undefined> {
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return installations.find(({ path }) => commandLine.startsWith(`${path}\0`))
}

const SYSTEM_FOLDERS = [
  '/usr/lib/jvm',
  '/usr/lib64/jvm',
  '/usr/java',
  '/opt',
  '/opt/java',
  '/Library/Java/JavaVirtualMachines',
]

/** Where Homebrew is installed on Macs with Apple's CPUs, and on those with Intel's. */
const DEFAULT_HOMEBREW_PREFIXES = ['/opt/homebrew', '/usr/local']

async function listHomes(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => [])
  return names.map((name) => join(folder, name))
}

/** Reports whether all users may enter every folder above `path`. */
function isAccessibleToOthers(path: string): boolean {
  const folder = dirname(path)
  const canEnter = (statSync(folder).mode & OTHERS_EXECUTE_BIT) !== 0
  if (!canEnter) return false
  return folder === '/' || isAccessibleToOthers(folder)
}

const OTHERS_EXECUTE_BIT = 0o001

/** Determines the version of a Java executable. Returns undefined if that fails. */
async function inspect(path: string): Promise<Java | undefined> {
  try {
    const version = (await readReleaseVersion(path)) ?? (await runVersionCommand(path))
    return version === undefined ? undefined : { path, version }
  } catch {
    return undefined
  }
}

/** Reads the version from the `release` file, which avoids starting Java (50 ms or more). */
async function readReleaseVersion(path: string): Promise<number | undefined> {
  const file = join(dirname(dirname(path)), 'release')
  const text = await readFile(file, 'utf8').catch(() => '')
  return parseMajorVersion(/^JAVA_VERSION="(.*)"/m.exec(text)?.[1])
}

async function runVersionCommand(path: string): Promise<number | undefined> {
  const { stderr } = await promisify(execFile)(path, ['-version'], { timeout: VERSION_TIMEOUT_MS })
  return parseMajorVersion(/version "(.*?)"/.exec(stderr)?.[1])
}

/** Parses the major version from a version string. Java 8 reports itself as 1.8. */
function parseMajorVersion(version = ''): number | undefined {
  const major = /^(?:1\.)?(\d+)/.exec(version)?.[1]
  return major === undefined ? undefined : Number(major)
}

/** Timeout for `java -version`. It is generous, to allow for a busy machine. */
const VERSION_TIMEOUT_MS = 10_000
