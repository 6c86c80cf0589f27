import { execFile } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { readDirectory } from '../../../src/base/zip-reader.ts'
import { compareApis } from '../../../src/maven/compare/classes/api-changes.ts'
import { readClasses } from '../../../src/maven/compare/classes/jar-classes.ts'
import { indexClasses } from '../../../src/maven/compare/dependents/class-index.ts'
import { PathLinker } from '../../../src/maven/compare/dependents/path-linker.ts'
import { upgradeOf } from '../../../src/maven/compare/dependents/upgrade.ts'
import { jarOf } from '../../support/fixture/jar.ts'

export const run = promisify(execFile)

export const noPause = async () => {}

/** Compiles `sources`, which are keyed by path, into `directory`. Returns the class files. */
export async function compile(directory: string, sources: Record<string, string>, classPath = '.') {
  for (const [path, text] of Object.entries(sources)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), text)
  }
  const flags = ['-J-XX:TieredStopAtLevel=1', '-encoding', 'UTF-8', '-cp', classPath, '-d', '.']
  await run('javac', [...flags, ...Object.keys(sources)], { cwd: directory })
  const paths = globSync('**/*.class', { cwd: directory }).sort()
  return paths.map((path) => [path, readFileSync(join(directory, path))] as const)
}

export async function archiveOf(jar: Uint8Array) {
  const zip = { sizeBytes: jar.length, read: async ({ start, end }) => jar.subarray(start, end) }
  return { zip, entries: new Map((await readDirectory(zip, { bytesMax: Infinity })).value) }
}

/** Reads a jar, or a list of class files. */
export async function classesOf(jar) {
  const bytes = Array.isArray(jar) ? await jarOf([], jar) : jar
  const read = await readClasses(await archiveOf(bytes), noPause)
  if (!read.ok) throw new Error(read.error)
  return read.value
}

/** Returns the broken references of a class path, whose jars are lists of class files. */
export async function brokenReferences(classPath, before, after) {
  const api = await compareApis(before, after, noPause)
  const linker = new PathLinker(await upgradeOf({ before, after, api }, noPause), noPause)
  const jars = []
  for (const [key, files] of classPath.entries()) {
    const archive = await archiveOf(await jarOf([], files))
    const { value: index } = await indexClasses(archive, noPause)
    jars.push({ key, index, open: async () => archive.zip })
  }
  const link = await linker.on(jars, new Map())
  return (await Promise.all(jars.map(link))).flatMap(({ references }) => references)
}
