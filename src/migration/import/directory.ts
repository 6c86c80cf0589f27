import { createReadStream, readFile as readFileThen } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { sep } from 'node:path'
import { promisify } from 'node:util'
import { fileFailure } from '../../client/failure.ts'
import type { Child, FileTree, Listed } from './file-tree.ts'
import type { LeftOut, Opened } from './source.ts'

/** Text, or bytes where a name is not UTF-8. */
type Path = string | Buffer

type At = {
  readonly path: Path
  /** The real directories behind the symbolic links that were followed. */
  readonly links: readonly string[]
}

type Kind = 'directory' | 'file' | LeftOut

/** Smaller files are read at once, which is much faster than a stream. */
const WHOLE_BYTES_MAX = 256 * 1_024

/** That of `node:fs/promises` makes a file handle, which costs more than reading a small file. */
const readFile = promisify(readFileThen)

/** Files on this machine. */
export class DirectoryTree implements FileTree<At> {
  readonly root: Child<At>

  constructor(path: string) {
    this.root = { name: '', place: path, at: { path, links: [] } }
  }

  async list(directory: Child<At>): Promise<Listed<At>> {
    const listed = {
      directories: [] as Child<At>[],
      files: [] as Child<At>[],
      leftOut: [] as LeftOut[],
    }
    try {
      for (const { name, isLink, kind } of await entriesOf(directory.at.path)) {
        const child = childOf(directory, name)
        const [found, at] = isLink ? await follow(directory, child) : [kind, child.at]
        if (found === 'directory') listed.directories.push({ ...child, at })
        else if (found === 'file') listed.files.push(child)
        else
          listed.leftOut.push(
            found ?? { place: child.place, why: 'it is neither a file nor a directory' },
          )
      }
    } catch (error) {
      listed.leftOut.push({ place: directory.place, why: reasonOf(error) })
    }
    return listed
  }

  async read({ at }: Child<At>, bytesMax: number): Promise<Uint8Array | undefined> {
    try {
      return (await stat(at.path)).size > bytesMax ? undefined : await readFile(at.path)
    } catch {
      return undefined
    }
  }

  async open({ at }: Child<At>): Promise<Opened> {
    const { size: sizeBytes, mtimeMs: modifiedMs } = await stat(at.path)
    return { sizeBytes, sum: undefined, modifiedMs, bytes: () => bytesOf(at.path, sizeBytes) }
  }
}

/** In words, as for all files that commands are given. */
export function reasonOf(error: unknown): string {
  return fileFailure('', error).message.slice(2)
}

type Entry = {
  readonly name: Path
  readonly isLink: boolean
  readonly kind: 'directory' | 'file' | undefined
}

async function entriesOf(path: Path): Promise<readonly Entry[]> {
  const entries = await readdir(path, { withFileTypes: true })
  const isText = entries.every(({ name }) => !name.includes('\uFFFD'))
  const found = isText ? entries : await readdir(path, { withFileTypes: true, encoding: 'buffer' })
  return found
    .map((entry) => ({
      name: entry.name,
      isLink: entry.isSymbolicLink(),
      kind: entry.isDirectory()
        ? ('directory' as const)
        : entry.isFile()
          ? ('file' as const)
          : undefined,
    }))
    .sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)))
}

/** Names in Latin-1 become what they look like, and letters of macOS composed ones. */
function childOf({ place, at }: Child<At>, name: Path): Child<At> {
  const text = textOf(name).normalize('NFC')
  const isText = typeof name === 'string' && typeof at.path === 'string'
  const path = isText
    ? `${at.path}${sep}${name}`
    : Buffer.concat([Buffer.from(at.path), Buffer.from(sep), Buffer.from(name)])
  return { name: text, place: `${place}${sep}${text}`, at: { ...at, path } }
}

function textOf(name: Path): string {
  if (typeof name === 'string') return name
  const text = name.toString('utf8')
  return text.includes('\uFFFD') ? name.toString('latin1') : text
}

/** The target of a symbolic link, unless it leads back to an ancestor. */
async function follow(from: Child<At>, link: Child<At>): Promise<[Kind | undefined, At]> {
  const { path, links } = link.at
  try {
    const target = await stat(path)
    if (!target.isDirectory()) return [target.isFile() ? 'file' : undefined, link.at]
    const real = await realpath(path)
    const around = `${await realpath(from.at.path)}${sep}`
    const isEndless = links.includes(real) || around.startsWith(`${real}${sep}`)
    if (!isEndless) return ['directory', { path, links: [...links, real] }]
    return [{ place: link.place, why: `it links back to ${real}` }, link.at]
  } catch (error) {
    return [{ place: link.place, why: reasonOf(error) }, link.at]
  }
}

async function* bytesOf(path: Path, sizeBytes: number): AsyncGenerator<Uint8Array> {
  if (sizeBytes <= WHOLE_BYTES_MAX) yield await readFile(path)
  else yield* createReadStream(path) as AsyncIterable<Buffer>
}
