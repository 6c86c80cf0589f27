import type { BinaryReader, BinaryWriter } from './binary.ts'
import type { Version } from './port.ts'

/**
 * Compares versions by epoch, then by sequence number. Returns a negative number, zero or a
 * positive number.
 */
export function compareWriteVersions(a: Version, b: Version): number {
  return a.epoch - b.epoch || a.seq - b.seq
}

export function laterOf(a: Version, b: Version): Version {
  return compareWriteVersions(a, b) < 0 ? b : a
}

export function isSameVersion(a: Version, b: Version): boolean {
  return a.epoch === b.epoch && a.seq === b.seq
}

/** The version of a partition that was never written. */
export const VERSION_NONE: Version = { epoch: 0, seq: 0 }

/** Encodes a version in 10 bytes: the epoch, then the sequence number. */
export function writeVersion(writer: BinaryWriter, { epoch, seq }: Version): BinaryWriter {
  return writer.uint32(epoch).uint48(seq)
}

/** Decodes a version that `writeVersion` has encoded. */
export function readVersion(reader: BinaryReader): Version {
  return { epoch: reader.uint32(), seq: reader.uint48() }
}
