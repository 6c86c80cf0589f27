/**
 * A file that is replaced atomically. After a crash it holds either the latest or the previous
 * content. Its layout is:
 *
 *     format (1 byte)   SHA-256 of format and content (32 bytes)   content
 *
 * 1. The bytes are durable before the file is renamed, and the rename is durable before `save`
 *    resolves.
 * 2. `open` syncs the directory before it returns the content, because the last save's sync may
 *    never have completed. Changes that depend on a snapshot, such as dropping log entries, must
 *    not become durable before the snapshot does.
 */
import { createHash } from 'node:crypto'
import { assert } from '../base/assert.ts'
import { compareBytes, concat } from '../base/bytes.ts'
import { AetherError } from '../base/fault.ts'
import { SHA256_BYTES } from '../base/hash.ts'
import type { NoSpace } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { FailStop } from './fail-stop.ts'
import { removeTemporary, replaceFile } from './file-replacement.disk.ts'
import { type Disk, isNoSpace, parentDirectory } from './file-system.ts'

export class SnapshotFile {
  readonly #options: SnapshotFileOptions
  #isSaving = false

  /**
   * Opens the file, and returns its durable content, or undefined content if nothing was ever
   * saved. Rejects with `data-damaged` if the content is corrupt, and with `data-format-newer` if a
   * newer release saved it.
   */
  static async open(options: SnapshotFileOptions): Promise<OpenedSnapshot> {
    const { disk, path } = options
    await removeTemporary(disk, path)
    await disk.syncDirectory(parentDirectory(path))
    const bytes = (await disk.exists(path)) ? await readWhole(disk, path) : undefined
    const content = bytes === undefined ? undefined : decodeFile(bytes, options)
    return { file: new SnapshotFile(options), content, format: bytes?.[0] ?? FORMAT }
  }

  private constructor(options: SnapshotFileOptions) {
    this.#options = options
  }

  /**
   * Replaces the content, which is durable once the result is ok. After `no-space`, a later start
   * may find either the new or the previous content, so nothing may depend on the save. Rejects
   * with `disk-failed`, which is final. Calls must not overlap, and the bytes must not change until
   * the call resolves.
   */
  async save(content: Uint8Array, format = FORMAT): Promise<Result<void, NoSpace>> {
    assert(!this.#isSaving, 'a snapshot is already being saved')
    const { disk, path, failStop, admit } = this.#options
    this.#isSaving = true
    try {
      failStop.check()
      if (!(await admit(HEADER_BYTES + content.length))) return err({ kind: 'no-space' })
      await replaceFile(disk, path, encodeFile(content, format))
      return ok(undefined)
    } catch (error) {
      if (isNoSpace(error)) return err({ kind: 'no-space' })
      throw failStop.fail(error)
    } finally {
      this.#isSaving = false
    }
  }
}

export type SnapshotFileOptions = {
  readonly disk: Disk
  /** Path of the file. Its directory must exist and be durable. `<path>.tmp` is also used. */
  readonly path: string
  readonly failStop: FailStop
  /** Reports whether there is room for this many bytes. */
  readonly admit: (sizeBytes: number) => Promise<boolean>
  /** The highest format to accept, if not 1. All formats have the same layout. */
  readonly formatMax?: number
}

export type OpenedSnapshot = {
  readonly file: SnapshotFile
  readonly content: Uint8Array | undefined
  readonly format: number
}

const FORMAT = 1
const HEADER_BYTES = 1 + SHA256_BYTES

/** Read size. The file is read in steps until a read comes up short. */
const READ_BYTES = 1_024 * 1_024

async function readWhole(disk: Disk, path: string): Promise<Uint8Array> {
  const file = await disk.open(path, 'read')
  try {
    const parts: Uint8Array[] = []
    for (let position = 0; ; position += READ_BYTES) {
      const part = new Uint8Array(READ_BYTES)
      const count = await file.read(part, position)
      parts.push(part.subarray(0, count))
      if (count < READ_BYTES) return concat(parts)
    }
  } finally {
    await file.close()
  }
}

function encodeFile(content: Uint8Array, formatNumber: number): Uint8Array {
  const format = Uint8Array.of(formatNumber)
  return concat([format, digestOf(format, content), content])
}

function decodeFile(
  bytes: Uint8Array,
  { path, formatMax = FORMAT }: SnapshotFileOptions,
): Uint8Array {
  const format = bytes.subarray(0, 1)
  const content = bytes.subarray(HEADER_BYTES)
  const digest = bytes.subarray(1, HEADER_BYTES)
  if (bytes.length < HEADER_BYTES || compareBytes(digest, digestOf(format, content)) !== 0) {
    throw new AetherError(
      'data-damaged',
      `${path} is damaged`,
      'check the disk; restore the data directory from a backup. In a cluster, you can instead move the directory aside and add the node again',
    )
  }
  if ((format[0] ?? 0) > formatMax) {
    throw new AetherError(
      'data-format-newer',
      `${path} has format ${format[0]}, but this version of Aether supports format ${formatMax}`,
      'start the version of Aether that wrote this data directory, or a later one',
    )
  }
  return content
}

function digestOf(format: Uint8Array, content: Uint8Array): Uint8Array {
  return createHash('sha256').update(format).update(content).digest()
}
