import { createReadStream, createWriteStream } from 'node:fs'
import { access, chmod, link, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { crc32 } from 'node:zlib'
import type { Entry, ZipFile } from 'yauzl'
import { ZipFile as NewZipFile } from 'yazl'
import { renameDurably, syncDirectory } from '../../base/durable-file.disk.ts'
import { digestOfFile } from '../../base/file-digest.disk.ts'
import { discardedBuffer } from '../../base/garbage-collector.process.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { foldLine, MANIFEST_PATH, parseAttributes } from '../../slice/index.ts'
import { fileNameOf, manifestOfExtracted, nameInExtracted } from './extracted.ts'
import { readManifest, withJar } from './jar.disk.ts'
import type { ClassPath, NestedClasses } from './program.ts'

/**
 * Unpacks a Spring Boot jar into `directory`, as its own tools do: the libraries as files, and the
 * application as a small jar that names them in order. Resolves with the path of that jar. Rejects
 * when the jar is damaged or more than an application.
 */
export async function extractNested(
  jar: string,
  nested: NestedClasses,
  directory: string,
): Promise<string> {
  await fill(directory, jar, (part, zip, entries) => extract(zip, entries, nested, part))
  return join(directory, APPLICATION)
}

/**
 * Links a thin jar and its libraries into `directory`, and returns a jar that has only a manifest
 * with their class path. `java -jar` then honours attributes such as `Add-Opens`, which `-cp` would
 * not. Rejects like `extractNested`.
 */
export async function linkClassPath(
  jar: string,
  mainClass: string,
  { name, libraries }: ClassPath,
  directory: string,
): Promise<string> {
  const named = libraries.map(({ artifact, path }) => ({ file: fileNameOf(artifact), path }))
  // Each has a folder of its own, so that no Class-Path in its manifest changes the order.
  const links = [{ file: `${name}.jar`, path: jar }, ...named].map(({ file, path }, at) => ({
    source: path,
    target: `${at}/${file}`,
  }))
  const isIntact = async () => {
    for (const { source, target } of links) {
      if (!(await hasSameContent(source, join(directory, target)))) return false
    }
    return true
  }
  const writeLinks: WriteFiles = async (part, zip, entries) => {
    for (const { source, target } of links) {
      const path = join(part, target)
      await makeOpenDirectory(dirname(path))
      await link(source, path).catch(() => write(path, createReadStream(source)))
    }
    const paths = links.map(({ target }) => target)
    const attributes = parseAttributes(await readManifest(zip, entries))
    const application = newJar(manifestOfExtracted(attributes, mainClass, paths))
    application.end()
    await write(join(part, APPLICATION), application.outputStream)
  }
  await fill(directory, jar, writeLinks, isIntact)
  return join(directory, APPLICATION)
}

/** Gives a jar a second name. Resolves with the jar's own path where that is impossible. */
export function linkJar(jar: string, path: string): Promise<string> {
  return jarLinks.of(path, async () => {
    if (await hasSameContent(jar, path)) return path
    await rm(path, { force: true })
    return link(jar, path).then(
      () => path,
      () => jar,
    )
  })
}

const jarLinks = new SingleFlight<string>()

/** A link keeps the content of a damaged jar after that jar was fetched again. */
async function hasSameContent(source: string, target: string): Promise<boolean> {
  if (!(await exists(target))) return false
  const [a, b] = [await stat(source, { bigint: true }), await stat(target, { bigint: true })]
  if (a.dev === b.dev && a.ino === b.ino) return true
  return a.size === b.size && (await digestOfFile(source)) === (await digestOfFile(target))
}

/** Writes all files of a jar into `directory`. Rejects like `extractNested`. */
export function extractAll(jar: string, directory: string): Promise<void> {
  return fill(directory, jar, async (part, zip, entries) => {
    const made = new Set([part])
    for (const [path, entry] of entries) {
      if (path.endsWith('/')) continue
      // yauzl refuses names that lead out of the directory.
      const file = join(part, path)
      for (const folder of foldersOf(part, file)) {
        if (!made.has(folder)) await makeOpenDirectory(folder)
        made.add(folder)
      }
      await write(file, contentOf(zip, entry))
    }
  })
}

/** All folders between `root` and the file, the highest first. */
function foldersOf(root: string, file: string): string[] {
  const folder = dirname(file)
  return folder === root ? [] : [...foldersOf(root, folder), folder]
}

type WriteFiles = (part: string, zip: ZipFile, entries: ReadonlyMap<string, Entry>) => Promise<void>

/**
 * Creates `directory` with `write`, unless it is intact. It appears as a whole and durable. Every
 * user may read it, only the node's may change it.
 */
function fill(
  directory: string,
  jar: string,
  write: WriteFiles,
  isIntact = () => exists(directory),
): Promise<void> {
  return fills.of(directory, async () => {
    if (await isIntact()) return
    const part = `${directory}.part`
    // Left by a process that was killed.
    await rm(part, { recursive: true, force: true })
    try {
      await makeOpenDirectory(part)
      await withJar(jar, (zip, entries) => {
        refuseBomb(zip, entries)
        return write(part, zip, entries)
      })
      await syncDirectories(part)
      await rm(directory, { recursive: true, force: true })
      await renameDurably(part, directory)
    } catch (cause) {
      await rm(part, { recursive: true, force: true })
      throw cause
    }
  })
}

const fills = new SingleFlight<void>()

function refuseBomb(zip: ZipFile, entries: ReadonlyMap<string, Entry>): void {
  if (entries.size < zip.entryCount) throw new Error('it has two entries with the same name')
  const sizeBytes = [...entries.values()].reduce((sum, it) => sum + it.uncompressedSize, 0)
  if (sizeBytes > EXTRACTED_BYTES_MAX)
    throw new Error(`it is too large when unpacked (${sizeBytes} bytes)`)
}

async function extract(
  zip: ZipFile,
  entries: ReadonlyMap<string, Entry>,
  nested: NestedClasses,
  directory: string,
): Promise<void> {
  await makeOpenDirectory(join(directory, LIBRARIES))
  const libraries: string[] = []
  for (const [path, entry] of entries) {
    const name = path.startsWith(nested.libraries) ? path.slice(nested.libraries.length) : ''
    if (name === '' || name.includes('/')) continue
    libraries.push(`${LIBRARIES}/${name}`)
    await write(join(directory, LIBRARIES, name), contentOf(zip, entry))
  }
  const attributes = parseAttributes(await readManifest(zip, entries))
  const application = newJar(manifestOfExtracted(attributes, nested.mainClass, libraries))
  const folders = new Set<string>()
  for (const [path, entry] of entries) {
    const name = nameInExtracted(path, nested.classes, entries)
    if (name === undefined) continue
    // Java finds a package or a folder of migrations only if the folder has an entry.
    for (const folder of foldersOf('.', name).filter((each) => !folders.has(each))) {
      application.addEmptyDirectory(`${folder}/`)
      folders.add(folder)
    }
    application.addReadStreamLazy(name, { mtime: entry.getLastModDate() }, (take) =>
      take(null, Readable.from(contentOf(zip, entry))),
    )
  }
  application.end()
  await write(join(directory, APPLICATION), application.outputStream)
}

/** A jar that has a manifest of these lines, and is open for more entries. */
function newJar(lines: readonly string[]): NewZipFile {
  // Manifest lines are folded by bytes.
  const folded = [...lines, '', ''].map((line) => foldLine(Buffer.from(line).toString('latin1')))
  const jar = new NewZipFile()
  jar.on('error', (cause: Error) => (jar.outputStream as Readable).destroy(cause))
  jar.addBuffer(Buffer.from(folded.join('\r\n'), 'latin1'), MANIFEST_PATH)
  return jar
}

/** yauzl checks the length and leaves the checksum to its callers. */
async function* contentOf(zip: ZipFile, entry: Entry): AsyncGenerator<Buffer> {
  let sum = 0
  for await (const part of (await zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
    sum = crc32(part, sum)
    yield part
    discardedBuffer(part.length)
  }
  if (sum !== entry.crc32) throw new Error(`${entry.fileName} is damaged`)
}

/** Independent of the node's umask, since the users of instances read these files. */
async function write(path: string, content: AsyncIterable<unknown>): Promise<void> {
  await pipeline(content, createWriteStream(path, { flags: 'wx', flush: true }))
  await chmod(path, 0o644)
}

async function makeOpenDirectory(path: string): Promise<void> {
  await mkdir(path)
  await chmod(path, 0o755)
}

async function syncDirectories(root: string): Promise<void> {
  for (const entry of await readdir(root, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) await syncDirectory(join(entry.parentPath, entry.name))
  }
  await syncDirectory(root)
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}

const APPLICATION = 'application.jar'
const LIBRARIES = 'lib'

/** Several times the largest applications; a bomb has a thousand times its own size. */
const EXTRACTED_BYTES_MAX = 4 * 1_024 ** 3
