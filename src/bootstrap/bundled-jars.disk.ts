import { readdir } from 'node:fs/promises'
import { compare as compareSemver, valid as validSemver } from 'semver'
import { AetherError } from '../base/fault.ts'
import { INSTALL_AGAIN } from '../slice/jar.disk.ts'

/**
 * Returns the name of the `<name>-<version>.jar` file with the highest version. Rejects with
 * `slice-refused` if the directory has no such file.
 */
export async function findNewestJar(directory: string, name: string): Promise<string> {
  const jars = (await listFiles(directory))
    .map((file) => ({ file, version: parseJarVersion(file, name) }))
    .filter((jar): jar is { file: string; version: string } => jar.version !== undefined)
    .sort((a, b) => compareSemver(b.version, a.version))
  const [newest] = jars
  if (newest !== undefined) return newest.file
  throw new AetherError(
    'slice-refused',
    `${directory} has no ${name}-<major.minor.patch>.jar`,
    INSTALL_AGAIN,
  )
}

/** Lists the files in a directory. A missing directory counts as empty. */
async function listFiles(directory: string): Promise<string[]> {
  try {
    return await readdir(directory)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw cause
  }
}

function parseJarVersion(file: string, name: string): string | undefined {
  if (!file.startsWith(`${name}-`) || !file.endsWith('.jar')) return undefined
  const version = file.slice(`${name}-`.length, -'.jar'.length)
  return validSemver(version) ?? undefined
}
