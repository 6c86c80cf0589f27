/** Indexes the jars of class paths, and reads each jar that dependents share once. */
import { boundedMap } from '../../../base/bounded-map.ts'
import { budgeted } from '../../store/heap-budget.ts'
import { orRefusal } from '../../store/read-failure.ts'
import type { Archive } from '../archive.ts'
import { classFilesOf, RETAINED_BYTES_MAX, visitClasses } from '../classes/jar-classes.ts'
import { namesClassBelow } from '../classes/parse-class.ts'
import type { Pause } from '../classes/steps.ts'
import { type ClassIndex, indexClasses, indexOutlines } from '../linking/class-index.ts'
import type { IndexedJar } from '../linking/class-reader.ts'
import { fail } from '../visible-files.ts'
import { type ClassPaths, fileNameOf, type PathJar } from './class-paths.ts'

/** A jar that could be read. */
export type ReadJar = PathJar & IndexedJar

export type ReadPath = {
  readonly jars: readonly ReadJar[]
  /** The other jars, each with the reason. */
  readonly unread: ReadonlyMap<PathJar, string>
}

/** Holds about 250,000 classes. The libraries of a Spring service have a tenth of that. */
const CACHED_INDEX_BYTES_MAX = 64 * 1_024 * 1_024

const CACHED_FILE_NAMES_MAX = 50_000

/** An upgrade of Spring Boot needs about ten. */
const CACHED_SEARCHES_MAX = 1_000

/** Its methods reject with `ReadFailure`. */
export class JarIndexes {
  readonly #paths: ClassPaths
  readonly #pause: Pause
  readonly #indexes = boundedMap<string, ClassIndex>(
    budgeted('comparison', CACHED_INDEX_BYTES_MAX),
    (it) => it.sizeBytes,
  )
  readonly #fileNames = boundedMap<string, string[]>(CACHED_FILE_NAMES_MAX, (it) => it.length)
  readonly #searches = boundedMap<string, boolean>(CACHED_SEARCHES_MAX)

  constructor(paths: ClassPaths, pause: Pause) {
    this.#paths = paths
    this.#pause = pause
  }

  async readAll(libraries: readonly PathJar[]): Promise<ReadPath> {
    const jars: ReadJar[] = []
    const unread = new Map<PathJar, string>()
    let sizeBytes = 0
    for (const jar of libraries) {
      const index = await orRefusal(this.#indexOf(jar))
      if (!index.ok) {
        unread.set(jar, index.error.detail)
        continue
      }
      jars.push({ ...jar, index: index.value })
      sizeBytes += index.value.sizeBytes
      if (sizeBytes > 2 * RETAINED_BYTES_MAX) fail('too-large', 'It has too many classes.')
    }
    return { jars, unread }
  }

  /** Indexes a dependent's own archive, which no other shares. */
  async indexArchive(archive: Archive): Promise<ClassIndex> {
    const index = await indexClasses(archive, this.#pause)
    return index.ok ? index.value : fail('invalid', `Its jar ${index.error}.`)
  }

  /** Lists the class files without their directories. */
  async fileNamesOf(jar: PathJar): Promise<readonly string[]> {
    if (jar.classes) return Array.from(jar.classes.keys(), (it) => `${fileNameOf(it)}.class`)
    const names =
      this.#fileNames.get(jar.key) ??
      classFilesOf(await this.#paths.open(jar)).map(([path]) => fileNameOf(path))
    this.#fileNames.set(jar.key, names)
    return names
  }

  /** Searches the jar's class files, since the index has only hashes of whole names. */
  async namesClassBelow(jar: PathJar, root: string): Promise<boolean> {
    const key = `${jar.key} ${root}`
    const cached = this.#searches.get(key)
    if (cached !== undefined) return cached
    const archive = await this.#paths.open(jar)
    let isNamed = false
    await visitClasses(archive.zip, classFilesOf(archive), this.#pause, (bytes) => {
      isNamed ||= namesClassBelow(bytes, root)
      return undefined
    })
    this.#searches.set(key, isNamed)
    return isNamed
  }

  async #indexOf(jar: PathJar): Promise<ClassIndex> {
    const cached = this.#indexes.get(jar.key)
    if (cached !== undefined) return cached
    const index = jar.classes
      ? await indexOutlines(jar.classes, this.#pause)
      : await this.indexArchive(await this.#paths.open(jar))
    this.#indexes.set(jar.key, index)
    return index
  }
}
