import { createReadStream, readFile as readFileWithCallback } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { sep } from 'node:path'
import { promisify } from 'node:util'
import { describeFileError } from '../../base/file-error.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import type { LeftOut, Opened } from './source.ts'

/** A file system path: a string, or bytes if a name is not valid UTF-8. */
type Path = string | Buffer

type LocalAddress = {
  readonly path: Path
  /** Real paths of the symbolic links followed so far, used to detect cycles. */
  readonly links: readonly string[]
}

/** A directory entry after its symbolic link, if any, has been followed. */
type ResolvedEntry = { readonly kind: Entry['kind']; readonly at: LocalAddress } | LeftOut

/** Maximum size of a file that is read in one call, which is much faster than a stream. */
const WHOLE_BYTES_MAX = 256 * 1_024

/**
 * Wraps the callback API, because `node:fs/promises` creates a file handle, which costs more than
 * reading a small file.
 */
const readFile = promisify(readFileWithCallback)

/** A file tree in the local file system. */
export class DirectoryTree implements FileTree<LocalAddress> {
  readonly root: Child<LocalAddress>

  constructor(path: string) {
    this.root = { name: '', place: path, at: { path, links: [] } }
  }

  async list(directory: Child<LocalAddress>): Promise<Listed<LocalAddress>> {
    const listed = {
      directories: [] as Child<LocalAddress>[],
      files: [] as Child<LocalAddress>[],
      leftOut: [] as LeftOut[],
    }
    try {
      for (const { name, isLink, kind } of await readEntries(directory.at.path)) {
        const child = childOf(directory, name)
        const target: ResolvedEntry = isLink
          ? await followLink(directory, child)
          : { kind, at: child.at }
        if ('why' in target) {
          listed.leftOut.push(target)
        } else if (target.kind === 'directory') {
          listed.directories.push({ ...child, at: target.at })
        } else if (target.kind === 'file') {
          listed.files.push(child)
        } else {
          listed.leftOut.push({ place: child.place, why: 'it is neither a file nor a directory' })
        }
      }
    } catch (error) {
      listed.leftOut.push({ place: directory.place, why: describeFileError(error) })
    }
    return listed
  }

  async read({ at }: Child<LocalAddress>, bytesMax: number): Promise<Uint8Array | undefined> {
    try {
      return (await stat(at.path)).size > bytesMax ? undefined : await readFile(at.path)
    } catch {
      return undefined
    }
  }

  async open({ at }: Child<LocalAddress>): Promise<Opened> {
    const { size: sizeBytes, mtimeMs: modifiedMs } = await stat(at.path)
    return { sizeBytes, sum: undefined, modifiedMs, bytes: () => streamFile(at.path, sizeBytes) }
  }
}

type Entry = {
  readonly name: Path
  readonly isLink: boolean
  readonly kind: 'directory' | 'file' | undefined
}

async function readEntries(path: Path): Promise<readonly Entry[]> {
  const entries = await readdir(path, { withFileTypes: true })
  // Names that are not valid UTF-8 are decoded with a replacement character, so read them as bytes.
  const isUtf8 = entries.every(({ name }) => !name.includes('\uFFFD'))
  const found = isUtf8 ? entries : await readdir(path, { withFileTypes: true, encoding: 'buffer' })
  return found
    .map((entry) => ({
      name: entry.name,
      isLink: entry.isSymbolicLink(),
      kind: kindOf(entry),
    }))
    .sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)))
}

function kindOf(entry: { isDirectory(): boolean; isFile(): boolean }): Entry['kind'] {
  if (entry.isDirectory()) return 'directory'
  return entry.isFile() ? 'file' : undefined
}

/**
 * Builds a directory entry. Decodes a name that is not UTF-8 as Latin-1, and composes the
 * decomposed characters that macOS uses.
 */
function childOf({ place, at }: Child<LocalAddress>, name: Path): Child<LocalAddress> {
  const text = decodeName(name).normalize('NFC')
  const isText = typeof name === 'string' && typeof at.path === 'string'
  const path = isText
    ? `${at.path}${sep}${name}`
    : Buffer.concat([Buffer.from(at.path), Buffer.from(sep), Buffer.from(name)])
  return { name: text, place: `${place}${sep}${text}`, at: { ...at, path } }
}

function decodeName(name: Path): string {
  if (typeof name === 'string') return name
  const text = name.toString('utf8')
  return text.includes('\uFFFD') ? name.toString('latin1') : text
}

/** Resolves a symbolic link. Leaves out a link that is broken or that forms a cycle. */
async function followLink(
  from: Child<LocalAddress>,
  link: Child<LocalAddress>,
): Promise<ResolvedEntry> {
  const { path, links } = link.at
  try {
    const target = await stat(path)
    if (!target.isDirectory()) return { kind: kindOf(target), at: link.at }
    const real = await realpath(path)
    const parent = `${await realpath(from.at.path)}${sep}`
    const isCycle = links.includes(real) || parent.startsWith(`${real}${sep}`)
    if (isCycle) return { place: link.place, why: `it links back to ${real}` }
    return { kind: 'directory', at: { path, links: [...links, real] } }
  } catch (error) {
    return { place: link.place, why: describeFileError(error) }
  }
}

async function* streamFile(path: Path, sizeBytes: number): AsyncGenerator<Uint8Array> {
  if (sizeBytes <= WHOLE_BYTES_MAX) yield await readFile(path)
  else yield* createReadStream(path) as AsyncIterable<Buffer>
}
