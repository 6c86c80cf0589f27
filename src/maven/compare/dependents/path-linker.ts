/**
 * Links the jars of class paths against an upgrade. A class can reach the library through a subtype
 * in another jar, so a jar's result is reused only on class paths that supply the same classes.
 */
import type { BrokenReference, ClassOutline } from '../../../api-types/compare.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import type { ZipSource } from '../../../base/zip-reader.ts'
import { unpackEntry, withReadAhead } from '../archive.ts'
import { supertypesOf } from '../classes/declarations.ts'
import type { Classes } from '../classes/hierarchy.ts'
import { RETAINED_BYTES_MAX, retainedBytesOf } from '../classes/jar-classes.ts'
import { findBrokenReferences } from '../classes/linkage.ts'
import { type Depth, type ParsedClass, parseClass } from '../classes/parse-class.ts'
import { FirstItems, type Pause, runSteps, type Steps } from '../classes/steps.ts'
import { fail } from '../visible-files.ts'
import { type ClassIndex, hashOf, type IndexedClass } from './class-index.ts'
import type { Upgrade } from './upgrade.ts'

export type IndexedJar = {
  /** Equal for jars with the same content. */
  readonly key: string
  readonly index: ClassIndex
  open(): Promise<ZipSource>
}

export type LinkedJar = {
  readonly references: readonly BrokenReference[]
  /** The classes that may break although their references link, each with the reason. */
  readonly doubts: ReadonlyMap<string, string>
}

type Path = {
  readonly jars: readonly IndexedJar[]
  /** The new classes of the modules that are released together with the library, by `g:a`. */
  readonly siblings: ReadonlyMap<string, Classes>
  /** The hashes of the changed classes, and of their subtypes in any of the jars. */
  readonly affected: ReadonlySet<number>
}

/** What a result depends on: the keys of the jars that supplied classes, and the absent classes. */
type Lookups = { readonly suppliers: Set<string>; readonly absent: Set<number> }

/** Callers are linked in batches, so that a large jar is never in memory as a whole. */
const BATCH_BYTES = 1_024 * 1_024

/** Limit on the broken references of one jar, and on those that are kept for reuse. */
const REFERENCES_MAX = 50_000

/** Enough for the supertypes that the applications of a company share. */
const CACHED_OUTLINE_BYTES_MAX = 8 * 1_024 * 1_024

/** This many lookups in an index take about a millisecond. */
const LOOKUPS_PER_PAUSE = 10_000

export class PathLinker {
  readonly upgrade: Upgrade
  readonly #pause: Pause
  readonly #outlines = boundedMap<string, ClassOutline>(CACHED_OUTLINE_BYTES_MAX, retainedBytesOf)
  readonly #results = boundedMap<string, LinkedJar & Lookups>(
    REFERENCES_MAX,
    ({ references, doubts }) => 1 + references.length + doubts.size,
  )
  #lookupCount = 0

  constructor(upgrade: Upgrade, pause: Pause) {
    this.upgrade = upgrade
    this.#pause = pause
  }

  /** Returns a function that links one of the jars. It rejects with `ReadFailure`. */
  async on(jars: readonly IndexedJar[], siblings: Path['siblings']) {
    const affected = new Set(this.upgrade.changed)
    await runSteps(findSubtypes(affected, jars), this.#pause, (hash) => affected.add(hash))
    return (jar: IndexedJar) => this.#link(jar, { jars, siblings, affected })
  }

  async #link(jar: IndexedJar, path: Path): Promise<LinkedJar> {
    this.#lookupCount += path.affected.size
    if (this.#lookupCount > LOOKUPS_PER_PAUSE) {
      this.#lookupCount = 0
      await this.#pause()
    }
    const used = [...path.affected].filter((hash) => jar.index.byMention.has(hash))
    if (used.length === 0) return { references: [], doubts: new Map() }
    const fingerprint = used.reduce((sum, hash) => sum + hash, 0)
    const key = [jar.key, fingerprint, ...path.siblings.keys()].join(' ')
    const cached = this.#results.get(key)
    if (cached !== undefined && isValidOn(path, cached)) return cached

    const { before, after, withDetail } = this.upgrade
    const lookups: Lookups = { suppliers: new Set(), absent: new Set() }
    const references = new FirstItems<BrokenReference>(REFERENCES_MAX)
    const doubts = new Map<string, string>()
    for await (const batch of this.#readCallers(jar, used, path)) {
      for (const caller of batch) {
        if (caller.doubt !== undefined) doubts.set(caller.outline.name, caller.doubt)
      }
      const others = await this.#readContext(batch, jar, path, lookups)
      const newPath = [after, ...path.siblings.values()]
      const steps = findBrokenReferences(batch, before, newPath, others)
      await runSteps(steps, this.#pause, (reference) => references.add(withDetail(reference)))
      if (references.total > references.items.length) {
        fail('too-large', 'It has too many broken references to list.')
      }
    }
    const result = { references: references.items, doubts, ...lookups }
    this.#results.set(key, result)
    return result
  }

  /** Yields the classes that mention `used`, with only their references to affected classes. */
  async *#readCallers(jar: IndexedJar, used: readonly number[], { affected }: Path) {
    const { before, after, doubts } = this.upgrade
    const candidates = new Map<IndexedClass, string | undefined>()
    for (const hash of used) {
      for (const type of jar.index.byMention.get(hash)) {
        candidates.set(type, candidates.get(type) ?? doubts.get(hash))
      }
    }
    using zip = withReadAhead(await jar.open())
    const batch = new Map<string, ParsedClass & { doubt: string | undefined }>()
    let batchBytes = 0
    for (const [type, doubt] of [...candidates].sort(
      ([a], [b]) => a.entry.offset - b.entry.offset,
    )) {
      const parsed = await this.#parse(zip, type, 'code')
      const { name } = parsed.outline
      // The upgrade replaces a shaded copy of the library.
      if (before.has(name) || after.has(name)) continue
      // A multi-release jar has several classes of one name.
      if (batchBytes > BATCH_BYTES || batch.has(name)) {
        yield [...batch.values()]
        batch.clear()
        batchBytes = 0
      }
      const references = parsed.references.filter(({ owner }) => affected.has(hashOf(owner)))
      batch.set(name, { ...parsed, references, doubt })
      batchBytes += type.entry.sizeBytes
    }
    yield [...batch.values()]
  }

  /** Reads the affected classes that the callers are or use, with all their supertypes. */
  async #readContext(
    callers: readonly ParsedClass[],
    home: IndexedJar,
    { jars, siblings, affected }: Path,
    lookups: Lookups,
  ): Promise<Classes> {
    const { before, after } = this.upgrade
    const classes = new Map(callers.map(({ outline }) => [outline.name, outline]))
    const owners = callers.flatMap(({ references }) => references.map(({ owner }) => owner))
    const wanted = new Set([...classes.keys(), ...owners].filter((it) => affected.has(hashOf(it))))
    let retainedBytes = 0
    for (const name of wanted) {
      const isKnown = classes.has(name) || before.has(name) || name.startsWith('java/')
      const found = isKnown ? undefined : await this.#find(name, [home, ...jars], lookups)
      if (found !== undefined) {
        classes.set(name, found)
        retainedBytes += retainedBytesOf(found)
      }
      if (retainedBytes > RETAINED_BYTES_MAX) fail('too-large', 'It uses too many types.')
      const versions = [classes, before, after, ...siblings.values()]
      const supertypes = versions.flatMap((it) => it.get(name) ?? []).flatMap(supertypesOf)
      for (const supertype of supertypes) wanted.add(supertype)
    }
    return classes
  }

  async #find(name: string, jars: readonly IndexedJar[], { suppliers, absent }: Lookups) {
    const hash = hashOf(name)
    for (const jar of jars) {
      for (const type of jar.index.byName.get(hash)) {
        const key = `${jar.key} ${type.entry.offset}`
        const outline =
          this.#outlines.get(key) ??
          (await this.#parse(await jar.open(), type, 'declarations')).outline
        this.#outlines.set(key, outline)
        if (outline.name !== name) continue
        suppliers.add(jar.key)
        return outline
      }
    }
    absent.add(hash)
    return undefined
  }

  async #parse(zip: ZipSource, { entry }: IndexedClass, depth: Depth) {
    await this.#pause()
    const bytes = await unpackEntry(zip, entry)
    const parsed = bytes.ok ? parseClass(bytes.value, depth) : undefined
    return parsed ?? fail('invalid', 'Its jar has a class file that is damaged.')
  }
}

/** Yields the direct subtypes of the classes, including of those that are added meanwhile. */
function* findSubtypes(hashes: ReadonlySet<number>, jars: readonly IndexedJar[]): Steps<number> {
  for (const hash of hashes) {
    yield
    for (const { index } of jars) {
      for (const subtype of index.bySupertype.get(hash)) yield subtype.hash
    }
  }
}

function isValidOn({ jars }: Path, { suppliers, absent }: Lookups): boolean {
  const isPresent = (hash: number) => jars.some(({ index }) => index.byName.has(hash))
  const keys = new Set(jars.map(({ key }) => key))
  return [...suppliers].every((key) => keys.has(key)) && ![...absent].some(isPresent)
}
