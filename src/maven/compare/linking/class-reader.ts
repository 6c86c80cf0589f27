/** Parses single classes of indexed jars. Its methods reject with `ReadFailure`. */
import type { ClassOutline } from '../../../api-types/compare.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import type { ZipSource } from '../../../base/zip-reader.ts'
import { unpackEntry, withReadAhead } from '../archive.ts'
import { retainedBytesOf } from '../classes/jar-classes.ts'
import type { Caller } from '../classes/linkage.ts'
import { type Depth, parseClass } from '../classes/parse-class.ts'
import type { Pause } from '../classes/steps.ts'
import { fail } from '../visible-files.ts'
import { type ClassIndex, hashOf, type IndexedClass } from './class-index.ts'

export type IndexedJar = {
  /** Equal for jars with the same content. */
  readonly key: string
  readonly index: ClassIndex
  open(): Promise<ZipSource>
}

/** Callers are linked in batches, so that a large jar is never in memory as a whole. */
const BATCH_BYTES = 256 * 1_024

/** Enough for the supertypes that the applications of a company share. */
const CACHED_OUTLINE_BYTES_MAX = 8 * 1_024 * 1_024

export class ClassReader {
  readonly pause: Pause
  readonly #outlines = boundedMap<string, ClassOutline>(CACHED_OUTLINE_BYTES_MAX, retainedBytesOf)

  constructor(pause: Pause) {
    this.pause = pause
  }

  /** Reads a class's declarations, and those of a variant only if there are no others. */
  async outline(jar: IndexedJar, name: string): Promise<ClassOutline | undefined> {
    for (const type of jar.index.byName.get(hashOf(name)).sort((a, b) => b.java - a.java)) {
      const outline = type.entry ? await this.#declarations(jar, type.entry) : type.outline
      if (outline.name === name) return outline
    }
    return undefined
  }

  /** Yields the classes with their references, in batches of distinct names. */
  async *callers(jar: IndexedJar, types: readonly IndexedClass[]): AsyncGenerator<Caller[]> {
    const entries = [...new Set(types)].flatMap(({ entry }) => entry ?? [])
    if (entries.length === 0) return
    using zip = withReadAhead(await jar.open())
    const batch = new Map<string, Caller>()
    let batchBytes = 0
    for (const entry of entries.sort((a, b) => a.offset - b.offset)) {
      const parsed = await this.#parse(zip, entry, 'code')
      // A multi-release jar has several classes of one name.
      if (batchBytes > BATCH_BYTES || batch.has(parsed.outline.name)) {
        yield [...batch.values()]
        batch.clear()
        batchBytes = 0
      }
      batch.set(parsed.outline.name, parsed)
      batchBytes += entry.sizeBytes
    }
    yield [...batch.values()]
  }

  async #declarations(jar: IndexedJar, entry: ZipEntry): Promise<ClassOutline> {
    const key = `${jar.key} ${entry.offset}`
    const cached = this.#outlines.get(key)
    if (cached !== undefined) return cached
    const { outline } = await this.#parse(await jar.open(), entry, 'declarations')
    this.#outlines.set(key, outline)
    return outline
  }

  async #parse(zip: ZipSource, entry: ZipEntry, depth: Depth) {
    await this.pause()
    const bytes = await unpackEntry(zip, entry)
    const parsed = bytes.ok ? parseClass(bytes.value, depth) : undefined
    return parsed ?? fail('invalid', 'Its jar has a class file that is damaged.')
  }
}
