/**
 * Builds the jar, sources, Javadoc and POM of the Java library in `lib/java`, using only a JDK. The
 * build takes seconds, so its output is cached with a digest of its inputs.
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

/** Output directory, relative to the program root. */
export const JAVA_OUTPUT = 'lib/maven'

export const NO_JDK = `${JAVA_OUTPUT}: the Java library is left out, since there is no JDK ${JAVA_LIBRARY.javaLeast} or newer. All else works, but builds cannot get ${JAVA_LIBRARY.groupId}:${JAVA_LIBRARY.artifactId} from this program.`

const DIGEST_FILE = 'source.sha256'

/**
 * Returns the files for `JAVA_OUTPUT`, with the digest file last. Returns undefined if the cache is
 * stale and no JDK is installed.
 */
export async function buildJava(
  root: string,
  version: string,
): Promise<readonly JarEntry[] | undefined> {
  const folder = join(root, 'lib/java/src/main/java')
  const sources = readFileTree(folder)
  const sourcePom = readFileSync(join(root, 'lib/java/pom.xml'), 'utf8')
  const pom = sourcePom.replace(/(?<=<version>)[^<]+/, version)
  const hash = createHash('sha256')
    .update(pom)
    .update(readFileSync(fileURLToPath(import.meta.url)))
  for (const { name, contents } of sources) hash.update(name).update(contents)
  const digestFile = { name: DIGEST_FILE, contents: Buffer.from(hash.digest('hex')) }
  const names = libraryFileNames(version)
  const cached = readCachedFiles(join(root, JAVA_OUTPUT), Object.values(names), digestFile.contents)
  if (cached !== undefined) return [...cached, digestFile]

  const bin = await findJdk()
  if (bin === undefined) return undefined
  const { classes, pages } = await compile(bin, folder, sources, version)
  const licence = { name: 'META-INF/LICENSE', contents: readFileSync(join(root, 'LICENSE')) }
  const buildJar = (files: readonly JarEntry[], ...attributes: readonly string[]) => {
    const manifest = ['Manifest-Version: 1.0', ...attributes, '', ''].join('\r\n')
    return packJar([{ name: MANIFEST_PATH, contents: Buffer.from(manifest) }, licence, ...files])
  }
  const manifestAttributes = [
    'Automatic-Module-Name: dev.aether.slice',
    `Implementation-Version: ${version}`,
  ]
  return [
    { name: names.jar, contents: await buildJar(classes, ...manifestAttributes) },
    { name: names.sources, contents: await buildJar(sources) },
    { name: names.javadoc, contents: await buildJar(pages) },
    { name: names.pom, contents: Buffer.from(pom) },
    digestFile,
  ]
}

function readCachedFiles(
  directory: string,
  names: readonly string[],
  digest: Buffer,
): readonly JarEntry[] | undefined {
  const isComplete = [DIGEST_FILE, ...names].every((name) => existsSync(join(directory, name)))
  if (!isComplete || !readFileSync(join(directory, DIGEST_FILE)).equals(digest)) return undefined
  return names.map((name) => ({ name, contents: readFileSync(join(directory, name)) }))
}

/** Returns the `bin` directory of the oldest suitable JDK, which generates the smallest Javadoc. */
export async function findJdk(): Promise<string | undefined> {
  return (await findJavas(process.env))
    .filter(({ version }) => version >= JAVA_LIBRARY.javaLeast)
    .map(({ path }) => dirname(path))
    .findLast((bin) => ['javac', 'javadoc'].every((tool) => existsSync(join(bin, tool))))
}

async function compile(bin: string, folder: string, sources: readonly JarEntry[], version: string) {
  const work = mkdtempSync(join(tmpdir(), 'aether-java-'))
  const run = (tool: string, output: string, args: readonly string[]) =>
    promisify(execFile)(join(bin, tool), [...COMMON_FLAGS, '-d', join(work, output), ...args], {
      cwd: folder,
    })
  try {
    await Promise.all([
      run('javac', 'classes', [...JAVAC_FLAGS, ...sources.map(({ name }) => name)]),
      run('javadoc', 'pages', [
        '-windowtitle',
        `${JAVA_LIBRARY.artifactId} ${version}`,
        ...JAVADOC_FLAGS,
      ]),
    ])
    return {
      classes: readFileTree(join(work, 'classes')),
      pages: readFileTree(join(work, 'pages')),
    }
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/**
 * Flags for both javac and javadoc. A short-lived JVM is faster without the optimising compiler.
 */
const COMMON_FLAGS = [
  ...['-J-XX:TieredStopAtLevel=1', '-J-XX:+UseSerialGC', '-J-Duser.language=en'],
  ...['--release', `${JAVA_LIBRARY.javaLeast}`, '-encoding', 'UTF-8'],
]

/**
 * Flags for javac. Strings are concatenated inline, because invokedynamic would generate classes
 * each time a slice starts.
 */
const JAVAC_FLAGS = ['-g', '-parameters', '-XDstringConcat=inline']

/** Flags for javadoc. Its fonts would add 4 MB to each installation. */
const JAVADOC_FLAGS = [
  ...['-quiet', '-notimestamp', '--no-fonts', '-Xdoclint:all,-missing', '-sourcepath', '.'],
  ...['dev.aether.slice', 'dev.aether.slice.test'],
]

/** Reads all files below a directory, sorted by relative path. */
function readFileTree(directory: string): readonly JarEntry[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)).replaceAll(sep, '/'))
    .sort()
    .map((name) => ({ name, contents: readFileSync(join(directory, name)) }))
}
