/**
 * Stores large values outside LevelDB, in append-only files. Inside LevelDB, every compaction would
 * rewrite them, which would dominate its work. A file is named `<directory>/<number>-<kept>`, where
 * `kept` is the number of files that the last garbage collection kept.
 *
 * A value and its file's name are durable before LevelDB gets the pointer. Values without a pointer
 * are garbage. `sparseBelow` finds the files with much garbage, and `remove` deletes them.
 */
import { assert } from '../base/assert.ts'
import { AetherError } from '../base/fault.ts'
import { crc32 } from '../base/hash.ts'
import { type Disk, type DiskFile, errorCode } from './file-system.ts'
import type { ValuePointer } from './sealed-value.ts'

/**
 * Default file size. Every file stays open, and a million small artifacts need a few hundred files.
 * Freeing deleted values rewrites a whole file, so a few megabytes of them must be worth that.
 */
export const VALUE_FILE_BYTES = 32 * 1_024 * 1_024

const FILE_NAME = /^([1-9][0-9]{0,14})-([0-9]{1,15})$/

/**
 * A collection is due when there are twice as many files as the last collection kept, plus this
 * many.
 */
const SPARE_FILES = 4

/**
 * Options of the value files. `directory` holds only these files, must never be removed, and is
 * guarded by the engine's lock.
 */
export type ValueFilesOptions = {
  readonly disk: Disk
  readonly directory: string
  /** Size at which a new file is started. */
  readonly fileBytes?: number
}

export async function openValueFiles(options: ValueFilesOptions): Promise<ValueFiles> {
  const { disk, directory } = options
  const files = new Map<number, ValueFile>()
  let last = { number: 0, keptCount: 0 }
  for (const name of await disk.list(directory)) {
    const match = FILE_NAME.exec(name)
    if (match === null) throw foreignFileError(directory, name)
    const number = Number(match[1])
    const keptCount = Number(match[2])
    const path = `${directory}/${name}`
    files.set(number, { path, file: await disk.open(path, 'read') })
    if (number > last.number) last = { number, keptCount }
  }
  return new ValueFiles(options, files, last)
}

/** The value files of one engine. Calls to `append` must not overlap. */
export class ValueFiles {
  readonly #disk: Disk
  readonly #directory: string
  readonly #fileBytes: number
  readonly #files: Map<number, ValueFile>
  /**
   * Number of the newest file. A file from an earlier run is never continued, since its end may be
   * garbled.
   */
  #newestNumber: number
  /**
   * Number of files that the last collection kept. It is part of the file names, so it survives a
   * restart.
   */
  #keptCount: number
  /** The file being written. Undefined if the next append starts a new file. */
  #current: ActiveFile | undefined
  /** Highest file number that accepts no more values. */
  #endedNumber = 0
  /** Write buffer. It is reused, since allocating a buffer costs as much as filling it. */
  #buffer = new Uint8Array(64 * 1_024)

  /** Creates the instance for files that are already open. Use `openValueFiles` instead. */
  constructor(
    { disk, directory, fileBytes = VALUE_FILE_BYTES }: ValueFilesOptions,
    files: Map<number, ValueFile>,
    last: { readonly number: number; readonly keptCount: number },
  ) {
    this.#disk = disk
    this.#directory = directory
    this.#fileBytes = fileBytes
    this.#files = files
    this.#newestNumber = last.number
    this.#keptCount = last.keptCount
  }

  /**
   * Appends values, and resolves with their pointers once they are durable. On a rejection, none of
   * them is stored.
   */
  async append(values: readonly Uint8Array[]): Promise<ValuePointer[]> {
    let current = this.#current
    if (current === undefined || current.number <= this.#endedNumber) {
      current = await this.#createFile()
    }
    this.#current = current
    const pointers: ValuePointer[] = []
    let end = current.end
    for (const value of values) {
      const checksum = crc32(value)
      pointers.push({ file: current.number, position: end, sizeBytes: value.length, checksum })
      end += value.length
    }
    const bytes = this.#concatenate(values, end - current.end)
    await current.file.write(bytes, current.end)
    // Abandon the file if the sync fails, since its state is then unknown.
    this.#current = undefined
    await current.file.datasync()
    if (!current.isNameDurable) await this.#disk.syncDirectory(this.#directory)
    if (end < this.#fileBytes) this.#current = { ...current, end, isNameDurable: true }
    return pointers
  }

  /**
   * Reads a value synchronously, as LevelDB does. Throws `data-damaged` if the value is corrupt.
   */
  read(pointer: ValuePointer): Uint8Array {
    const value = new Uint8Array(pointer.sizeBytes)
    try {
      const bytesRead = this.#fileOf(pointer).readSync(value, pointer.position)
      return verifyValue(value, bytesRead, pointer)
    } catch (error) {
      throw toReadError(error, pointer)
    }
  }

  /** Reads a value like `read`, but asynchronously. */
  async load(pointer: ValuePointer): Promise<Uint8Array> {
    const value = new Uint8Array(pointer.sizeBytes)
    try {
      const bytesRead = await this.#fileOf(pointer).read(value, pointer.position)
      return verifyValue(value, bytesRead, pointer)
    } catch (error) {
      throw toReadError(error, pointer)
    }
  }

  /**
   * Whether so many files were added since the last collection that half of all files may be
   * garbage.
   */
  get needsCollection(): boolean {
    return this.#files.size >= 2 * this.#keptCount + SPARE_FILES
  }

  /** Number of the newest file. Files with lower numbers are not written again. */
  get newest(): number {
    return this.#newestNumber
  }

  /** Finishes the current file, so that later appends go to a new file. */
  endFile(): void {
    this.#endedNumber = this.#newestNumber
  }

  /** Returns the size of each existing file. No file may be removed until the call resolves. */
  async sizes(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>()
    for (const [number, { file }] of [...this.#files]) sizes.set(number, await file.size())
    return sizes
  }

  /**
   * Returns the files with numbers below `number` that are less than half full of live values,
   * emptiest first. `liveBytes` maps each file to its live bytes.
   */
  sparseBelow(number: number, liveBytes: ReadonlyMap<number, number>): number[] {
    const liveBytesOf = (file: number) => liveBytes.get(file) ?? 0
    return [...this.#files.keys()]
      .filter((file) => file < number && liveBytesOf(file) < this.#fileBytes / 2)
      .sort((a, b) => liveBytesOf(a) - liveBytesOf(b))
  }

  /**
   * Removes files that no pointer refers to. If a power loss restores a file, the next collection
   * removes it again.
   */
  async remove(numbers: Iterable<number>): Promise<void> {
    for (const number of numbers) {
      const valueFile = this.#files.get(number)
      assert(
        valueFile !== undefined,
        'cannot remove a data file for large values: the file is unknown or already removed',
      )
      this.#files.delete(number)
      await valueFile.file.close()
      await this.#disk.unlink(valueFile.path)
    }
  }

  /**
   * Records that a collection has finished. The next is due when the number of files has about
   * doubled.
   */
  markCollected(): void {
    this.#keptCount = this.#files.size
  }

  async close(): Promise<void> {
    for (const { file } of this.#files.values()) await file.close()
  }

  async #createFile(): Promise<ActiveFile> {
    const number = this.#newestNumber + 1
    const path = `${this.#directory}/${number}-${this.#keptCount}`
    const file = await this.#disk.open(path, 'create')
    this.#files.set(number, { file, path })
    this.#newestNumber = number
    return { number, file, end: 0, isNameDurable: false }
  }

  #concatenate(values: readonly Uint8Array[], sizeBytes: number): Uint8Array {
    const [only] = values
    if (values.length === 1 && only !== undefined) return only
    if (sizeBytes > this.#buffer.length) this.#buffer = new Uint8Array(sizeBytes)
    let offset = 0
    for (const value of values) {
      this.#buffer.set(value, offset)
      offset += value.length
    }
    return this.#buffer.subarray(0, sizeBytes)
  }

  #fileOf(pointer: ValuePointer): DiskFile {
    const valueFile = this.#files.get(pointer.file)
    if (valueFile === undefined) throw damageError(`file ${pointer.file} is missing`)
    return valueFile.file
  }
}

type ValueFile = { readonly file: DiskFile; readonly path: string }

type ActiveFile = {
  readonly number: number
  readonly file: DiskFile
  readonly end: number
  /** Whether the file's directory entry is durable. */
  readonly isNameDurable: boolean
}

function verifyValue(value: Uint8Array, bytesRead: number, pointer: ValuePointer): Uint8Array {
  if (bytesRead === value.length && crc32(value) === pointer.checksum) return value
  throw damageError(`file ${pointer.file} is damaged at byte ${pointer.position}`)
}

/**
 * Converts an I/O error to `data-damaged`, since an unreadable sector affects only the values in
 * it.
 */
function toReadError(error: unknown, { file, position }: ValuePointer): unknown {
  if (errorCode(error) !== 'EIO') return error
  return damageError(`the disk cannot read file ${file} at byte ${position}`)
}

function foreignFileError(directory: string, name: string): AetherError {
  return new AetherError(
    'data-directory-foreign',
    `${directory} contains ${name}, which Aether did not write`,
    `move ${name} elsewhere; only Aether may write to this directory`,
  )
}

function damageError(detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `a stored value cannot be read: ${detail}`,
    'check the disk; restore this node from the other nodes or from a backup',
  )
}
