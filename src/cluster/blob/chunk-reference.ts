/**
 * Says that a blob needs a chunk. References are entries of the map in the chunk's own partition,
 * so a node knows from its own partitions which chunks it must hold and which are garbage.
 *
 *     partition key   the chunk's digest
 *     sort key        <the blob's digest>/<generation>
 *     value           format (1)  time (6)  checksum format (1)  size (4)  checksums (4 each)
 *
 * Format 2 is the same for an *offloaded* reference, whose chunk is in the object store.
 *
 * References are written before their manifest and removed after it. The same blob may be stored
 * again while it is being deleted, so each attempt writes references of its own *generation*, and
 * the manifest names the one that holds.
 */
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { AetherError } from '../../base/fault.ts'
import type { Digest } from '../../base/ids.ts'
import type { StoredEntry } from '../map/index.ts'
import type { ChunkEntry, Generation, ManifestFormat } from './manifest.ts'

/** The space of the references. Chunks have always been placed as if they were its entries. */
export const REFERENCE_SPACE = 'chunks'

export type ChunkReference = {
  readonly blob: Digest
  readonly generation: Generation
  /** When it was written, by the writer's clock. Only decides when a leftover is collected. */
  readonly timeMs: number
  /** The object store has the chunk for this reference, so no disk has to. */
  readonly isOffloaded: boolean
}

/** A chunk and its references. Those are empty while chunks are known from manifests alone. */
export type ReferencedChunk = {
  readonly entry: ChunkEntry
  readonly references: readonly ChunkReference[]
}

const FORMAT = 1
const FORMAT_OFFLOADED = 2

/** Whether the replicas of its partition have to hold the chunk. */
export function isOnDisks({ references }: ReferencedChunk): boolean {
  return references.length === 0 || references.some(({ isOffloaded }) => !isOffloaded)
}

/** Whether the value of a reference says that it is offloaded. */
export function isOffloadedValue(value: Uint8Array): boolean {
  return value[0] === FORMAT_OFFLOADED
}

/** A copy of the value of a reference, with the mark set or cleared. */
export function withOffloaded(value: Uint8Array, isOffloaded: boolean): Uint8Array {
  return Uint8Array.of(isOffloaded ? FORMAT_OFFLOADED : FORMAT, ...value.subarray(1))
}

export function parseReferenceKey(sortKey: string): { blob: Digest; generation: Generation } {
  const [blob, generation] = sortKey.split('/') as [Digest, Generation]
  return { blob, generation }
}

export function referenceKey(blob: Digest, generation: Generation): string {
  return `${blob}/${generation}`
}

export function encodeReference(entry: ChunkEntry, timeMs: number): Uint8Array {
  return encodeBinary((writer) => {
    writer.uint8(FORMAT).uint48(timeMs).uint8(entry.format).uint32(entry.sizeBytes)
    for (const checksum of entry.checksums) writer.uint32(checksum)
    return writer
  })
}

export function decodeReference({ partitionKey, sortKey, value }: StoredEntry): ReferencedChunk {
  const reader = new BinaryReader(value)
  const found = reader.uint8()
  if (found !== FORMAT && found !== FORMAT_OFFLOADED) {
    throw new AetherError(
      'data-format-newer',
      `a chunk reference has format ${found}, but this version supports only formats up to ${FORMAT_OFFLOADED}`,
      'start the version of Aether that wrote this data directory, or a later one',
    )
  }
  const timeMs = reader.uint48()
  const format = reader.uint8() as ManifestFormat
  const sizeBytes = reader.uint32()
  const checksums: number[] = []
  while (!reader.isAtEnd) checksums.push(reader.uint32())
  const { blob, generation } = parseReferenceKey(sortKey)
  return {
    entry: { digest: partitionKey as Digest, sizeBytes, format, checksums },
    references: [{ blob, generation, timeMs, isOffloaded: found === FORMAT_OFFLOADED }],
  }
}

/** Each chunk once, from the entries of `REFERENCE_SPACE` in the order of their keys. */
export async function* groupByChunk(
  entries: AsyncIterable<StoredEntry>,
): AsyncGenerator<ReferencedChunk> {
  let current: { readonly entry: ChunkEntry; readonly references: ChunkReference[] } | undefined
  for await (const stored of entries) {
    const { entry, references } = decodeReference(stored)
    if (current?.entry.digest !== entry.digest) {
      if (current !== undefined) yield current
      current = { entry, references: [] }
    }
    current.references.push(...references)
  }
  if (current !== undefined) yield current
}
