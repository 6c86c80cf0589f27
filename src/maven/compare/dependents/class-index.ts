/**
 * Records which classes of a jar mention which others, so that only the few that use a library need
 * to be parsed. Names are kept as hashes, in about 200 bytes for each class.
 */
import { err, ok, type Result } from '../../../base/result.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import type { Archive } from '../archive.ts'
import { type Constants, TAG, unlessMalformed } from '../classes/class-bytes.ts'
import { supertypesOf } from '../classes/declarations.ts'
import {
  classFilesOf,
  isPathOf,
  isVersioned,
  RETAINED_BYTES_MAX,
  visitClasses,
} from '../classes/jar-classes.ts'
import { readHeader } from '../classes/parse-class.ts'
import type { Pause } from '../classes/steps.ts'

export type IndexedClass = { readonly hash: number; readonly entry: ZipEntry }

export type ClassIndex = {
  readonly byName: Postings
  readonly bySupertype: Postings
  /** A class mentions itself, its supertypes, and every class in its code. */
  readonly byMention: Postings
  /** The highest Java version that its classes need, or 0. */
  readonly java: number
  readonly sizeBytes: number
}

/** Estimated memory for a class, without its mentions. */
const CLASS_BYTES = 130

/** Returns the index, or a phrase to append to the jar's name. */
export async function indexClasses(
  jar: Archive,
  pause: Pause,
): Promise<Result<ClassIndex, string>> {
  const classes: IndexedClass[] = []
  const byName = new Postings(classes)
  const bySupertype = new Postings(classes)
  const byMention = new Postings(classes)
  let java = 0
  let sizeBytes = 0
  const problem = await visitClasses(jar.zip, classFilesOf(jar), pause, (bytes, path, entry) => {
    const header = unlessMalformed(() => readHeader(bytes))
    const mentions = header && unlessMalformed(() => mentionsIn(header.constants))
    if (header === undefined || mentions === undefined) return 'damaged'
    if (!isPathOf(header.name, path)) return undefined
    const hash = hashOf(header.name)
    const position = classes.push({ hash, entry }) - 1
    byName.add(hash, position)
    for (const name of new Set(supertypesOf(header))) bySupertype.add(hashOf(name), position)
    for (const mention of mentions) byMention.add(mention, position)
    if (!isVersioned(path)) java = Math.max(java, header.java)
    sizeBytes += CLASS_BYTES + mentions.size * Float64Array.BYTES_PER_ELEMENT
    return sizeBytes > RETAINED_BYTES_MAX ? 'too-many' : undefined
  })
  if (problem !== undefined) return err(problem)
  for (const postings of [byName, bySupertype, byMention]) await postings.sort(pause)
  return ok({ byName, bySupertype, byMention, java, sizeBytes })
}

const FNV_OFFSET = 0x811c9dc5 | 0
const FNV_PRIME = 0x01000193

/** Extends an FNV-1a hash. Only ASCII counts, so a name has the same hash in every encoding. */
function mix(hash: number, code: number): number {
  return code < 0x80 ? Math.imul(hash ^ code, FNV_PRIME) : hash
}

export function hashOf(className: string): number {
  let hash = FNV_OFFSET
  for (let index = 0; index < className.length; index++) {
    hash = mix(hash, className.charCodeAt(index))
  }
  return hash
}

const [ARRAY, CLASS_START, CLASS_END] = Array.from('[L;', (it) => it.charCodeAt(0))

/** Hashes the class names in a constant pool, without decoding them. */
function mentionsIn(constants: Constants): Set<number> {
  const names = new Set<number>()
  const descriptors = new Set<number>()
  for (let index = 1; index < constants.count; index++) {
    const tag = constants.tagOf(index)
    if (tag !== TAG.class && tag !== TAG.nameAndType && tag !== TAG.methodType) continue
    const constant = constants.open(index, tag)
    if (tag === TAG.nameAndType) constant.skip(2)
    const texts = tag === TAG.class ? names : descriptors
    texts.add(constant.uint16())
  }
  const mentions = new Set<number>()
  for (const index of names) {
    const bytes = constants.textBytes(index)
    if (bytes[0] === ARRAY) descriptors.add(index)
    else mentions.add(bytes.reduce(mix, FNV_OFFSET))
  }
  for (const index of descriptors) {
    let hash: number | undefined
    for (const byte of constants.textBytes(index)) {
      if (hash === undefined) hash = byte === CLASS_START ? FNV_OFFSET : undefined
      else if (byte !== CLASS_END) hash = mix(hash, byte)
      else {
        mentions.add(hash)
        hash = undefined
      }
    }
  }
  return mentions
}

/** More than the entries of a jar, and few enough to fit into a number next to a hash. */
const POSITIONS = 2 ** 20

/** Postings are sorted in ranges by this many leading bits, so that no step takes long. */
const RANGE_BITS = 4

/** All ranges of this length are sorted within a few milliseconds, so they need no pause. */
const QUICK_RANGE_LENGTH_MAX = 2_000

/** Maps hashes to classes. Each pair is one number in a sorted array. */
class Postings {
  readonly #classes: readonly IndexedClass[]
  readonly #unsorted = Array.from({ length: 2 ** RANGE_BITS }, (): number[] => [])
  #sorted = new Float64Array()

  constructor(classes: readonly IndexedClass[]) {
    this.#classes = classes
  }

  add(hash: number, position: number): void {
    this.#unsorted[hash >>> (32 - RANGE_BITS)]?.push((hash >>> 0) * POSITIONS + position)
  }

  /** Prepares the lookups, after the last `add`. */
  async sort(pause: Pause): Promise<void> {
    const ranges = this.#unsorted.splice(0)
    this.#sorted = new Float64Array(ranges.reduce((sum, { length }) => sum + length, 0))
    let start = 0
    for (const range of ranges.filter(({ length }) => length > 0)) {
      this.#sorted.set(Float64Array.from(range).sort(), start)
      start += range.length
      if (range.length > QUICK_RANGE_LENGTH_MAX) await pause()
    }
  }

  has(hash: number): boolean {
    const first = (hash >>> 0) * POSITIONS
    return (this.#sorted[this.#lowerBound(first)] ?? Infinity) < first + POSITIONS
  }

  get(hash: number): IndexedClass[] {
    const first = (hash >>> 0) * POSITIONS
    const found: IndexedClass[] = []
    for (let index = this.#lowerBound(first); index < this.#sorted.length; index++) {
      const position = (this.#sorted[index] ?? Infinity) - first
      const match = position < POSITIONS ? this.#classes[position] : undefined
      if (match === undefined) break
      found.push(match)
    }
    return found
  }

  #lowerBound(value: number): number {
    let low = 0
    let high = this.#sorted.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#sorted[middle] ?? Infinity) < value) low = middle + 1
      else high = middle
    }
    return low
  }
}
