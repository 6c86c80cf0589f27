import { stat } from 'node:fs/promises'
import type { Entry, ZipFile } from 'yauzl'
import { boundedMap } from '../../base/bounded-map.ts'
import { FIRST_LIBRARY_JAVA, javaLeastOfLibrary } from '../../base/java-library.ts'
import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { errorMessage } from '../../base/text.ts'
import { MANIFEST_PATH, parseAttributes, parseManifest } from '../../slice/index.ts'
import { openZip, readEntryStart } from '../../slice/zip.disk.ts'
import {
  canBeUnpacked,
  classFileOf,
  describeLibrary,
  type JarRefusal,
  type NestedClasses,
  type Program,
  SLICE_HOST,
} from './program.ts'

/**
 * Determines what kind of program a jar contains, without running it. Set `isThin` if the jar will
 * be given a class path.
 */
export async function inspectJar(
  path: string,
  { isThin = false } = {},
): Promise<Result<Program, JarRefusal>> {
  const { size, mtimeNs } = await stat(path, { bigint: true })
  if (size === 0n) return err({ detail: 'it is empty: build it again' })
  const key = `${path} ${size} ${mtimeNs} ${isThin}`
  const cached = programs.get(key)
  if (cached !== undefined) return ok(cached)
  const program = await inspections.run(key, () => readProgram(path, isThin))
  if (program.ok) programs.set(key, program.value)
  return program
}

/**
 * Maximum number of cached inspections, of about 500 bytes each. A node normally runs far fewer
 * jars.
 */
const PROGRAMS_MAX = 256

const programs = boundedMap<string, Program>(PROGRAMS_MAX)

/** Deduplicates inspections, since the instances of a slice are prepared concurrently. */
const inspections = new SingleFlight<Result<Program, JarRefusal>>()

async function readProgram(path: string, isThin: boolean): Promise<Result<Program, JarRefusal>> {
  try {
    return await withJar(path, async (zip, entries) => {
      const manifest = await readManifest(zip, entries)
      const program = await inspect(zip, entries, manifest, isThin)
      if (!program.ok || program.value.kind !== 'java') return program
      const javaLeast = Math.max(program.value.javaLeast, await readLibraryJava(zip, entries))
      return ok({ ...program.value, javaLeast, buildJdk: parseBuildJdk(parseAttributes(manifest)) })
    })
  } catch (cause) {
    const reason = errorMessage(cause)
    return err({
      detail: `the file is damaged or is not a jar (${reason}): build or upload it again`,
    })
  }
}

/** Returns the Java version that a shaded or nested copy of our Java library requires, or 0. */
async function readLibraryJava(zip: ZipFile, entries: ReadonlyMap<string, Entry>): Promise<number> {
  for (const [name, entry] of entries) {
    if (LIBRARY_CLASS.test(name)) return readJavaVersion(zip, entry)
    const version = NESTED_LIBRARY.exec(name)?.[1]
    if (version !== undefined) return javaLeastOfLibrary(version)
  }
  return 0
}

const LIBRARY_CLASS = /^dev\/aether\/slice\/.*\.class$/
const NESTED_LIBRARY = /(?:^|\/)aether-slice-(\d[^/]*)\.jar$/

/** Returns the JDK version that Maven, Spring Boot's plugins and others write to a manifest. */
function parseBuildJdk(attributes: ReadonlyMap<string, string>): number | undefined {
  const version = attributes.get('build-jdk-spec') ?? attributes.get('build-jdk') ?? ''
  const major = /^(?:1\.)?(\d+)/.exec(version)?.[1]
  return major === undefined ? undefined : Number(major)
}

/** Opens a jar, calls `use`, and closes the jar. Rejects if the file is not a jar. */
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
  manifestText: string,
  isThin: boolean,
): Promise<Result<Program, JarRefusal>> {
  const attributes = parseAttributes(manifestText)
  if (isThin && (attributes.has('slice-main') || attributes.has('start-class'))) {
    return err({ detail: 'it already contains all its dependencies: remove the classpath setting' })
  }
  if (attributes.has('slice-main')) {
    const manifest = parseManifest(manifestText)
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
    // The main class may be in a dependency, like the launcher of Vert.x.
    const ownClass = file ?? [...entries.keys()].find((name) => CLASS_IN_PACKAGE.test(name))
    const classVersion = await readJavaVersion(zip, findEntry(entries, ownClass))
    const javaLeast = Math.max(MIN_JAVA_VERSION, classVersion)
    return ok({ kind: 'java', mainClass, javaLeast, isWar: false, usesPlay: false, isThin })
  }
  if (file === undefined) return err({ detail: describeMissingMainClass(mainClass, attributes) })
  const nested = springBootLayout(mainClass, attributes)
  const nestedFile = nested && classFileOf(nested.mainClass, entries, nested.classes)
  const versions = [file, nestedFile].map((name) => readJavaVersion(zip, findEntry(entries, name)))
  const javaLeast = Math.max(MIN_JAVA_VERSION, ...(await Promise.all(versions)))
  const names = [...entries.keys()]
  const isUnpackable = nested && nestedFile !== undefined && canBeUnpacked(nested, names)
  return ok({
    kind: 'java',
    mainClass,
    javaLeast,
    nested: isUnpackable ? nested : undefined,
    isWar: names.some((name) => name.startsWith('WEB-INF/')),
    usesPlay: entries.has('play/core/server/ProdServerStart.class'),
  })
}

/**
 * Inspects a slice built on the Java library, which is either a dependency or shaded into the jar.
 */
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
    javaLeast: Math.max(FIRST_LIBRARY_JAVA, await readJavaVersion(zip, entries.get(file))),
    isWar: false,
    usesPlay: false,
    sliceClass,
    isThin: true,
    lacksHost: classFileOf(SLICE_HOST, entries) === undefined,
  })
}

/**
 * Reads the POM that Maven embedded in a jar. Returns undefined if the jar is unreadable, or does
 * not have exactly one POM.
 */
export function readEmbeddedPom(path: string): Promise<Uint8Array | undefined> {
  return withJar(path, async (zip, entries) => {
    const poms = [...entries.values()].filter(({ fileName }) => EMBEDDED_POM.test(fileName))
    return poms.length === 1 ? readEntryStart(zip, poms[0], POM_BYTES_MAX) : undefined
  }).catch(() => undefined)
}

/** Reads the dependency list that the build put into a jar: the first of `names` that exists. */
export function readDependencyList(
  path: string,
  names: readonly string[],
): Promise<Result<{ name: string; bytes: Uint8Array } | undefined, string>> {
  return withJar(path, async (zip, entries) => {
    const name = names.find((it) => entries.has(it))
    if (name === undefined) return ok(undefined)
    const bytes = await readEntryStart(zip, entries.get(name), LIST_BYTES_MAX + 1)
    if (bytes.length <= LIST_BYTES_MAX) return ok({ name, bytes })
    return err(`${name} is larger than ${LIST_BYTES_MAX} bytes`)
  }).catch(({ message }: Error) => err(`it is damaged (${message}): build or upload it again`))
}

/** Size limit of a dependency list. An SBOM takes a few KB for each of up to 2,000 dependencies. */
const LIST_BYTES_MAX = 8 * 1_024 * 1_024

const EMBEDDED_POM = /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.xml$/

/**
 * Reads the start of the manifest, and unfolds its lines. Only the main section is needed, and many
 * per-entry digests may follow it.
 */
export async function readManifest(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
): Promise<string> {
  // Java looks up the manifest case-insensitively.
  const name = [...entries.keys()].find((it) => it.toUpperCase() === MANIFEST_PATH)
  const bytes = await readEntryStart(zip, findEntry(entries, name), MANIFEST_BYTES_MAX)
  // Lines are folded after 72 bytes, even inside a UTF-8 character, so unfold before decoding.
  const unfolded = bytes.toString('latin1').replace(/(\r\n|\r|\n) /g, '')
  return Buffer.from(unfolded, 'latin1').toString()
}

function describeMissingMainClass(
  mainClass: string,
  attributes: ReadonlyMap<string, string>,
): string {
  const missing = `Main-Class refers to ${mainClass}, which is not in the jar`
  const dependency = attributes.get('class-path')?.split(' ', 1)[0]
  if (dependency === undefined)
    return `${missing}: rebuild the jar. If the class is in a dependency, set classpath = "pom" to load the dependencies from the POM`
  return `${missing}: the jar depends on external files, such as ${dependency}. If its POM lists them as dependencies, set classpath = "pom". Otherwise build a fat jar (with Quarkus: -Dquarkus.package.jar.type=uber-jar)`
}

/**
 * Returns the layout of a Spring Boot jar that uses `JarLauncher`. The class path of other
 * launchers cannot be derived from the jar.
 */
function springBootLayout(
  mainClass: string,
  attributes: ReadonlyMap<string, string>,
): NestedClasses | undefined {
  const start = attributes.get('start-class')
  if (start === undefined || !/^org\.springframework\.boot\..*\.JarLauncher$/.test(mainClass)) {
    return undefined
  }
  const folder = (name: string, fallback: string) =>
    `${attributes.get(name) ?? fallback}/`.replace(/\/+$/, '/')
  return {
    mainClass: start,
    classes: folder('spring-boot-classes', 'BOOT-INF/classes/'),
    libraries: folder('spring-boot-lib', 'BOOT-INF/lib/'),
  }
}

function findEntry(entries: ReadonlyMap<string, Entry>, name: string | undefined) {
  return name === undefined ? undefined : entries.get(name)
}

/** Returns the Java version that a class file requires, or 0 if the file is missing or too short. */
async function readJavaVersion(zip: ZipFile, entry: Entry | undefined): Promise<number> {
  const bytes = await readEntryStart(zip, entry, CLASS_HEAD_BYTES)
  if (bytes.length < CLASS_HEAD_BYTES) return 0
  return bytes.readUInt16BE(MAJOR_VERSION_POSITION) - MAJOR_VERSION_OFFSET
}

const MIN_JAVA_VERSION = 8
/** A class file that is neither in the default package nor below `META-INF`. */
const CLASS_IN_PACKAGE = /^(?!META-INF).*\/.*\.class$/

/** Size of a class file's header, whose last two bytes are the major version of the format. */
const CLASS_HEAD_BYTES = 8
const MAJOR_VERSION_POSITION = 6
/** Difference between a class file's major version and its Java version: 52 is Java 8. */
const MAJOR_VERSION_OFFSET = 44

/** Read limit for a manifest. Even with a long Class-Path, the main section has tens of KB. */
const MANIFEST_BYTES_MAX = 1_024 * 1_024

/** Limit on jar entries, since each costs memory. The largest applications have a tenth of this. */
const ENTRIES_MAX = 500_000
