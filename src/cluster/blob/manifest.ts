/**
 * The encoding of blob manifests. A manifest is one or more pages under consecutive sort keys. Its
 * partition key is the blob's digest.
 *
 *     first page   format (1)  kind (1)  size (8)  SHA-1 (20)  the bytes (inline) or chunk entries
 *     later page   format (1)  kind (1)  chunk entries
 *     chunk entry  SHA-256 (32)  size (4)  checksum of each segment (4 each)
 *     references   format (1)  kind (1)  reference (16 each)
 *     generation   format (1)  kind (1)  generation (16): see chunk-reference.ts
 *
 * The references and the generation have their own sort keys, and are deleted with the first page.
 * Integers are big-endian. Checksums are CRC-32 in format 1 and `fastChecksum` in format 2. An
 * inline page has no checksums, and always uses format 1. Every chunk except the last is
 * `CHUNK_BYTES` long, so an entry can be located by its index.
 */
import { assert } from '../../base/assert.ts'
import { concat, decodeHex, hex, viewOf } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import { crc32, fastChecksum, SHA256_BYTES } from '../../base/hash.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import { type Blob, VALUE_BYTES_MAX } from '../../base/port.ts'
import { CHUNK_BYTES, SEGMENT_BYTES } from '../../storage/index.ts'

/** The map space that holds the manifests. */
export const MANIFEST_SPACE = 'blobs'

/**
 * Maximum size of a blob that is stored inside its manifest, which costs one commit instead of a
 * file, a rename and two syncs.
 */
export const INLINE_BLOB_BYTES_MAX = 64 * 1_024

const SEGMENTS_PER_CHUNK = CHUNK_BYTES / SEGMENT_BYTES

/** The layout of a chunk entry, which begins with the digest. */
const CHUNK_SIZE_OFFSET = SHA256_BYTES
const CHECKSUMS_OFFSET = 36
const CHECKSUM_BYTES = 4
const ENTRY_BYTES = CHECKSUMS_OFFSET + CHECKSUM_BYTES * SEGMENTS_PER_CHUNK

/** The layout of the headers, which begin with the format and the kind. */
const FORMAT_AND_KIND_BYTES = 2
const BLOB_SIZE_OFFSET = FORMAT_AND_KIND_BYTES
const SHA1_OFFSET = 10
const FIRST_HEADER_BYTES = 30
const LATER_HEADER_BYTES = FORMAT_AND_KIND_BYTES

/**
 * Chunk entries per page, which covers 10 GiB. A full page stays below the map's value size limit.
 */
export const CHUNKS_PER_PAGE = 2_560

/** Maximum number of pages. It is limited because all pages are stored in one write. */
const PAGES_MAX = 16

/** Maximum blob size: 160 GiB. */
export const BLOB_BYTES_MAX = PAGES_MAX * CHUNKS_PER_PAGE * CHUNK_BYTES

assert(
  FIRST_HEADER_BYTES + CHUNKS_PER_PAGE * ENTRY_BYTES <= VALUE_BYTES_MAX,
  'a full manifest page would exceed the value size limit',
)

/** The segment checksum function of each page format. */
const CHECKSUMS = { 1: crc32, 2: fastChecksum }

export type ManifestFormat = keyof typeof CHECKSUMS

/** The format in which new manifests are written. */
export const FORMAT_NEWEST: ManifestFormat = 2
/**
 * Format of the entries for the blob's references and generation, and the highest supported format.
 * Releases without blob references ignore these entries.
 */
const REFERENCES_FORMAT = 3
const INLINE_FORMAT: ManifestFormat = 1
const KIND_INLINE = 0
const KIND_FIRST = 1
const KIND_LATER = 2
const KIND_REFERENCES = 3
const KIND_GENERATION = 4

/** A chunk's entry in a manifest, with a checksum for each segment. */
export type ChunkEntry = {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly format: ManifestFormat
  readonly checksums: readonly number[]
}

/** Computes a segment's checksum for the given manifest format. */
export function segmentChecksum(segment: Uint8Array, format: ManifestFormat): number {
  return CHECKSUMS[format](segment)
}

/** Reports whether `segment` matches the checksum of the chunk's segment at `index`. */
export function isIntact(
  segment: Uint8Array,
  { format, checksums }: ChunkEntry,
  index: number,
): boolean {
  return segmentChecksum(segment, format) === checksums[index]
}

/** Returns the sort key of a page. */
export function pageKey(index: number): string {
  return index.toString().padStart(4, '0')
}

/** Returns the sort keys of all manifest pages for a blob of this size. */
export function pageKeys(sizeBytes: number): readonly string[] {
  const count = Math.max(1, Math.ceil(sizeBytes / (CHUNKS_PER_PAGE * CHUNK_BYTES)))
  return Array.from({ length: count }, (_, index) => pageKey(index))
}

/** Sort key of the blob's references. */
export const REFERENCES_KEY = 'references'

const REFERENCE_BYTES = 16

export function encodeReferences(references: readonly BlobReference[]): Uint8Array {
  const header = Uint8Array.of(REFERENCES_FORMAT, KIND_REFERENCES)
  return concat([header, ...references.map(decodeHex)])
}

export function decodeReferences(bytes: Uint8Array): readonly BlobReference[] {
  assert(
    readKind(bytes) === KIND_REFERENCES,
    'wrong record type: expected a list of blob references',
  )
  const references: BlobReference[] = []
  for (let at = FORMAT_AND_KIND_BYTES; at < bytes.length; at += REFERENCE_BYTES) {
    references.push(hex(bytes.subarray(at, at + REFERENCE_BYTES)) as BlobReference)
  }
  return references
}

/**
 * A random id of 32 hex digits. It identifies the set of chunk references that is valid for a
 * manifest.
 */
export type Generation = string

/** Sort key of the generation. A manifest without a generation has no chunk references yet. */
export const GENERATION_KEY = 'generation'

/**
 * Returns the sort key of a fence, an entry that prevents `generation` from ever becoming the
 * manifest's generation.
 */
export function fenceKey(generation: Generation): string {
  return `${GENERATION_KEY}/fenced/${generation}`
}

/**
 * Reports whether the key belongs to a generation or fence. These entries only concern chunk
 * references, which a restore writes again.
 */
export function isGenerationKey(sortKey: string): boolean {
  return sortKey.startsWith(GENERATION_KEY)
}

export function encodeGeneration(generation: Generation): Uint8Array {
  return concat([Uint8Array.of(REFERENCES_FORMAT, KIND_GENERATION), decodeHex(generation)])
}

export function decodeGeneration(bytes: Uint8Array): Generation {
  assert(readKind(bytes) === KIND_GENERATION, 'wrong record type: expected a blob generation ID')
  return hex(bytes.subarray(FORMAT_AND_KIND_BYTES))
}

/** Encodes the single manifest page of an inline blob. */
export function encodeInline(blob: Blob, bytes: Uint8Array): Uint8Array {
  assert(
    bytes.length === blob.sizeBytes && bytes.length <= INLINE_BLOB_BYTES_MAX,
    'the inline blob is too large, or does not match its declared size',
  )
  const page = new Uint8Array(FIRST_HEADER_BYTES + bytes.length)
  writeFirstHeader(page, [INLINE_FORMAT, KIND_INLINE], blob)
  page.set(bytes, FIRST_HEADER_BYTES)
  return page
}

/** Collects the encoded chunk entries of an upload, at 100 bytes each. */
export class ChunkList {
  readonly #pages: { readonly bytes: Uint8Array; used: number }[] = []
  readonly #format: ManifestFormat
  #count = 0

  constructor(format = FORMAT_NEWEST) {
    this.#format = format
  }

  add(entry: Omit<ChunkEntry, 'format'>): void {
    if (this.#count % CHUNKS_PER_PAGE === 0) {
      const used = this.#pages.length === 0 ? FIRST_HEADER_BYTES : LATER_HEADER_BYTES
      this.#pages.push({ bytes: new Uint8Array(used + ENTRY_BYTES), used })
    }
    const page = this.#pages[this.#pages.length - 1]
    assert(
      page !== undefined && this.#pages.length <= PAGES_MAX,
      'the chunk list of a blob must fit in 1 to 16 records',
    )
    const bytes =
      page.used + ENTRY_BYTES > page.bytes.length ? growToDoubleSize(page.bytes) : page.bytes
    const entryBytes = writeEntry(bytes, page.used, entry)
    this.#pages[this.#pages.length - 1] = { bytes, used: page.used + entryBytes }
    this.#count++
  }

  /** Returns the manifest pages in order. */
  encode(blob: Blob): Uint8Array[] {
    return this.#pages.map(({ bytes, used }, index) => {
      const page = bytes.subarray(0, used)
      if (index === 0) writeFirstHeader(page, [this.#format, KIND_FIRST], blob)
      else page.set([this.#format, KIND_LATER])
      return page
    })
  }
}

/** Decodes the first page into the blob's description and, for an inline blob, its bytes. */
export function decodeFirstPage(
  digest: Digest,
  page: Uint8Array,
): { readonly blob: Blob; readonly inline: Uint8Array | undefined } {
  const kind = readKind(page)
  assert(kind === KIND_INLINE || kind === KIND_FIRST, 'expected the first page of a blob manifest')
  const sizeBytes = Number(viewOf(page).getBigUint64(BLOB_SIZE_OFFSET))
  const blob = { digest, sha1: hex(page.subarray(SHA1_OFFSET, FIRST_HEADER_BYTES)), sizeBytes }
  return { blob, inline: kind === KIND_INLINE ? page.subarray(FIRST_HEADER_BYTES) : undefined }
}

/** Decodes the chunk entry at `index`, which starts at 0 in each page. */
export function decodeEntry(page: Uint8Array, index: number): ChunkEntry {
  const header = readKind(page) === KIND_FIRST ? FIRST_HEADER_BYTES : LATER_HEADER_BYTES
  const start = header + index * ENTRY_BYTES
  const view = viewOf(page)
  const sizeBytes = view.getUint32(start + CHUNK_SIZE_OFFSET)
  const checksums = Array.from({ length: Math.ceil(sizeBytes / SEGMENT_BYTES) }, (_, i) =>
    view.getUint32(start + CHECKSUMS_OFFSET + CHECKSUM_BYTES * i),
  )
  const digest = hex(page.subarray(start, start + SHA256_BYTES)) as Digest
  return { digest, sizeBytes, format: page[0] as ManifestFormat, checksums }
}

/**
 * Reports whether this version can read the page. During a rolling upgrade, a newer node may have
 * written it.
 */
export function isReadable(page: Uint8Array): boolean {
  return (page[0] ?? 0) <= REFERENCES_FORMAT
}

/** Yields the chunk entries of a page. */
export function* entriesOf(page: Uint8Array): Generator<ChunkEntry> {
  const kind = readKind(page)
  if (kind !== KIND_FIRST && kind !== KIND_LATER) return
  const header = kind === KIND_FIRST ? FIRST_HEADER_BYTES : LATER_HEADER_BYTES
  const count = Math.ceil((page.length - header) / ENTRY_BYTES)
  for (let index = 0; index < count; index++) yield decodeEntry(page, index)
}

/** Returns the chunk entries of the pages, without duplicates. */
export function distinctEntries(pages: readonly Uint8Array[]): readonly ChunkEntry[] {
  const entries = pages.flatMap((page) => [...entriesOf(page)])
  return [...new Map(entries.map((entry) => [entry.digest, entry])).values()]
}

/** Yields the digests of a page's chunks. */
export function* referencedChunks(page: Uint8Array): Generator<Digest> {
  for (const { digest } of entriesOf(page)) yield digest
}

/** Returns the SHA-256 and size of each chunk in a page. An inline blob counts as one piece. */
export function piecesOf(digest: Digest, page: Uint8Array): readonly (readonly [Digest, number])[] {
  if (readKind(page) === KIND_INLINE) return [[digest, page.length - FIRST_HEADER_BYTES]]
  return Array.from(entriesOf(page), (entry) => [entry.digest, entry.sizeBytes])
}

function readKind(page: Uint8Array): number {
  const [format, kind] = page
  assert(format !== undefined && kind !== undefined, 'the blob manifest page has no header')
  if (!isReadable(page)) {
    throw new AetherError(
      'data-format-newer',
      `a blob manifest has format ${format}, but this version supports only formats up to ${REFERENCES_FORMAT}`,
      'start the version of Aether that wrote this data directory, or a later one',
    )
  }
  return kind
}

function writeFirstHeader(
  page: Uint8Array,
  formatAndKind: readonly [ManifestFormat, number],
  blob: Blob,
): void {
  page.set(formatAndKind)
  viewOf(page).setBigUint64(BLOB_SIZE_OFFSET, BigInt(blob.sizeBytes))
  page.set(decodeHex(blob.sha1), SHA1_OFFSET)
}

/** Writes a chunk entry at `start`, and returns its length in bytes. */
function writeEntry(page: Uint8Array, start: number, entry: Omit<ChunkEntry, 'format'>): number {
  const view = viewOf(page)
  page.set(decodeHex(entry.digest), start)
  view.setUint32(start + CHUNK_SIZE_OFFSET, entry.sizeBytes)
  entry.checksums.forEach((checksum, i) => {
    view.setUint32(start + CHECKSUMS_OFFSET + CHECKSUM_BYTES * i, checksum)
  })
  return CHECKSUMS_OFFSET + CHECKSUM_BYTES * entry.checksums.length
}

function growToDoubleSize(bytes: Uint8Array): Uint8Array {
  const larger = new Uint8Array(bytes.length * 2)
  larger.set(bytes)
  return larger
}
