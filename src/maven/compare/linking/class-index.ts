/**
 * Records which classes of a jar mention which others, so that only the few that use a library need
 * to be parsed. Names are kept as hashes, in about 200 bytes for each class.
 */
import type { ClassOutline } from '../../../api-types/compare.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import type { Archive } from '../archive.ts'
import { type Constants, TAG, unlessMalformed } from '../classes/class-bytes.ts'
import { packageOf, packagesAround, supertypesOf } from '../classes/declarations.ts'
import type { Classes } from '../classes/hierarchy.ts'
import {
  classFilesOf,
  isPathOf,
  isVersioned,
  RETAINED_BYTES_MAX,
  visitClasses,
} from '../classes/jar-classes.ts'
import { javaLevelOf } from '../classes/java-level.ts'
import { readHeader } from '../classes/parse-class.ts'
import type { Pause } from '../classes/steps.ts'

export type IndexedClass = {
  readonly hash: number
  /** The Java version that it needs, or 0 for a variant in `META-INF/versions`. */
  readonly java: number
} & (
  | { readonly entry: ZipEntry }
  // A local jar has only declarations.
  | { readonly entry?: undefined; readonly outline: ClassOutline }
)

export type ClassIndex = {
  /** The classes, without their variants. */
  readonly classes: readonly IndexedClass[]
  readonly packages: ReadonlySet<number>
  /** The packages, and all packages above them. */
  readonly namespaces: ReadonlySet<number>
  readonly byName: Postings
  readonly bySupertype: Postings
  /** A class mentions itself, its supertypes, the classes in its code, and their packages. */
  readonly byMention: Postings
  /** The Java version that the jar needs, or 0. */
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
  const builder = new IndexBuilder()
  const problem = await visitClasses(jar.zip, classFilesOf(jar), pause, (bytes, path, entry) => {
    const header = unlessMalformed(() => readHeader(bytes))
    const mentions = header && unlessMalformed(() => mentionsIn(header.constants))
    if (header === undefined || mentions === undefined) return 'damaged'
    if (!isPathOf(header.name, path)) return undefined
    const java = isVersioned(path) ? 0 : header.java
    builder.add({ hash: hashOf(header.name), java, entry }, header, mentions)
    return builder.sizeBytes > RETAINED_BYTES_MAX ? 'too-many' : undefined
  })
  return problem === undefined ? ok(await builder.finish(pause)) : err(problem)
}

export function indexOutlines(classes: Classes, pause: Pause): Promise<ClassIndex> {
  const builder = new IndexBuilder()
  for (const outline of classes.values()) {
    builder.add({ hash: hashOf(outline.name), java: outline.java, outline }, outline, new Set())
  }
  return builder.finish(pause)
}

class IndexBuilder {
  sizeBytes = 0
  readonly #classes: IndexedClass[] = []
  readonly #packages = new Set<number>()
  readonly #namespaces = new Set<number>()
  readonly #postings = {
    byName: new Postings(this.#classes),
    bySupertype: new Postings(this.#classes),
    byMention: new Postings(this.#classes),
  }

  add(
    type: IndexedClass,
    header: Pick<ClassOutline, 'name' | 'superclass' | 'interfaces'>,
    mentions: ReadonlySet<number>,
  ): void {
    const { byName, bySupertype, byMention } = this.#postings
    const position = this.#classes.push(type) - 1
    this.#addPackage(header.name)
    byName.add(type.hash, position)
    for (const name of new Set(supertypesOf(header))) bySupertype.add(hashOf(name), position)
    for (const mention of mentions) byMention.add(mention, position)
    this.sizeBytes += CLASS_BYTES + mentions.size * Float64Array.BYTES_PER_ELEMENT
  }

  async finish(pause: Pause): Promise<ClassIndex> {
    for (const postings of Object.values(this.#postings)) await postings.sort(pause)
    const classes = this.#classes.filter(({ java }) => java !== 0)
    const java = javaLevelOf(classes)
    return {
      ...this.#postings,
      classes,
      packages: this.#packages,
      namespaces: this.#namespaces,
      java,
      sizeBytes: this.sizeBytes,
    }
  }

  #addPackage(className: string): void {
    const hash = hashOf(packageOf(className))
    if (this.#packages.has(hash)) return
    this.#packages.add(hash)
    for (const name of packagesAround(className)) this.#namespaces.add(hashOf(name))
  }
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

const [ARRAY, CLASS_START, CLASS_END, SLASH] = Array.from('[L;/', (it) => it.charCodeAt(0))

const JAVA_ROOT = hashOf('java/')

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
    else addName(mentions, bytes, 0)
  }
  for (const index of descriptors) {
    const bytes = constants.textBytes(index)
    for (let at = 0; at < bytes.length; at++) {
      if (bytes[at] === CLASS_START) at = addName(mentions, bytes, at + 1)
    }
  }
  return mentions
}

/** Adds the name at `start` and its package, unless they are in `java`. Returns the name's end. */
function addName(mentions: Set<number>, bytes: Uint8Array, start: number): number {
  let hash = FNV_OFFSET
  let packageHash = hash
  let isJava = false
  let at = start
  for (; at < bytes.length && bytes[at] !== CLASS_END; at++) {
    hash = mix(hash, bytes[at] ?? 0)
    if (bytes[at] !== SLASH) continue
    packageHash = hash
    isJava ||= hash === JAVA_ROOT
  }
  if (!isJava) mentions.add(hash).add(packageHash)
  return at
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

  hashes(): Set<number> {
    const hashes = new Set<number>()
    for (const pair of this.#sorted) hashes.add(Math.floor(pair / POSITIONS) | 0)
    return hashes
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
