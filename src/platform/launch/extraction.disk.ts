import { createReadStream, createWriteStream } from 'node:fs'
import { chmod, link, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { Entry, ZipFile } from 'yauzl'
import { ZipFile as NewZipFile } from 'yazl'
import { exists } from '../../base/directory.disk.ts'
import { renameDurably, syncDirectory } from '../../base/durable-file.disk.ts'
import { hashFile } from '../../base/file-digest.disk.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { foldLine, MANIFEST_PATH, parseAttributes } from '../../slice/index.ts'
import { streamEntry } from '../../slice/zip.disk.ts'
import { fileNameOf, manifestOfExtracted, nameInExtracted } from './extracted.ts'
import { readManifest, withJar } from './jar.disk.ts'
import type { ClassPath, NestedClasses } from './program.ts'

/**
 * Unpacks a Spring Boot jar into `directory` the way Spring Boot's tools do: each library becomes a
 * file, and the application becomes a small jar that lists them in order. Returns the path of that
 * jar. Rejects if the jar is damaged or too large.
 */
export async function extractNested(
  jar: string,
  nested: NestedClasses,
  directory: string,
): Promise<string> {
  await createDirectory(directory, jar, (staging, zip, entries) =>
    writeApplicationAndLibraries(zip, entries, nested, staging),
  )
  return join(directory, APPLICATION)
}

/**
 * Links a thin jar and its libraries into `directory`, and returns the path of a jar that has only
 * a manifest with their class path. `java -jar` then honours attributes such as `Add-Opens`, which
 * `-cp` would not. Rejects if the thin jar is damaged or too large.
 */
export async function linkClassPath(
  jar: string,
  mainClass: string,
  { name, libraries }: ClassPath,
  directory: string,
): Promise<string> {
  const libraryFiles = libraries.map(({ artifact, path }) => ({ file: fileNameOf(artifact), path }))
  // One folder per jar, so that a Class-Path in its own manifest cannot change the order.
  const links = [{ file: `${name}.jar`, path: jar }, ...libraryFiles].map(
    ({ file, path }, index) => ({
      source: path,
      target: `${index}/${file}`,
    }),
  )
  const isIntact = async () => {
    for (const { source, target } of links) {
      if (!(await hasSameContent(source, join(directory, target)))) return false
    }
    return true
  }
  const writeLinks: WriteFiles = async (staging, zip, entries) => {
    for (const { source, target } of links) {
      const path = join(staging, target)
      await makePublicDirectory(dirname(path))
      await link(source, path).catch(() => writePublicFile(path, createReadStream(source)))
    }
    const paths = links.map(({ target }) => target)
    const attributes = parseAttributes(await readManifest(zip, entries))
    const application = newJar(manifestOfExtracted(attributes, mainClass, paths))
    application.end()
    await writePublicFile(join(staging, APPLICATION), application.outputStream)
  }
  await createDirectory(directory, jar, writeLinks, isIntact)
  return join(directory, APPLICATION)
}

/** Hard-links `jar` to `path` and returns `path`. Returns `jar` if the link cannot be created. */
export function linkJar(jar: string, path: string): Promise<string> {
  return jarLinks.run(path, async () => {
    if (await hasSameContent(jar, path)) return path
    await rm(path, { force: true })
    try {
      await link(jar, path)
      return path
    } catch {
      return jar
    }
  })
}

const jarLinks = new SingleFlight<string>()

/**
 * Reports whether `target` has the content of `source`. That `target` exists is not enough: after a
 * damaged jar is downloaded again, an old hard link still points to the damaged content.
 */
async function hasSameContent(source: string, target: string): Promise<boolean> {
  if (!(await exists(target))) return false
  const sourceStats = await stat(source, { bigint: true })
  const targetStats = await stat(target, { bigint: true })
  const isSameFile = sourceStats.dev === targetStats.dev && sourceStats.ino === targetStats.ino
  if (isSameFile) return true
  if (sourceStats.size !== targetStats.size) return false
  return (await hashFile(source)) === (await hashFile(target))
}

/** Extracts all files of a jar into `directory`. Rejects like `extractNested`. */
export function extractAll(jar: string, directory: string): Promise<void> {
  return createDirectory(directory, jar, async (staging, zip, entries) => {
    const created = new Set([staging])
    for (const [path, entry] of entries) {
      if (path.endsWith('/')) continue
      // yauzl rejects entry names that would escape the directory.
      const file = join(staging, path)
      for (const folder of foldersOf(staging, file)) {
        if (!created.has(folder)) await makePublicDirectory(folder)
        created.add(folder)
      }
      await writePublicFile(file, streamEntry(zip, entry))
    }
  })
}

/** Returns the folders between `root` and `file`, outermost first. */
function foldersOf(root: string, file: string): string[] {
  const folder = dirname(file)
  return folder === root ? [] : [...foldersOf(root, folder), folder]
}

type WriteFiles = (
  staging: string,
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
) => Promise<void>

/**
 * Creates `directory` atomically and durably with `write`, unless it is already intact. The
 * directory is readable by all users, and writable only by the node's user.
 */
function createDirectory(
  directory: string,
  jar: string,
  write: WriteFiles,
  isIntact = () => exists(directory),
): Promise<void> {
  return directoryCreations.run(directory, async () => {
    if (await isIntact()) return
    const staging = `${directory}.part`
    // A killed process may have left a partial directory.
    await rm(staging, { recursive: true, force: true })
    try {
      await makePublicDirectory(staging)
      await withJar(jar, (zip, entries) => {
        rejectUnsafeJar(zip, entries)
        return write(staging, zip, entries)
      })
      await syncDirectories(staging)
      await rm(directory, { recursive: true, force: true })
      await renameDurably(staging, directory)
    } catch (cause) {
      await rm(staging, { recursive: true, force: true })
      throw cause
    }
  })
}

const directoryCreations = new SingleFlight<void>()

function rejectUnsafeJar(zip: ZipFile, entries: ReadonlyMap<string, Entry>): void {
  if (entries.size < zip.entryCount) throw new Error('it has two entries with the same name')
  const sizeBytes = [...entries.values()].reduce((sum, it) => sum + it.uncompressedSize, 0)
  if (sizeBytes > EXTRACTED_BYTES_MAX)
    throw new Error(`it is too large when unpacked (${sizeBytes} bytes)`)
}

async function writeApplicationAndLibraries(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
  nested: NestedClasses,
  directory: string,
): Promise<void> {
  await makePublicDirectory(join(directory, LIBRARIES))
  const libraries: string[] = []
  for (const [path, entry] of entries) {
    if (!path.startsWith(nested.libraries)) continue
    const name = path.slice(nested.libraries.length)
    if (name === '' || name.includes('/')) continue
    libraries.push(`${LIBRARIES}/${name}`)
    await writePublicFile(join(directory, LIBRARIES, name), streamEntry(zip, entry))
  }
  const attributes = parseAttributes(await readManifest(zip, entries))
  const application = newJar(manifestOfExtracted(attributes, nested.mainClass, libraries))
  const folders = new Set<string>()
  for (const [path, entry] of entries) {
    const name = nameInExtracted(path, nested.classes, entries)
    if (name === undefined) continue
    // Java finds a package or a migrations folder only if the jar has a directory entry for it.
    for (const folder of foldersOf('.', name)) {
      if (folders.has(folder)) continue
      application.addEmptyDirectory(`${folder}/`)
      folders.add(folder)
    }
    application.addReadStreamLazy(name, { mtime: entry.getLastModDate() }, (callback) =>
      callback(null, Readable.from(streamEntry(zip, entry))),
    )
  }
  application.end()
  await writePublicFile(join(directory, APPLICATION), application.outputStream)
}

/**
 * Creates a jar with the given manifest lines. The caller may add entries, and must end the jar.
 */
function newJar(lines: readonly string[]): NewZipFile {
  // The line length limit of a manifest is in bytes, and Latin-1 has one character per byte.
  const folded = [...lines, '', ''].map((line) => foldLine(Buffer.from(line).toString('latin1')))
  const jar = new NewZipFile()
  jar.on('error', (cause: Error) => (jar.outputStream as Readable).destroy(cause))
  jar.addBuffer(Buffer.from(folded.join('\r\n'), 'latin1'), MANIFEST_PATH)
  return jar
}

/** Writes a world-readable file regardless of the umask, since instances run as other users. */
async function writePublicFile(path: string, content: AsyncIterable<unknown>): Promise<void> {
  await pipeline(content, createWriteStream(path, { flags: 'wx', flush: true }))
  await chmod(path, 0o644)
}

async function makePublicDirectory(path: string): Promise<void> {
  await mkdir(path)
  await chmod(path, 0o755)
}

async function syncDirectories(root: string): Promise<void> {
  for (const entry of await readdir(root, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) await syncDirectory(join(entry.parentPath, entry.name))
  }
  await syncDirectory(root)
}

const APPLICATION = 'application.jar'
const LIBRARIES = 'lib'

/** Zip bomb limit: several times the size of the largest real applications. */
const EXTRACTED_BYTES_MAX = 4 * 1_024 ** 3
