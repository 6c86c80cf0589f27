/** Fetches everything that a build may need because it declares or has requested an artifact. */
import { concurrently } from '../../../base/concurrently.ts'
import { compareText } from '../../../base/text.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { conflictKey, type Dependency, dependencyOn, fileOf } from '../dependency.ts'
import { Descriptors } from '../descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../effective-poms.ts'
import type { Wanted } from '../lists/wanted.ts'
import { isValidGav } from '../pom-source.ts'
import { systemPropertiesOf } from '../profile-activation.ts'
import {
  DETECTED_PROPERTIES,
  declarationsOf,
  readLayers,
  withManagedVersion,
} from '../project/declarations.ts'
import { type Bom, bomOf, hasBomName } from './boms.ts'
import { ClosureFiles, type ClosureRepository, type Skipped } from './closure-files.ts'
import {
  Companions,
  conditionalDependenciesOf,
  isRequestedWithBom,
  type SiteContents,
} from './companions.ts'
import { artifactName, inheritedFrom } from './dependency-graph.ts'
import type { GraphParts } from './gradle-graph.ts'
import { Resolution } from './resolution.ts'

/** The JDKs for which profiles are activated. Nearly all profiles distinguish 8 from later ones. */
const JAVA_VERSIONS = [8, 21]

/** Entries that are resolved concurrently, so that the narrow top of a tree leaves no idle time. */
const ENTRIES_MAX = 4

/** The systems for which profiles are activated, besides Linux on x64. */
const OTHER_SYSTEMS = [
  ['linux', 'arm64'],
  ['win32', 'x64'],
  ['darwin', 'x64'],
  ['darwin', 'arm64'],
] as const

/**
 * Fetches the closure of the entries, and returns what had to be skipped. An entry with an empty
 * version gets the versions that the parents and BOMs among the entries manage.
 */
export async function fetchClosure(
  entries: readonly Wanted[],
  site: SiteContents,
  repository: ClosureRepository,
): Promise<readonly Skipped[]> {
  const files = new ClosureFiles(repository)
  const roots = entries.map(({ extension = 'jar', classifier = '', ...gav }) => {
    return { ...dependencyOn(gav), classifier, type: extension }
  })
  for (const java of JAVA_VERSIONS) await new Closure(files, site, java).fetch(roots)
  return files.skipped.toSorted((a, b) => compareText(a.name, b.name))
}

function partsFor(files: ClosureFiles, java: number, platform: string, arch: string): GraphParts {
  const system = new Map([...systemPropertiesOf(java, platform, arch), ...DETECTED_PROPERTIES])
  const poms = new EffectivePoms(files, system)
  return { files, poms, descriptors: new Descriptors(poms, files) }
}

const keyOf = (node: Dependency) => `${conflictKey(node)}:${node.version}`

class Closure {
  readonly #parts: GraphParts
  readonly #otherSystems: readonly GraphParts[]
  readonly #site: SiteContents
  readonly #companions: Companions
  readonly #resolution: Resolution
  readonly #boms: Bom[] = []
  readonly #added = new Set<string>()

  constructor(files: ClosureFiles, site: SiteContents, java: number) {
    this.#parts = partsFor(files, java, 'linux', 'x64')
    this.#otherSystems = OTHER_SYSTEMS.map(([os, arch]) => partsFor(files, java, os, arch))
    this.#site = site
    this.#companions = new Companions(site)
    this.#resolution = new Resolution(this.#parts, site.libraries, this.#companions)
  }

  async fetch(entries: readonly Dependency[]): Promise<void> {
    const roots = entries.filter(({ version }) => version !== '')
    const unversioned = new Set(entries.filter(({ version }) => version === '').map(artifactName))
    const managers = await this.#managersAmong(roots)
    for (const pom of await this.#managersAmong([...this.#site.boms, ...managers])) {
      this.#boms.push(bomOf(pom.managed))
    }
    const managed: Dependency[] = []
    for (const pom of managers) managed.push(...(await this.#declaredBy(pom, unversioned)))
    for (const each of managed) unversioned.delete(artifactName(each))
    for (const name of unversioned) {
      this.#parts.files.skip(
        name,
        'unresolvable',
        'no parent or BOM on the list manages its version',
      )
    }
    roots.push(...managed)
    await this.#add(roots, () => this.#boms)
    // A tool's own modules have its version. Its other dependencies request nothing.
    const versions = new Set(roots.map(({ version }) => version))
    const tools = [...this.#resolution.winners.values()].filter((it) => versions.has(it.version))
    for (const pom of managers) await this.#addLibrariesOfSite(pom)
    await this.#addGuesses(tools.flatMap((tool) => this.#companions.fromHistory(tool)))
    await this.#addFollowUps()
  }

  /** Returns the parents and BOMs. */
  async #managersAmong(all: readonly Gav[]): Promise<readonly EffectivePom[]> {
    const distinct = new Map(all.map((gav) => [formatGav(gav), gav]))
    const managers: EffectivePom[] = []
    for (const gav of distinct.values()) {
      const pom = await this.#parts.poms.of(gav)
      if (pom?.packaging === 'pom') managers.push(pom)
    }
    return managers
  }

  /**
   * Returns what a project gets from a parent or BOM: the entries that it manages, and the plugins
   * that it runs or the site uses. A build that lacks its parent stops before it requests any.
   */
  async #declaredBy(pom: EffectivePom, unversioned: ReadonlySet<string>) {
    const { files } = this.#parts
    const isListed = (gav: Gav) => unversioned.has(artifactName(gav))
    for (const each of pom.managed.filter(isRequestedWithBom)) await files.probe(fileOf(each))
    const inherited = declarationsOf(await readLayers(pom, files)).flatMap(
      ({ plugins, dependencies }) => {
        // The plugins that build a BOM do not reach the projects that import it.
        const used = plugins.filter(
          ({ artifact, isUsed }) =>
            isListed(artifact) || this.#resolution.isUsed(artifact) || (isUsed && !hasBomName(pom)),
        )
        const artifacts = used.flatMap((it) => [it.artifact, ...it.dependencies, ...it.configured])
        return [
          ...artifacts,
          ...dependencies.filter(({ scope }) => ['test', 'provided'].includes(scope)),
        ]
      },
    )
    const libraries = pom.managed.filter(isListed)
    return [...libraries, ...inherited.map((each) => withManagedVersion(each, pom.managed))]
      .filter((each) => isValidGav(each) && !['sources', 'javadoc'].includes(each.classifier))
      .map((each) => ({ ...each, scope: 'compile', exclusions: [] }))
  }

  /** Adds the site's libraries in the versions that a parent or BOM manages. */
  async #addLibrariesOfSite(pom: EffectivePom): Promise<void> {
    const bom = bomOf(pom.managed)
    const used = bom.managed.filter((each) => this.#resolution.isUsed(each))
    const libraries = new Map(used.map((each) => [formatGav(each), dependencyOn(each)]))
    await concurrently(libraries.values(), ENTRIES_MAX, async (library) => {
      await this.#resolution.addUnder(bom, pom, library)
    })
  }

  /** Adds the companions and native libraries of all winners, and then of the new winners. */
  async #addFollowUps(): Promise<void> {
    for (let done = 0; done < this.#resolution.winners.size; ) {
      const winners = [...this.#resolution.winners.values()].slice(done)
      done += winners.length
      await this.#addGuesses(winners.flatMap((winner) => this.#companions.atFirstUse(winner)))
      for (const winner of winners) {
        await this.#addGuesses(await conditionalDependenciesOf(winner, this.#parts))
        await this.#add(await this.#nativesOf(winner), () => this.#boms)
      }
    }
  }

  /** Returns the dependencies that a version has only on other operating systems. */
  async #nativesOf(node: Dependency): Promise<readonly Dependency[]> {
    const { files, poms, descriptors } = this.#parts
    const sources = (await poms.of(node))?.sources ?? []
    if (![...sources].some((name) => files.hasOsProfiles(name))) return []
    const onLinux = new Set(inheritedFrom(node, await descriptors.of(node)).map(keyOf))
    const others = await Promise.all(this.#otherSystems.map((it) => it.descriptors.of(node)))
    return others
      .flatMap((descriptor) => inheritedFrom(node, descriptor))
      .filter((each) => isValidGav(each) && !onLinux.has(keyOf(each)))
  }

  /** Adds the guesses that exist, each under the BOMs that manage its very version. */
  async #addGuesses(guesses: readonly Gav[]): Promise<void> {
    const exists = await Promise.all(guesses.map((guess) => this.#parts.files.exists(guess)))
    await this.#add(guesses.filter((_, index) => exists[index]).map(dependencyOn), (root) =>
      this.#boms.filter(({ byName }) => byName.get(artifactName(root)) === root.version),
    )
  }

  #add(roots: readonly Dependency[], bomsOf: (root: Dependency) => readonly Bom[]): Promise<void> {
    return concurrently(roots, ENTRIES_MAX, async (root) => {
      if (this.#added.has(keyOf(root))) return
      this.#added.add(keyOf(root))
      await this.#resolution.add(root, bomsOf(root))
    })
  }
}
