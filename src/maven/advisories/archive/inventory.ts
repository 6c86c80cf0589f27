/**
 * Lists what a file says of the libraries in it. Looks nothing up.
 *
 * Rule 1: every entry is read, once, and its bytes decide what it is.
 * Rule 2: an entry that cannot be read is a gap, and the scan goes on behind it.
 * Rule 3: at a limit for the whole file, or when the file itself breaks off, the scan is aborted.
 */
import { createHash } from 'node:crypto'
import type { Inventory } from '../../../api-types/contents.ts'
import { showCount } from '../../../base/text.ts'
import { organisationOf } from '../contents/names.ts'
import { ArchiveFacts, detached, METADATA_BYTES_MAX } from './archive-facts.ts'
import {
  type ArchiveEntry,
  ByteReader,
  discard,
  type Inflate,
  type Pieces,
  Unreadable,
} from './byte-reader.ts'
import { formatOf, HEAD_BYTES, promisesArchive } from './formats.ts'
import { seekZipRecord, zipEntries } from './zip-entries.ts'

export type InventoryParts = {
  readonly inflate: Inflate
  readonly tarEntries: (reader: ByteReader) => AsyncIterable<ArchiveEntry>
  /** Lets other work of the process run. */
  readonly pause: (unpackedBytes: number) => Promise<void>
}

/** Marks inventories and indexed versions. What has a lower format, or none, is read again. */
export const CONTENTS_FORMAT = 2

/** A jar in a jar in a war in an ear in a tar in a zip is five levels deep. */
const DEPTH_MAX = 8

/** Application servers have 1,500 nested archives. */
const ARCHIVES_MAX = 10_000

/** Libraries and packages, counted in each archive that has them. A jar has about ten. */
const NAMES_MAX = 200_000

/** All levels together may unpack to this, and a multiple of the file. */
const UNPACKED_BYTES_MAX = 1_024 * 1_024 * 1_024
const UNPACKED_FACTOR = 32

/** An entry takes time even when it is empty, and so counts as at least this much. */
const ENTRY_BYTES_MIN = 1_024

/** After about ten classes, requests have their turn. */
const BYTES_PER_TURN = 32 * 1_024

/** A longer script is taken for an installer, which carries an archive in some encoding. */
const SCRIPT_BYTES_MAX = 4 * 1_024 * 1_024

/** A module of the JDK is a zip file behind so many bytes. */
const JMOD_PREFIX_BYTES = 4

/** With these limits the gaps of a file fit into a value of the map. */
const NAME_LENGTH_MAX = 400
const GAPS_MAX = 50

/** What is damaged or over a limit becomes a gap. Rejects only when `pieces` or `pause` does. */
export function takeInventory(
  parts: InventoryParts,
  name: string,
  file: { readonly sizeBytes: number; readonly pieces: Pieces },
): Promise<Inventory> {
  return new Scan(parts, name, UNPACKED_BYTES_MAX + UNPACKED_FACTOR * file.sizeBytes).run(
    file.pieces,
  )
}

/** Ends the whole scan. The message completes a sentence that begins with the file's name. */
class LimitReached extends Error {}

/** A file that is being read: an entry of `parent`, or the outermost one. */
type Place = {
  readonly name: string
  readonly path: readonly string[]
  readonly parent: ArchiveFacts | undefined
}

class Scan {
  readonly #parts: InventoryParts
  readonly #name: string
  readonly #bytesMax: number
  readonly #archives: ArchiveFacts[] = []
  readonly #gaps: string[] = []
  #gapCount = 0
  #nameCount = 0
  #unpackedBytes = 0
  #pausedAtBytes = 0

  constructor(parts: InventoryParts, name: string, bytesMax: number) {
    this.#parts = parts
    this.#name = name
    this.#bytesMax = bytesMax
  }

  async run(pieces: Pieces): Promise<Inventory> {
    const name = this.#name
    const gaps = this.#gaps
    let isAborted: true | undefined
    try {
      await this.#readFile(pieces, { name, path: [], parent: undefined })
    } catch (cause) {
      if (!(cause instanceof Unreadable || cause instanceof LimitReached)) throw cause
      gaps.unshift(`${name} ${cause.message}, so its scan was aborted`)
      isAborted = true
    }
    const more = this.#gapCount - GAPS_MAX
    if (more > 0) gaps.push(`${name} has ${showCount(more, 'more unreadable file')}`)
    const [top] = this.#archives
    const archives = this.#archives.map((facts) => facts.result())
    const packages = [...new Set(archives[0]?.packages?.map(organisationOf))]
    const pom = top?.ownPom(name)
    return {
      name,
      format: CONTENTS_FORMAT,
      sha1: top?.sha1,
      archives,
      packages,
      pom,
      gaps,
      isAborted,
    }
  }

  async #readFile(content: ArchiveEntry['content'], place: Place): Promise<void> {
    const sum = createHash('sha1')
    const reader = new ByteReader(this.#counted(content, (piece) => sum.update(piece)))
    try {
      const facts = await this.#open(reader, place, 0)
      await discard(reader.until())
      if (facts !== undefined) facts.sha1 = sum.digest('hex')
    } finally {
      await reader.close()
    }
  }

  /** Resolves with the facts of the file, if it is an archive. */
  async #open(
    reader: ByteReader,
    place: Place,
    gzipDepth: number,
  ): Promise<ArchiveFacts | undefined> {
    const { name, path, parent } = place
    const head = await reader.peek(parent?.needsWhole(name) ? METADATA_BYTES_MAX + 1 : HEAD_BYTES)
    const format = formatOf(head)
    if (format.kind === 'gzip') return this.#gunzip(reader, place, gzipDepth + 1)
    if (format.kind === 'tar') return this.#readArchive(this.#parts.tarEntries(reader), path)
    if (format.kind === 'zip') return this.#readZip(reader, path)
    if (format.kind === 'class') {
      this.#note(parent ?? this.#begin(path), (facts) => facts.addClass(name, head))
    } else if (format.kind === 'closed') {
      this.#gap(path, `was not scanned: its format is ${format.name}`)
    } else {
      const isScript = format.kind === 'script'
      return this.#search(reader, place, isScript ? await reader.peek(SCRIPT_BYTES_MAX) : head)
    }
    return undefined
  }

  /** Searches a file of no known format for a zip file, such as a jar behind its launch script. */
  async #search(reader: ByteReader, { name, path, parent }: Place, head: Uint8Array) {
    const hasZip = await seekZipRecord(reader)
    const { position } = reader
    const isText =
      position <= head.length && !head.subarray(JMOD_PREFIX_BYTES, position).includes(0)
    if (hasZip && isText) return this.#readZip(reader, path)
    if (hasZip) {
      this.#gap(
        path,
        'was only partly read: it is a zip file preceded by data in an unknown format, and only the zip file was scanned',
      )
      return this.#orGap(path, () => this.#readZip(reader, path))
    }
    if (!isText && formatOf(head).kind === 'script') {
      this.#gap(path, 'was not scanned: it is a script with binary data')
    } else if (promisesArchive(name)) {
      this.#gap(path, 'is not a zip or tar file')
    } else if (parent !== undefined) {
      this.#note(parent, (facts) => facts.addEntry(name, head))
    }
    return undefined
  }

  async #gunzip(packed: ByteReader, place: Place, gzipDepth: number) {
    if (gzipDepth > DEPTH_MAX) throw new Unreadable(TOO_DEEP)
    const reader = new ByteReader(this.#counted(this.#parts.inflate(packed.until(), 'gzip')))
    try {
      const facts = await this.#open(reader, place, gzipDepth)
      await discard(reader.until())
      return facts
    } finally {
      await reader.close()
    }
  }

  #readZip(reader: ByteReader, path: readonly string[]): Promise<ArchiveFacts> {
    return this.#readArchive(zipEntries(reader, this.#parts.inflate), path)
  }

  async #readArchive(entries: AsyncIterable<ArchiveEntry>, path: readonly string[]) {
    const parent = this.#begin(path)
    for await (const { name, content } of entries) {
      const startBytes = this.#unpackedBytes
      // Most entries are small classes, which need neither a reader nor a checksum.
      if (content instanceof Uint8Array && formatOf(content).kind === 'class') {
        this.#note(parent, (facts) => facts.addClass(name, content))
        this.#unpackedBytes += content.length
      } else {
        await this.#readEntry({ name, content }, parent)
      }
      await this.#spend(Math.max(0, startBytes + ENTRY_BYTES_MIN - this.#unpackedBytes))
    }
    return parent
  }

  async #readEntry(entry: ArchiveEntry, parent: ArchiveFacts): Promise<void> {
    const name = detached(entry.name.slice(-NAME_LENGTH_MAX)) || '(no name)'
    const path = [...parent.path, name]
    await this.#orGap(path, () => this.#readFile(entry.content, { name, path, parent }))
  }

  async #orGap<T>(path: readonly string[], read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read()
    } catch (cause) {
      if (!(cause instanceof Unreadable)) throw cause
      this.#gap(path, cause.message)
      return undefined
    }
  }

  #begin(path: readonly string[]): ArchiveFacts {
    if (path.length > DEPTH_MAX) throw new Unreadable(TOO_DEEP)
    if (this.#archives.length > ARCHIVES_MAX) {
      throw new LimitReached(`has more than ${showCount(ARCHIVES_MAX, 'archive')} in it`)
    }
    const facts = new ArchiveFacts(path)
    this.#archives.push(facts)
    return facts
  }

  #note(facts: ArchiveFacts, add: (facts: ArchiveFacts) => void): void {
    const before = facts.size
    try {
      add(facts)
    } finally {
      this.#nameCount += facts.size - before
    }
  }

  async *#counted(content: ArchiveEntry['content'], visit?: (piece: Uint8Array) => void): Pieces {
    for await (const piece of content instanceof Uint8Array ? [content] : content) {
      await this.#spend(piece.length)
      visit?.(piece)
      yield piece
    }
  }

  async #spend(bytes: number): Promise<void> {
    this.#unpackedBytes += bytes
    if (this.#unpackedBytes > this.#bytesMax) throw new LimitReached('is too large when unpacked')
    if (this.#nameCount > NAMES_MAX) throw new LimitReached('lists too many libraries and packages')
    if (this.#unpackedBytes - this.#pausedAtBytes < BYTES_PER_TURN) return
    this.#pausedAtBytes = this.#unpackedBytes
    await this.#parts.pause(this.#unpackedBytes)
  }

  #gap(path: readonly string[], fault: string): void {
    if (++this.#gapCount <= GAPS_MAX)
      this.#gaps.push(`${[this.#name, ...path].join(' → ')} ${fault}`)
  }
}

const TOO_DEEP = `is nested more than ${DEPTH_MAX} levels deep`
