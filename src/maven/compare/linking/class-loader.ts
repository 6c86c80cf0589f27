/** Finds classes on a class path for one of its jars, and records what the answers depend on. */
import { packageOf, supertypesOf } from '../classes/declarations.ts'
import { Hierarchy } from '../classes/hierarchy.ts'
import { RETAINED_BYTES_MAX, retainedBytesOf } from '../classes/jar-classes.ts'
import { isJdkClass } from '../classes/jdk-types.ts'
import type { Caller } from '../classes/linkage.ts'
import { type Pause, runSteps, type Steps } from '../classes/steps.ts'
import { fail } from '../visible-files.ts'
import { hashOf } from './class-index.ts'
import type { ClassReader, IndexedJar } from './class-reader.ts'

export type SearchPath = {
  readonly jars: readonly IndexedJar[]
  /** Reports whether a jar's class is a shaded copy that the upgrade replaces. */
  isCopy(jar: IndexedJar, hash: number): boolean
}

/** The keys of the jars that supplied something, and the hashes of what none of them has. */
export class Lookups {
  readonly suppliers = new Set<string>()
  readonly absentClasses = new Set<number>()
  readonly absentPackages = new Set<number>()

  areValidOn(path: SearchPath, home: IndexedJar): boolean {
    const keys = new Set(path.jars.map(({ key }) => key))
    return (
      [...this.suppliers].every((key) => keys.has(key)) &&
      [...this.absentClasses].every((hash) => !path.jars.some((it) => supplies(path, it, hash))) &&
      [...this.absentPackages].every((hash) => !findPackage(path, home, hash))
    )
  }
}

export class ClassLoader {
  readonly lookups = new Lookups()
  readonly reader: ClassReader
  readonly home: IndexedJar
  readonly #path: SearchPath

  constructor(reader: ClassReader, path: SearchPath, home: IndexedJar) {
    this.reader = reader
    this.home = home
    this.#path = path
  }

  /** Reads the named classes with all their supertypes. Rejects with `ReadFailure`. */
  async load(callers: readonly Caller[], names: Iterable<string>) {
    const classes = new Map(callers.map(({ outline }) => [outline.name, outline]))
    const wanted = new Set(names)
    let retainedBytes = 0
    for (const name of wanted) {
      const type = classes.get(name) ?? (await this.#find(name))
      if (type === undefined) continue
      classes.set(name, type)
      retainedBytes += retainedBytesOf(type)
      if (retainedBytes > RETAINED_BYTES_MAX) fail('too-large', 'It uses too many types.')
      for (const supertype of supertypesOf(type)) wanted.add(supertype)
    }
    return { classes, hierarchy: new Hierarchy(classes) }
  }

  /** Reports whether another jar has the class's package, and so is the library that lacks it. */
  hasLibraryOf(name: string): boolean {
    const hash = hashOf(packageOf(name))
    const jar = findPackage(this.#path, this.home, hash)
    if (jar) this.lookups.suppliers.add(jar.key)
    else this.lookups.absentPackages.add(hash)
    return jar !== undefined
  }

  async #find(name: string) {
    // The JDK wins over a jar that has its packages.
    if (isJdkClass(name)) return undefined
    const hash = hashOf(name)
    for (const jar of [this.home, ...this.#path.jars]) {
      const outline = supplies(this.#path, jar, hash) && (await this.reader.outline(jar, name))
      if (!outline) continue
      this.lookups.suppliers.add(jar.key)
      return outline
    }
    this.lookups.absentClasses.add(hash)
    return undefined
  }
}

function supplies({ isCopy }: SearchPath, jar: IndexedJar, hash: number): boolean {
  return jar.index.byName.has(hash) && !isCopy(jar, hash)
}

function findPackage({ jars }: SearchPath, home: IndexedJar, hash: number) {
  return jars.find(({ key, index }) => key !== home.key && index.packages.has(hash))
}

/** Returns the classes with all their subtypes in the jars. */
export async function withSubtypes(
  hashes: Iterable<number>,
  jars: readonly IndexedJar[],
  pause: Pause,
): Promise<ReadonlySet<number>> {
  const all = new Set(hashes)
  function* findSubtypes(): Steps<number> {
    for (const hash of all) {
      yield
      for (const { index } of jars) {
        for (const subtype of index.bySupertype.get(hash)) yield subtype.hash
      }
    }
  }
  await runSteps(findSubtypes(), pause, (hash) => all.add(hash))
  return all
}
