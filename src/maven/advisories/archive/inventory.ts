/**
 * Scans a file for information about the libraries in it, without any lookups. Every entry is read
 * exactly once, and its content determines its format. An unreadable entry is recorded as a gap,
 * and the scan continues with the next entry. The scan is aborted if it reaches a per-file limit,
 * or if the outermost file is itself truncated or damaged.
 */

import { createHash } from 'node:crypto'
import type { Inventory } from '../../../api-types/contents.ts'
import { showCount } from '../../../base/text.ts'
import { rootOf } from '../../model/name-root.ts'
import { ArchiveFacts, copySubstring, METADATA_BYTES_MAX } from './archive-facts.ts'
import {
  type ArchiveEntry,
  ByteReader,
  discard,
  type Inflate,
  type Pieces,
  Unreadable,
} from './byte-reader.ts'
import { detectFormat, HEAD_BYTES, hasArchiveExtension } from './formats.ts'
import { seekZipRecord, zipEntries } from './zip-entries.ts'

export type InventoryParts = {
  readonly inflate: Inflate
  readonly tarEntries: (reader: ByteReader) => AsyncIterable<ArchiveEntry>
  /** Yields to other work in the process. `newBytes` were unpacked since the last pause. */
  readonly pause: (unpackedBytes: number, newBytes: number) => Promise<void>
}

/**
 * Format version of inventories and index entries. Anything with a lower version, or with none, is
 * scanned again.
 */
export const CONTENTS_FORMAT = 2

/** Nesting limit. A jar in a jar in a war in an ear in a tar in a zip is five levels deep. */
const DEPTH_MAX = 8

/** Limit on nested archives. An application server has about 1,500. */
const ARCHIVES_MAX = 10_000

/** Limit on library and package names, summed over all archives. A typical jar has about ten. */
const NAMES_MAX = 200_000

/**
 * A file may unpack to this size plus `UNPACKED_FACTOR` times its own size, summed over all levels.
 */
const UNPACKED_BASE_BYTES = 1_024 * 1_024 * 1_024
const UNPACKED_FACTOR = 32

/** Minimum size charged for an entry, because even an empty entry takes time to process. */
const ENTRY_BYTES_MIN = 1_024

/** The scan yields to requests after this many bytes, which is about ten classes. */
const PAUSE_INTERVAL_BYTES = 32 * 1_024

/** A longer script is assumed to be an installer with an embedded, encoded archive. */
const SCRIPT_BYTES_MAX = 4 * 1_024 * 1_024

/** Length of the header that precedes the zip data in a JDK module file. */
const JMOD_PREFIX_BYTES = 4

/**
 * Limits on the length of an entry name and on the number of gaps. Gaps quote entry names, and are
 * stored in map values, whose size is limited.
 */
const NAME_LENGTH_MAX = 400
const GAPS_MAX = 50

/**
 * Scans a file and returns its inventory. Damaged content and exceeded limits become gaps. Rejects
 * only if `pieces` or `pause` rejects.
 */
export function takeInventory(
  parts: InventoryParts,
  name: string,
  file: { readonly sizeBytes: number; readonly pieces: Pieces },
): Promise<Inventory> {
  const bytesMax = UNPACKED_BASE_BYTES + UNPACKED_FACTOR * file.sizeBytes
  return new Scan(parts, name, bytesMax).run(file.pieces)
}

/** Error that aborts the scan. The message completes a sentence that begins with the file name. */
class LimitReached extends Error {}

/** Location of the file being read. `parent` is undefined for the outermost file. */
type FileLocation = {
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
    const omittedGaps = this.#gapCount - GAPS_MAX
    if (omittedGaps > 0) gaps.push(`${name} has ${showCount(omittedGaps, 'more unreadable file')}`)
    const [outermost] = this.#archives
    const archives = this.#archives.map((facts) => facts.result())
    const organisations = new Set(archives[0]?.packages?.map(rootOf))
    const pom = outermost?.ownPom(name)
    return {
      name,
      format: CONTENTS_FORMAT,
      sha1: outermost?.sha1,
      archives,
      packages: [...organisations],
      pom,
      gaps,
      isAborted,
    }
  }

  async #readFile(content: ArchiveEntry['content'], location: FileLocation): Promise<void> {
    const sha1Hash = createHash('sha1')
    const reader = new ByteReader(this.#chargedPieces(content, (piece) => sha1Hash.update(piece)))
    try {
      const facts = await this.#readByFormat(reader, location, 0)
      await discard(reader.until())
      if (facts !== undefined) facts.sha1 = sha1Hash.digest('hex')
    } finally {
      await reader.close()
    }
  }

  /** Reads a file according to its format. Returns its facts if it is an archive. */
  async #readByFormat(
    reader: ByteReader,
    location: FileLocation,
    gzipDepth: number,
  ): Promise<ArchiveFacts | undefined> {
    const { name, path, parent } = location
    const headBytes = parent?.needsAllBytes(name) ? METADATA_BYTES_MAX + 1 : HEAD_BYTES
    const head = await reader.peek(headBytes)
    const format = detectFormat(head)
    if (format.kind === 'gzip') return this.#gunzip(reader, location, gzipDepth + 1)
    if (format.kind === 'tar') return this.#readArchive(this.#parts.tarEntries(reader), path)
    if (format.kind === 'zip') return this.#readZip(reader, path)
    if (format.kind === 'class') {
      this.#updateFacts(parent ?? this.#addArchive(path), (facts) => facts.addClass(name, head))
    } else if (format.kind === 'closed') {
      this.#addGap(path, `was not scanned: its format is ${format.name}`)
    } else {
      const isScript = format.kind === 'script'
      const longerHead = isScript ? await reader.peek(SCRIPT_BYTES_MAX) : head
      return this.#readUnknownFormat(reader, location, longerHead)
    }
    return undefined
  }

  /**
   * Searches a file of unknown format for an embedded zip file, such as a jar after a launch
   * script. A file without one is recorded as a gap if it looks like an archive, and is otherwise
   * passed to its parent as possible metadata.
   */
  async #readUnknownFormat(
    reader: ByteReader,
    { name, path, parent }: FileLocation,
    head: Uint8Array,
  ) {
    const hasZip = await seekZipRecord(reader)
    // The skipped bytes count as text if all of them are in `head`, and none is a zero byte. The
    // header of a JDK module file is ignored.
    const skippedBytes = reader.position
    const isWithinHead = skippedBytes <= head.length
    const isText = isWithinHead && !head.subarray(JMOD_PREFIX_BYTES, skippedBytes).includes(0)
    if (hasZip && isText) return this.#readZip(reader, path)
    if (hasZip) {
      this.#addGap(
        path,
        'was only partly read: it is a zip file preceded by data in an unknown format, and only the zip file was scanned',
      )
      return this.#readOrAddGap(path, () => this.#readZip(reader, path))
    }
    if (!isText && detectFormat(head).kind === 'script') {
      this.#addGap(path, 'was not scanned: it is a script with binary data')
    } else if (hasArchiveExtension(name)) {
      this.#addGap(path, 'is not a zip or tar file')
    } else if (parent !== undefined) {
      this.#updateFacts(parent, (facts) => facts.addEntry(name, head))
    }
    return undefined
  }

  async #gunzip(packed: ByteReader, location: FileLocation, gzipDepth: number) {
    if (gzipDepth > DEPTH_MAX) throw new Unreadable(TOO_DEEP)
    const reader = new ByteReader(this.#chargedPieces(this.#parts.inflate(packed.until(), 'gzip')))
    try {
      const facts = await this.#readByFormat(reader, location, gzipDepth)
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
    const parent = this.#addArchive(path)
    for await (const { name, content } of entries) {
      const startBytes = this.#unpackedBytes
      // Fast path: most entries are small classes, which need neither a reader nor a checksum.
      if (content instanceof Uint8Array && detectFormat(content).kind === 'class') {
        this.#updateFacts(parent, (facts) => facts.addClass(name, content))
        this.#unpackedBytes += content.length
      } else {
        await this.#readEntry({ name, content }, parent)
      }
      const entryBytes = this.#unpackedBytes - startBytes
      await this.#chargeBytes(Math.max(0, ENTRY_BYTES_MIN - entryBytes))
    }
    return parent
  }

  async #readEntry(entry: ArchiveEntry, parent: ArchiveFacts): Promise<void> {
    const name = copySubstring(entry.name.slice(-NAME_LENGTH_MAX)) || '(no name)'
    const path = [...parent.path, name]
    await this.#readOrAddGap(path, () => this.#readFile(entry.content, { name, path, parent }))
  }

  async #readOrAddGap<T>(path: readonly string[], read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read()
    } catch (cause) {
      if (!(cause instanceof Unreadable)) throw cause
      this.#addGap(path, cause.message)
      return undefined
    }
  }

  #addArchive(path: readonly string[]): ArchiveFacts {
    if (path.length > DEPTH_MAX) throw new Unreadable(TOO_DEEP)
    if (this.#archives.length > ARCHIVES_MAX) {
      throw new LimitReached(`has more than ${showCount(ARCHIVES_MAX, 'archive')} in it`)
    }
    const facts = new ArchiveFacts(path)
    this.#archives.push(facts)
    return facts
  }

  #updateFacts(facts: ArchiveFacts, add: (facts: ArchiveFacts) => void): void {
    const before = facts.size
    try {
      add(facts)
    } finally {
      this.#nameCount += facts.size - before
    }
  }

  async *#chargedPieces(
    content: ArchiveEntry['content'],
    visit?: (piece: Uint8Array) => void,
  ): Pieces {
    for await (const piece of content instanceof Uint8Array ? [content] : content) {
      await this.#chargeBytes(piece.length)
      visit?.(piece)
      yield piece
    }
  }

  /** Counts unpacked bytes, enforces the limits on size and names, and pauses if a pause is due. */
  async #chargeBytes(bytes: number): Promise<void> {
    this.#unpackedBytes += bytes
    if (this.#unpackedBytes > this.#bytesMax) throw new LimitReached('is too large when unpacked')
    if (this.#nameCount > NAMES_MAX) throw new LimitReached('lists too many libraries and packages')
    const newBytes = this.#unpackedBytes - this.#pausedAtBytes
    if (newBytes < PAUSE_INTERVAL_BYTES) return
    this.#pausedAtBytes = this.#unpackedBytes
    await this.#parts.pause(this.#unpackedBytes, newBytes)
  }

  #addGap(path: readonly string[], reason: string): void {
    this.#gapCount += 1
    if (this.#gapCount > GAPS_MAX) return
    const fullPath = [this.#name, ...path].join(' → ')
    this.#gaps.push(`${fullPath} ${reason}`)
  }
}

const TOO_DEEP = `is nested more than ${DEPTH_MAX} levels deep`
