/**
 * A chunk reference records that a blob needs a chunk. References are map entries in the chunk's
 * partition, so a node can determine from its own partitions which chunks it must hold and which
 * are garbage.
 *
 *     partition key   the chunk's digest
 *     sort key        <the blob's digest>/<generation>
 *     value           format (1)  time (6)  checksum format (1)  size (4)  checksums (4 each)
 *
 * Format 2 is the same for an *offloaded* reference, whose chunk is in the object store.
 *
 * An upload writes the references before the manifest, and a delete removes them after it. The same
 * blob may be stored again while it is being deleted, so each attempt writes references of its own
 * *generation*, and the manifest records which generation is valid.
 */
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { AetherError } from '../../base/fault.ts'
import type { Digest } from '../../base/ids.ts'
import type { StoredEntry } from '../map/index.ts'
import type { ChunkEntry, Generation, ManifestFormat } from './manifest.ts'

/** The map space of the references. Its name also determines which partition a chunk belongs to. */
export const REFERENCE_SPACE = 'chunks'

export type ChunkReference = {
  readonly blob: Digest
  readonly generation: Generation
  /**
   * Write time, by the writer's clock. It decides when an orphaned reference is collected, and
   * whether the chunk is cached when it is offloaded.
   */
  readonly timeMs: number
  /** True if the object store has the chunk for this reference, so no copy on disk is needed. */
  readonly isOffloaded: boolean
}

/** A chunk and its references. `references` is empty while chunks are known only from manifests. */
export type ReferencedChunk = {
  readonly entry: ChunkEntry
  readonly references: readonly ChunkReference[]
}

const FORMAT = 1
const FORMAT_OFFLOADED = 2

/** Reports whether the replicas of the chunk's partition must keep the chunk on disk. */
export function belongsOnDisks({ references }: ReferencedChunk): boolean {
  return references.length === 0 || references.some(({ isOffloaded }) => !isOffloaded)
}

/** Reports whether an encoded reference is marked as offloaded. */
export function isOffloadedValue(value: Uint8Array): boolean {
  return value[0] === FORMAT_OFFLOADED
}

/** Returns a copy of an encoded reference with the offloaded mark set or cleared. */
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
  const referenceFormat = reader.uint8()
  if (referenceFormat !== FORMAT && referenceFormat !== FORMAT_OFFLOADED) {
    throw new AetherError(
      'data-format-newer',
      `a chunk reference has format ${referenceFormat}, but this version supports only formats up to ${FORMAT_OFFLOADED}`,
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
    references: [{ blob, generation, timeMs, isOffloaded: referenceFormat === FORMAT_OFFLOADED }],
  }
}

/**
 * Yields each chunk once, with its references. `entries` are from `REFERENCE_SPACE`, in key order.
 */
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
