/** Checks dependents one by one, and reads each jar that they share once. */
import type { BrokenReference } from '../../../api-types/compare.ts'
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { orRefusal } from '../../store/read-failure.ts'
import type { Archive } from '../archive.ts'
import type { Classes } from '../classes/hierarchy.ts'
import { RETAINED_BYTES_MAX, readClasses } from '../classes/jar-classes.ts'
import { type Pause, runSteps, type Steps } from '../classes/steps.ts'
import { readStoredClasses } from '../side.ts'
import { fail, type VisibleFiles } from '../visible-files.ts'
import { type ClassIndex, indexClasses } from './class-index.ts'
import { type ClassPath, ClassPaths, fileNameOf, type PathJar } from './class-paths.ts'
import { type Dependent, isCertain, usedVersion } from './find-dependents.ts'
import { isJarOf, type Owner, Owners } from './owners.ts'
import { type IndexedJar, type LinkedJar, PathLinker } from './path-linker.ts'
import { type ComparedClasses, type Upgrade, upgradeOf } from './upgrade.ts'

export type CheckerOptions = {
  readonly files: VisibleFiles
  readonly pause: Pause
  readonly library: Ids
  /** The new classes of the modules that are released together with the library, by `g:a`. */
  readonly siblings: ReadonlyMap<string, Classes>
  readonly compared: ComparedClasses | undefined
  /** Compares other classes with the new version. Set if each dependent's own version counts. */
  readonly compareFrom: ((before: Classes) => Promise<ComparedClasses>) | undefined
}

/** A broken reference, or the reason why some classes were not checked. */
export type Observation = { readonly owner: Owner } & (
  | { readonly reference: BrokenReference }
  | { readonly problem: string }
)

/** Holds about 250,000 classes. The libraries of a Spring service have a tenth of that. */
const CACHED_INDEX_BYTES_MAX = 64 * 1_024 * 1_024

const RELOCATED = 'Its copy of the library is relocated to other packages.'
const HIDDEN = 'You do not have permission to read all of its dependencies.'

export class DependentChecker {
  readonly #options: CheckerOptions
  readonly #paths: ClassPaths
  readonly #indexes = boundedMap<string, ClassIndex>(CACHED_INDEX_BYTES_MAX, (it) => it.sizeBytes)
  /** Dependents arrive in the order of their versions, so one linker at a time is enough. */
  #current: { readonly key: string; readonly linker: PathLinker } | undefined

  constructor(options: CheckerOptions) {
    this.#options = options
    this.#paths = new ClassPaths(options.files, options.pause)
  }

  /** Returns false if it turns out not to use the library. Rejects with `ReadFailure`. */
  async check(dependent: Dependent, observe: (it: Observation) => void): Promise<boolean> {
    const { library, pause, compareFrom } = this.#options
    await pause()
    const roots = await this.#paths.rootsOf(dependent)
    if (roots.length === 0) return false
    if (compareFrom === undefined) {
      const { changed, api } = (await this.#sharedLinker()).upgrade
      if (changed.length === 0 && api.java === undefined) return isCertain(dependent)
    }

    const path = await this.#paths.of(dependent, roots)
    const { jars, unread } = await this.#index(path)
    const linker = await this.#linkerFor(dependent, path)
    const hasCopy = ({ index }: IndexedJar) =>
      linker.upgrade.hashes.some((it) => index.byName.has(it))
    if (!isCertain(dependent) && ![...jars.values()].some(hasCopy)) return false

    const names = new Set(path.libraries.map(({ name }) => libraryOf(name)))
    const siblings = new Map([...this.#options.siblings].filter(([name]) => names.has(name)))
    const owners = new Owners({ dependent: dependent.gav, library, siblings, path, jars })
    const own = path.own.flatMap((jar) => jars.get(jar) ?? [])
    const problem = findProblem(dependent, path, own, linker.upgrade)
    if (problem !== undefined) observe({ owner: { kind: 'own' }, problem })
    const link = await linker.on([...jars.values()], siblings)
    for (const [jar, indexed] of jars) {
      if (owners.ofJar(jar).kind === 'replaced') continue
      const linked = await orRefusal(link(indexed))
      if (linked.ok) await runSteps(observationsOf(linked.value, jar, owners), pause, observe)
      else unread.set(jar, linked.error.detail)
    }
    // A jar that was skipped for lack of time must not pass for a missing third-party jar.
    await pause()
    for (const [jar, problem] of unread) {
      if (!jar.isShaded) observe({ owner: owners.ofJar(jar), problem })
    }
    return true
  }

  /** Indexes the libraries, and then the dependent's own jars, which must be readable. */
  async #index({ own, libraries }: ClassPath) {
    const jars = new Map<PathJar, IndexedJar>()
    const unread = new Map<PathJar, string>()
    let sizeBytes = 0
    const add = (jar: PathJar, index: ClassIndex) => {
      jars.set(jar, { ...jar, index })
      sizeBytes += index.sizeBytes
      if (sizeBytes > 2 * RETAINED_BYTES_MAX) fail('too-large', 'It has too many classes.')
    }
    for (const jar of libraries) {
      const index = await orRefusal(this.#indexLibrary(jar))
      if (index.ok) add(jar, index.value)
      else unread.set(jar, index.error.detail)
    }
    for (const jar of own) add(jar, await this.#indexArchive(jar.archive))
    return { jars, unread }
  }

  async #indexLibrary(jar: PathJar): Promise<ClassIndex> {
    const index =
      this.#indexes.get(jar.key) ?? (await this.#indexArchive(await this.#paths.open(jar)))
    this.#indexes.set(jar.key, index)
    return index
  }

  async #indexArchive(archive: Archive): Promise<ClassIndex> {
    const index = await indexClasses(archive, this.#options.pause)
    return index.ok ? index.value : fail('invalid', `Its jar ${index.error}.`)
  }

  #sharedLinker(): Promise<PathLinker> {
    const { compared } = this.#options
    return this.#linker('', async () => compared ?? fail('not-found', 'Its version is unknown.'))
  }

  #linkerFor(dependent: Dependent, { libraries }: ClassPath) {
    const { files, library, compareFrom, pause } = this.#options
    const version = usedVersion(dependent)
    const jar = libraries.find((it) => isJarOf(library, it))
    if (!compareFrom || version === undefined || !(jar || isCertain(dependent)))
      return this.#sharedLinker()
    return this.#linker(jar?.key ?? version, async () => {
      const archive = jar && (await orRefusal(this.#paths.open(jar)))
      const read = archive?.ok ? await readClasses(archive.value, pause) : undefined
      const { classes } = read?.ok
        ? read.value
        : await readStoredClasses(files, { ...library, version }, pause)
      return compareFrom(classes)
    })
  }

  async #linker(key: string, compare: () => Promise<ComparedClasses>): Promise<PathLinker> {
    const { pause } = this.#options
    if (this.#current?.key !== key) {
      const upgrade = await upgradeOf(await compare(), pause)
      this.#current = { key, linker: new PathLinker(upgrade, pause) }
    }
    return this.#current.linker
  }
}

function* observationsOf(linked: LinkedJar, jar: PathJar, owners: Owners): Steps<Observation> {
  for (const reference of linked.references) {
    yield { owner: owners.ofClass(reference.caller.replaceAll('.', '/'), jar), reference }
  }
  for (const [caller, problem] of linked.doubts) {
    yield { owner: owners.ofClass(caller, jar), problem }
  }
}

/** Says why a dependent may break even if all its references link. */
function findProblem(
  { uses }: Dependent,
  path: ClassPath,
  own: readonly IndexedJar[],
  { api, hashes, before }: Upgrade,
): string | undefined {
  const java = Math.max(...own.map(({ index }) => index.java))
  if (api.java && java > 0 && java < api.java.to) {
    return `It is built for Java ${java}, and breaks unless it runs on Java ${api.java.to}.`
  }
  if (path.hasHiddenLibraries) return HIDDEN
  if (own.some(({ index }) => hashes.some((hash) => index.byMention.has(hash)))) return undefined
  const isShaded = uses.some(({ kind }) => kind === 'shaded')
  return isShaded || path.own.some((jar) => hasNamesakes(jar.archive, before))
    ? RELOCATED
    : undefined
}

/** Reports whether the archive has a class with the simple name of each of the classes. */
function hasNamesakes({ entries }: Archive, classes: Classes): boolean {
  const fileNames = new Set(Array.from(entries.keys(), fileNameOf))
  return (
    classes.size > 0 && [...classes.keys()].every((it) => fileNames.has(`${fileNameOf(it)}.class`))
  )
}
