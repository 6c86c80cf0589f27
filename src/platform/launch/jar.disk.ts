import { stat } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import type { Entry, ZipFile } from 'yauzl'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { MANIFEST_PATH, parseAttributes, parseManifest } from '../../slice/index.ts'
import { openZip } from '../../slice/zip.disk.ts'
import {
  canBeUnpacked,
  classFileOf,
  describeLibrary,
  type JarRefusal,
  type NestedClasses,
  type Program,
  SLICE_HOST,
} from './program.ts'

/** Finds out what kind of program a jar is, without running it. `isThin`: it gets a class path. */
export async function inspectJar(
  path: string,
  { isThin = false } = {},
): Promise<Result<Program, JarRefusal>> {
  const { size } = await stat(path)
  if (size === 0) return err({ detail: 'it is empty: build it again' })
  try {
    return await withJar(path, (zip, entries) => inspect(zip, entries, isThin))
  } catch (cause) {
    const reason = errorMessage(cause)
    return err({
      detail: `the file is damaged or is not a jar (${reason}): build or upload it again`,
    })
  }
}

/** Opens a jar while `use` runs. Rejects when it is not a jar. */
export async function withJar<T>(
  path: string,
  use: (zip: ZipFile, entries: ReadonlyMap<string, Entry>) => Promise<T>,
): Promise<T> {
  const zip = await openZip(path)
  try {
    if (zip.entryCount > ENTRIES_MAX) throw new Error(`more than ${ENTRIES_MAX} entries`)
    const entries = new Map<string, Entry>()
    for await (const entry of zip.eachEntry()) entries.set(entry.fileName, entry)
    return await use(zip, entries)
  } finally {
    zip.close()
  }
}

async function inspect(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
  isThin: boolean,
): Promise<Result<Program, JarRefusal>> {
  const text = await readManifest(zip, entries)
  const attributes = parseAttributes(text)
  if (isThin && (attributes.has('slice-main') || attributes.has('start-class'))) {
    return err({ detail: 'it already contains all its dependencies: remove the classpath setting' })
  }
  if (attributes.has('slice-main')) {
    const manifest = parseManifest(text)
    if (!manifest.ok) return manifest
    const { main, groupId, artifactId, version } = manifest.value
    const artifact = `${groupId}:${artifactId}:${version}`
    if (entries.has(main)) return ok({ kind: 'module', main, artifact })
    return err({ detail: `Slice-Main refers to ${main}, which is not in the jar` })
  }
  const sliceClass = attributes.get('slice-class')
  if (sliceClass !== undefined) return inspectSlice(zip, entries, sliceClass)
  const mainClass = attributes.get('main-class')
  if (mainClass === undefined) return err({ detail: describeLibrary(entries.keys()) })
  const file = classFileOf(mainClass, entries)
  if (isThin) {
    // The main class may be in a dependency, as the launcher of Vert.x is.
    const own = file ?? [...entries.keys()].find((name) => /^(?!META-INF).*\/.*\.class$/.test(name))
    const javaLeast = Math.max(JAVA_LEAST, await javaOf(zip, own && entries.get(own)))
    return ok({ kind: 'java', mainClass, javaLeast, isWar: false, usesPlay: false, isThin })
  }
  if (file === undefined) return err({ detail: describeMissing(mainClass, attributes) })
  const nested = nestedIn(mainClass, attributes)
  const nestedFile = nested && classFileOf(nested.mainClass, entries, nested.classes)
  const versions = [file, nestedFile].map((name) => javaOf(zip, name && entries.get(name)))
  const javaLeast = Math.max(JAVA_LEAST, ...(await Promise.all(versions)))
  const names = [...entries.keys()]
  return ok({
    kind: 'java',
    mainClass,
    javaLeast,
    nested: nested && nestedFile && canBeUnpacked(nested, names) ? nested : undefined,
    isWar: names.some((name) => name.startsWith('WEB-INF/')),
    usesPlay: entries.has('play/core/server/ProdServerStart.class'),
  })
}

/** A slice of the Java library. The library is its dependency, unless it was packed into it. */
async function inspectSlice(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
  sliceClass: string,
): Promise<Result<Program, JarRefusal>> {
  const file = classFileOf(sliceClass, entries)
  if (file === undefined)
    return err({ detail: `Slice-Class refers to ${sliceClass}, which is not in the jar` })
  return ok({
    kind: 'java',
    mainClass: SLICE_HOST,
    javaLeast: Math.max(HOST_JAVA_LEAST, await javaOf(zip, entries.get(file))),
    isWar: false,
    usesPlay: false,
    sliceClass,
    isThin: true,
    lacksHost: classFileOf(SLICE_HOST, entries) === undefined,
  })
}

/** The POM that Maven has put into a jar; undefined when it has none, or those of several. */
export function readEmbeddedPom(path: string): Promise<Uint8Array | undefined> {
  return withJar(path, async (zip, entries) => {
    const poms = [...entries.values()].filter(({ fileName }) => EMBEDDED_POM.test(fileName))
    return poms.length === 1 ? readStart(zip, poms[0], POM_BYTES_MAX) : undefined
  }).catch(() => undefined)
}

/** The first of these files that a jar has, with which its build has listed its dependencies. */
export function readDependencyList(
  path: string,
  names: readonly string[],
): Promise<Result<{ name: string; bytes: Uint8Array } | undefined, string>> {
  return withJar(path, async (zip, entries) => {
    const name = names.find((it) => entries.has(it))
    if (name === undefined) return ok(undefined)
    const bytes = await readStart(zip, entries.get(name), LIST_BYTES_MAX + 1)
    if (bytes.length <= LIST_BYTES_MAX) return ok({ name, bytes })
    return err(`${name} is larger than ${LIST_BYTES_MAX} bytes`)
  }).catch(({ message }: Error) => err(`it is damaged (${message}): build or upload it again`))
}

/** An SBOM takes some kilobytes for each of up to 2,000 dependencies. */
const LIST_BYTES_MAX = 8 * 1_024 * 1_024

const EMBEDDED_POM = /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.xml$/

/** As much as the repository reads of one. */
const POM_BYTES_MAX = 2 * 1_024 * 1_024

/** The main section of the manifest; after it come digests, possibly many. */
export async function readManifest(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
): Promise<string> {
  // Java finds it in any letter case.
  const name = [...entries.keys()].find((it) => it.toUpperCase() === MANIFEST_PATH)
  const bytes = await readStart(zip, name && entries.get(name), MANIFEST_BYTES_MAX)
  // A manifest's lines end after 72 bytes, also within a character.
  const unfolded = bytes.toString('latin1').replace(/(\r\n|\r|\n) /g, '')
  return Buffer.from(unfolded, 'latin1').toString()
}

function describeMissing(mainClass: string, attributes: ReadonlyMap<string, string>): string {
  const missing = `Main-Class refers to ${mainClass}, which is not in the jar`
  const others = attributes.get('class-path')?.split(' ', 1)[0]
  if (others === undefined)
    return `${missing}: rebuild the jar. If the class is in a dependency, set classpath = "pom" to load the dependencies from the POM`
  return `${missing}: the jar depends on external files, such as ${others}. If its POM lists them as dependencies, set classpath = "pom". Otherwise build a fat jar (with Quarkus: -Dquarkus.package.jar.type=uber-jar)`
}

/** Only the plain launcher has a class path that can be derived from the jar. */
function nestedIn(
  mainClass: string,
  attributes: ReadonlyMap<string, string>,
): NestedClasses | undefined {
  const start = attributes.get('start-class')
  if (start === undefined || !/^org\.springframework\.boot\..*\.JarLauncher$/.test(mainClass)) {
    return undefined
  }
  const folder = (name: string, usual: string) =>
    `${attributes.get(name) ?? usual}/`.replace(/\/+$/, '/')
  return {
    mainClass: start,
    classes: folder('spring-boot-classes', 'BOOT-INF/classes/'),
    libraries: folder('spring-boot-lib', 'BOOT-INF/lib/'),
  }
}

async function javaOf(zip: ZipFile, entry: Entry | undefined | ''): Promise<number> {
  const bytes = await readStart(zip, entry, CLASS_HEAD_BYTES)
  // The major version of the class file's format; 52 is Java 8.
  return bytes.length < CLASS_HEAD_BYTES ? 0 : bytes.readUInt16BE(6) - 44
}

async function readStart(
  zip: ZipFile,
  entry: Entry | undefined | '',
  limit: number,
): Promise<Buffer> {
  if (!entry) return Buffer.alloc(0)
  const parts: Buffer[] = []
  let length = 0
  for await (const part of (await zip.openReadStreamPromise(entry)) as Readable) {
    parts.push(part)
    length += part.length
    if (length >= limit) break
  }
  return Buffer.concat(parts).subarray(0, limit)
}

const JAVA_LEAST = 8
const HOST_JAVA_LEAST = 17
const CLASS_HEAD_BYTES = 8

/** The main section of a large application with its Class-Path has some ten kilobytes. */
const MANIFEST_BYTES_MAX = 1_024 * 1_024

/** The largest applications have a tenth of that; each takes some memory. */
const ENTRIES_MAX = 500_000
