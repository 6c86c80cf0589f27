/**
 * Builds the Java library of `lib/java` with a JDK alone: its jar, sources, Javadoc and POM. That
 * takes seconds, so the files are kept with a digest of what they were made from.
 */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { JAVA_LIBRARY, libraryFileNames } from '../src/base/java-library.ts'
import { type JarEntry, packJar } from '../src/cli/commands/slice/jar.ts'
import { findJavas } from '../src/platform/launch/javas.process.ts'
import { MANIFEST_PATH } from '../src/slice/index.ts'

/** Where the files are, below the root of the program. */
export const JAVA_OUTPUT = 'lib/maven'

export const NO_JDK = `${JAVA_OUTPUT}: the Java library is left out, since there is no JDK ${JAVA_LIBRARY.javaLeast} or newer. All else works, but builds cannot get ${JAVA_LIBRARY.groupId}:${JAVA_LIBRARY.artifactId} from this program.`

const DIGEST_FILE = 'source.sha256'

/** The files for `JAVA_OUTPUT`, the digest last. Undefined when they need a JDK and there is none. */
export async function buildJava(
  root: string,
  version: string,
): Promise<readonly JarEntry[] | undefined> {
  const folder = join(root, 'lib/java/src/main/java')
  const sources = filesIn(folder)
  const pom = readFileSync(join(root, 'lib/java/pom.xml'), 'utf8').replace(
    /(?<=<version>)[^<]+/,
    version,
  )
  const hash = createHash('sha256')
    .update(pom)
    .update(readFileSync(fileURLToPath(import.meta.url)))
  for (const { name, contents } of sources) hash.update(name).update(contents)
  const digest = { name: DIGEST_FILE, contents: Buffer.from(hash.digest('hex')) }
  const names = libraryFileNames(version)
  const kept = keptFiles(join(root, JAVA_OUTPUT), Object.values(names), digest.contents)
  if (kept !== undefined) return [...kept, digest]

  const bin = await findJdk()
  if (bin === undefined) return undefined
  const { classes, pages } = await compile(bin, folder, sources, version)
  const licence = { name: 'META-INF/LICENSE', contents: readFileSync(join(root, 'LICENSE')) }
  const jarOf = (files: readonly JarEntry[], ...attributes: readonly string[]) => {
    const manifest = ['Manifest-Version: 1.0', ...attributes, '', ''].join('\r\n')
    return packJar([{ name: MANIFEST_PATH, contents: Buffer.from(manifest) }, licence, ...files])
  }
  const about = ['Automatic-Module-Name: dev.aether.slice', `Implementation-Version: ${version}`]
  return [
    { name: names.jar, contents: await jarOf(classes, ...about) },
    { name: names.sources, contents: await jarOf(sources) },
    { name: names.javadoc, contents: await jarOf(pages) },
    { name: names.pom, contents: Buffer.from(pom) },
    digest,
  ]
}

function keptFiles(
  directory: string,
  names: readonly string[],
  digest: Buffer,
): readonly JarEntry[] | undefined {
  const isComplete = [DIGEST_FILE, ...names].every((name) => existsSync(join(directory, name)))
  if (!isComplete || !readFileSync(join(directory, DIGEST_FILE)).equals(digest)) return undefined
  return names.map((name) => ({ name, contents: readFileSync(join(directory, name)) }))
}

/** The `bin` of the oldest JDK that will do, whose Javadoc is the smallest. */
async function findJdk(): Promise<string | undefined> {
  return (await findJavas(process.env))
    .filter(({ version }) => version >= JAVA_LIBRARY.javaLeast)
    .map(({ path }) => dirname(path))
    .findLast((bin) => ['javac', 'javadoc'].every((tool) => existsSync(join(bin, tool))))
}

async function compile(bin: string, folder: string, sources: readonly JarEntry[], version: string) {
  const work = mkdtempSync(join(tmpdir(), 'aether-java-'))
  const run = (tool: string, output: string, args: readonly string[]) =>
    promisify(execFile)(join(bin, tool), [...COMMON, '-d', join(work, output), ...args], {
      cwd: folder,
    })
  try {
    await Promise.all([
      run('javac', 'classes', [...JAVAC, ...sources.map(({ name }) => name)]),
      run('javadoc', 'pages', [
        '-windowtitle',
        `${JAVA_LIBRARY.artifactId} ${version}`,
        ...JAVADOC,
      ]),
    ])
    return { classes: filesIn(join(work, 'classes')), pages: filesIn(join(work, 'pages')) }
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** A JVM that lives for seconds is faster without the optimising compiler. */
const COMMON = [
  ...['-J-XX:TieredStopAtLevel=1', '-J-XX:+UseSerialGC', '-J-Duser.language=en'],
  ...['--release', `${JAVA_LIBRARY.javaLeast}`, '-encoding', 'UTF-8'],
]

/** Concatenation by invokedynamic would make each start of a slice generate classes for it. */
const JAVAC = ['-g', '-parameters', '-XDstringConcat=inline']

const JAVADOC = [
  ...['-quiet', '-notimestamp', '-Xdoclint:all,-missing', '-sourcepath', '.'],
  ...['dev.aether.slice', 'dev.aether.slice.test'],
]

/** All files below a directory, sorted by their relative paths. */
function filesIn(directory: string): readonly JarEntry[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)).replaceAll(sep, '/'))
    .sort()
    .map((name) => ({ name, contents: readFileSync(join(directory, name)) }))
}
