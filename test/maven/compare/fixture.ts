import { execFile } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { readDirectory } from '../../../src/base/zip-reader.ts'
import { readClasses } from '../../../src/maven/compare/classes/jar-classes.ts'
import { indexClasses, indexOutlines } from '../../../src/maven/compare/linking/class-index.ts'
import { PathLinker } from '../../../src/maven/compare/linking/path-linker.ts'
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

async function indexedJarOf(key, content) {
  if (content instanceof Map) return { key, index: await indexOutlines(content, noPause) }
  const archive = await archiveOf(await jarOf([], content))
  const { value: index } = await indexClasses(archive, noPause)
  return { key, index, open: async () => archive.zip }
}

/**
 * Returns the broken references of a class path, whose jars are lists of class files. With `areNew`,
 * those jars come with the upgrade.
 */
export async function brokenReferences(classPath, before, after, areNew = false) {
  const jars = await Promise.all(classPath.map((files, key) => indexedJarOf(key, files)))
  const link = await new PathLinker(noPause).on({
    before: [await indexedJarOf('old', before), ...(areNew ? [] : jars)],
    after: [await indexedJarOf('new', after), ...jars],
  })
  const results = await Promise.all(jars.map((jar) => link(jar, areNew ? undefined : jar)))
  return results.flat().flatMap(({ kind, reference }) => (kind === 'broken' ? reference : []))
}
