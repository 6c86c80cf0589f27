/**
 * Finds the references that fail on one class path, and did not fail on another. A jar's result is
 * reused on class paths that supply the same classes to it.
 */
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Pause } from '../classes/steps.ts'
import { linkChangedJar } from './changed-jar.ts'
import { ClassLoader, type Lookups, type SearchPath, withSubtypes } from './class-loader.ts'
import { ClassReader, type IndexedJar } from './class-reader.ts'
import type { LinkResult } from './link-results.ts'
import { type Effect, linkUnchangedJar } from './unchanged-jar.ts'

export type PathChange = {
  readonly before: readonly IndexedJar[]
  readonly after: readonly IndexedJar[]
  /** The jars whose copies of replaced classes are rebuilt with the upgrade. */
  readonly shading?: readonly IndexedJar[]
  /** The jars into which references that fail before and after are reported. */
  readonly watched?: readonly IndexedJar[]
  /** Replaced jars whose callers are left to another comparison. */
  readonly skipped?: readonly IndexedJar[]
}

type Paths = { readonly before: SearchPath; readonly after: SearchPath }

type Linked = {
  readonly results: readonly LinkResult[]
  readonly before: Lookups
  readonly after: Lookups
}

/** Limit on the results and absent classes that are kept for reuse. */
const CACHED_ITEMS_MAX = 100_000

/** A jar has a result for each combination of its neighbours. This many are kept. */
const VARIANTS_MAX = 8

/** This many lookups in an index take about a millisecond. */
const LOOKUPS_PER_PAUSE = 10_000

export class PathLinker {
  readonly #reader: ClassReader
  readonly #cache = boundedMap<string, readonly Linked[]>(CACHED_ITEMS_MAX, (variants) =>
    variants.reduce((sum, it) => sum + 1 + it.results.length + it.after.absentClasses.size, 0),
  )
  #lookupCount = 0

  constructor(pause: Pause) {
    this.#reader = new ClassReader(pause)
  }

  /**
   * Returns a function that links a jar of the new class path, given its version on the old one.
   * That function rejects with `ReadFailure`.
   */
  async on(change: PathChange) {
    const effect = await this.#effectOf(change)
    const shading = new Set(change.shading?.map(({ key }) => key))
    const isCopy = (jar: IndexedJar, hash: number) =>
      shading.has(jar.key) && effect.replaced.has(hash)
    const paths = { before: { jars: change.before, isCopy }, after: { jars: change.after, isCopy } }
    return (jar: IndexedJar, old: IndexedJar | undefined) => this.#link(jar, old, paths, effect)
  }

  async #effectOf({ before, after, watched = [], skipped = [] }: PathChange): Promise<Effect> {
    const gone = before.filter((jar) => !after.some(({ key }) => key === jar.key))
    const brought = after.filter((jar) => !before.some(({ key }) => key === jar.key))
    const replaced = new Set<number>()
    const changed: number[] = []
    for (const jar of gone) {
      await this.#count(jar.index.classes.length * brought.length)
      const isSkipped = skipped.includes(jar)
      for (const { hash, entry } of jar.index.classes) {
        const successor = brought.find(({ index }) => index.byName.has(hash))
        const [now] = successor?.index.byName.get(hash) ?? []
        replaced.add(hash)
        if (!isSkipped && (!entry || entry.crc32 !== now?.entry?.crc32)) changed.push(hash)
      }
    }
    const packages = new Set(watched.flatMap(({ index }) => [...index.packages]))
    const affected = await withSubtypes([...changed, ...packages], before, this.#reader.pause)
    return { affected, replaced, watched: packages }
  }

  async #link(jar: IndexedJar, old: IndexedJar | undefined, paths: Paths, effect: Effect) {
    const { byMention } = jar.index
    const isUnchanged = old?.key === jar.key
    const relevant = isUnchanged ? effect.affected : effect.watched
    await this.#count(relevant.size)
    const used = [...relevant].filter((hash) => byMention.has(hash))
    if (isUnchanged && used.length === 0) return []
    const key = `${jar.key} ${old?.key} ${used.reduce((sum, hash) => sum + hash, 0)}`
    const variants = this.#cache.get(key) ?? []
    for (const { results, before, after } of variants) {
      await this.#count(after.absentClasses.size * paths.after.jars.length)
      if (before.areValidOn(paths.before, jar) && after.areValidOn(paths.after, jar)) return results
    }

    const before = new ClassLoader(this.#reader, paths.before, old ?? jar)
    const after = new ClassLoader(this.#reader, paths.after, jar)
    const callers = used.flatMap((hash) => byMention.get(hash))
    const withoutCopies = callers.filter(({ hash }) => !effect.replaced.has(hash))
    const results = isUnchanged
      ? await linkUnchangedJar(withoutCopies, before, after, effect)
      : await linkChangedJar(old && before, after, effect)
    const linked = { results, before: before.lookups, after: after.lookups }
    this.#cache.set(key, [linked, ...variants].slice(0, VARIANTS_MAX))
    return results
  }

  async #count(lookups: number): Promise<void> {
    this.#lookupCount += lookups
    if (this.#lookupCount <= LOOKUPS_PER_PAUSE) return
    this.#lookupCount = 0
    await this.#reader.pause()
  }
}
