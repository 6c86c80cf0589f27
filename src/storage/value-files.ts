/**
 * Large values beside LevelDB: `<directory>/<number>-<kept>`, each file written from front to end
 * and never again. Inside LevelDB they would be written again with every compaction, which would be
 * most of its work.
 *
 * A value and its file's name are durable before LevelDB gets the pointer. Values without a pointer
 * are garbage, in files that `sparseBelow` finds and `remove` deletes.
 */
import { assert } from '../base/assert.ts'
import { AetherError } from '../base/fault.ts'
import { crc32 } from '../base/hash.ts'
import { type Disk, type DiskFile, errorCode } from './file-system.ts'
import type { ValuePointer } from './sealed-value.ts'

/**
 * Long enough that a terabyte has few files, short enough that moving what lives in one takes
 * little room.
 */
export const VALUE_FILE_BYTES = 128 * 1_024 * 1_024

const FILE_NAME = /^([1-9][0-9]{0,14})-([0-9]{1,15})$/

/**
 * Garbage is collected when there are twice as many files as the last collection kept, plus this
 * many.
 */
const FILES_SPARE = 4

/** `directory` is never removed and holds only these files; the engine's lock guards it. */
export type ValueFilesOptions = {
  readonly disk: Disk
  readonly directory: string
  /** A file is followed by the next one once it is this long. */
  readonly fileBytes?: number
}

export async function openValueFiles(options: ValueFilesOptions): Promise<ValueFiles> {
  const { disk, directory } = options
  const files = new Map<number, ValueFile>()
  let last = { number: 0, keptCount: 0 }
  for (const name of await disk.list(directory)) {
    const [number = 0, keptCount = 0] = FILE_NAME.exec(name)?.slice(1).map(Number) ?? []
    if (number === 0) throw foreign(directory, name)
    const path = `${directory}/${name}`
    files.set(number, { path, file: await disk.open(path, 'read') })
    if (number > last.number) last = { number, keptCount }
  }
  return new ValueFiles(options, files, last)
}

/** The files of one engine. One `append` at a time. */
export class ValueFiles {
  readonly #disk: Disk
  readonly #directory: string
  readonly #fileBytes: number
  readonly #files: Map<number, ValueFile>
  /** The newest number. A file of an earlier run is never continued: its end may be garbled. */
  #number: number
  /**
   * Files that the last garbage collection kept. The number is part of the names, so it outlives
   * the process.
   */
  #keptCount: number
  /** The file being written; undefined when the next value begins another. */
  #current: Current | undefined
  /** Files up to this number take no more values. */
  #endedNumber = 0
  /** Used again, since making a buffer costs as much as filling it. */
  #buffer = new Uint8Array(64 * 1_024)

  /** Use `openValueFiles`. */
  constructor(
    { disk, directory, fileBytes = VALUE_FILE_BYTES }: ValueFilesOptions,
    files: Map<number, ValueFile>,
    last: { readonly number: number; readonly keptCount: number },
  ) {
    this.#disk = disk
    this.#directory = directory
    this.#fileBytes = fileBytes
    this.#files = files
    this.#number = last.number
    this.#keptCount = last.keptCount
  }

  /** Resolves when the values are durable. When it rejects, none of them counts. */
  async append(values: readonly Uint8Array[]): Promise<ValuePointer[]> {
    const isOpen = this.#current !== undefined && this.#current.number > this.#endedNumber
    const current = (isOpen ? this.#current : undefined) ?? (await this.#begin())
    this.#current = current
    let end = current.end
    const pointers = values.map((value) => {
      const pointer = { file: current.number, position: end, sizeBytes: value.length }
      end += value.length
      return { ...pointer, checksum: crc32(value) }
    })
    await current.file.write(this.#joined(values, end - current.end), current.end)
    // After a failed sync the state of the file is unknown.
    this.#current = undefined
    await current.file.datasync()
    if (!current.isNamed) await this.#disk.syncDirectory(this.#directory)
    if (end < this.#fileBytes) this.#current = { ...current, end, isNamed: true }
    return pointers
  }

  /**
   * Reads at once, as LevelDB does. Throws `data-damaged` when the value is not what was written.
   */
  read(pointer: ValuePointer): Uint8Array {
    const value = new Uint8Array(pointer.sizeBytes)
    try {
      return checked(value, this.#fileOf(pointer).readNow(value, pointer.position), pointer)
    } catch (error) {
      throw readFault(error, pointer)
    }
  }

  /** As `read`, but in the background. */
  async load(pointer: ValuePointer): Promise<Uint8Array> {
    const value = new Uint8Array(pointer.sizeBytes)
    try {
      return checked(value, await this.#fileOf(pointer).read(value, pointer.position), pointer)
    } catch (error) {
      throw readFault(error, pointer)
    }
  }

  /** Whether there are enough new files since the last collection for half of all to be garbage. */
  get needsCollection(): boolean {
    return this.#files.size >= 2 * this.#keptCount + FILES_SPARE
  }

  /** The number of the newest file. Those with lower numbers are not written any more. */
  get newest(): number {
    return this.#number
  }

  /** Appends that begin from now on go to a new file. */
  endFile(): void {
    this.#endedNumber = this.#number
  }

  /** The bytes of each file that exists at the call. None may be removed meanwhile. */
  async sizes(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>()
    for (const [number, { file }] of [...this.#files]) sizes.set(number, await file.size())
    return sizes
  }

  /**
   * The files with numbers below `number` that are less than half full of living values, the
   * emptiest first. `liveBytes` has how many bytes live in each file.
   */
  sparseBelow(number: number, liveBytes: ReadonlyMap<number, number>): number[] {
    const liveIn = (file: number) => liveBytes.get(file) ?? 0
    return [...this.#files.keys()]
      .filter((each) => each < number && liveIn(each) < this.#fileBytes / 2)
      .sort((a, b) => liveIn(a) - liveIn(b))
  }

  /**
   * Removes files without pointers. If power loss brings one back, the next collection finds it.
   */
  async remove(numbers: Iterable<number>): Promise<void> {
    for (const number of numbers) {
      const found = this.#files.get(number)
      assert(
        found !== undefined,
        'cannot remove a data file for large values: the file is unknown or already removed',
      )
      this.#files.delete(number)
      await found.file.close()
      await this.#disk.unlink(found.path)
    }
  }

  /**
   * A collection has removed all it could; the next is needed when the number of files has doubled
   * again.
   */
  collected(): void {
    this.#keptCount = this.#files.size
  }

  async close(): Promise<void> {
    for (const { file } of this.#files.values()) await file.close()
  }

  async #begin(): Promise<Current> {
    const number = this.#number + 1
    const path = `${this.#directory}/${number}-${this.#keptCount}`
    const file = await this.#disk.open(path, 'create')
    this.#files.set(number, { file, path })
    this.#number = number
    return { number, file, end: 0, isNamed: false }
  }

  #joined(values: readonly Uint8Array[], sizeBytes: number): Uint8Array {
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
    const found = this.#files.get(pointer.file)
    if (found === undefined) throw damaged(`file ${pointer.file} is missing`)
    return found.file
  }
}

type ValueFile = { readonly file: DiskFile; readonly path: string }

type Current = {
  readonly number: number
  readonly file: DiskFile
  readonly end: number
  /** Whether its name is durable. */
  readonly isNamed: boolean
}

function checked(value: Uint8Array, count: number, pointer: ValuePointer): Uint8Array {
  if (count === value.length && crc32(value) === pointer.checksum) return value
  throw damaged(`file ${pointer.file} is damaged at byte ${pointer.position}`)
}

/** An unreadable sector damages only the values in it. */
function readFault(error: unknown, { file, position }: ValuePointer): unknown {
  if (errorCode(error) !== 'EIO') return error
  return damaged(`the disk cannot read file ${file} at byte ${position}`)
}

function foreign(directory: string, name: string): AetherError {
  return new AetherError(
    'data-directory-foreign',
    `${directory} contains ${name}, which Aether did not write`,
    `move ${name} elsewhere; only Aether may write to this directory`,
  )
}

function damaged(detail: string): AetherError {
  return new AetherError(
    'data-damaged',
    `a stored value cannot be read: ${detail}`,
    'check the disk; restore this node from the other nodes or from a backup',
  )
}
