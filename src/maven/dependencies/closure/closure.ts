/** Fetches everything that a build may need because it declares or has requested an artifact. */

import { concurrently } from '../../../base/concurrently.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { compareText } from '../../../base/text.ts'
import { formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { type Dependency, dependencyOn, fileOf } from '../dependency.ts'
import { Descriptors } from '../descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../effective-poms.ts'
import { formatEntry, type TransferList, type Wanted } from '../lists/wanted.ts'
import { isValidGav } from '../pom-source.ts'
import { systemPropertiesOf } from '../profile-activation.ts'
import {
  DETECTED_PROPERTIES,
  declarationsOf,
  readLayers,
  withManagedVersion,
} from '../project/declarations.ts'
import { type Bom, bomOf, hasBomName, isImportedStack } from './boms.ts'
import { ClosureFiles, type ClosureRepository, type Skipped } from './closure-files.ts'
import {
  Companions,
  conditionalDependenciesOf,
  enginesOf,
  isRequestedWithBom,
  pluginsBoundBy,
  type SiteContents,
} from './companions.ts'
import { inheritedFrom, nodeKey } from './dependency-graph.ts'
import { firstUsesOfEntry } from './first-uses.ts'
import type { GraphParts } from './gradle-graph.ts'
import { Resolution, type ResolutionParts } from './resolution.ts'
import { type Surroundings, surroundingsOf } from './surroundings.ts'
import { type Winner, Winners } from './winners.ts'

/** The JDKs for which profiles are activated. Most profiles distinguish only 8 from later ones. */
const JAVA_VERSIONS = [8, 21, CURRENT_JAVA]

/** Entries that are resolved concurrently, so that the narrow top of a tree leaves no idle time. */
const ENTRIES_MAX = 4

/** The systems for which profiles are activated, besides Linux on x64. */
const OTHER_SYSTEMS = [
  ['linux', 'arm64'],
  ['win32', 'x64'],
  ['darwin', 'x64'],
  ['darwin', 'arm64'],
] as const

/** Limit on the site's libraries that a list's BOMs bring as guesses. An application has fewer. */
const GUESSED_LIBRARIES_MAX = 250

export type ClosureResult = {
  readonly skipped: readonly Skipped[]
  /** The lines that have led to each version with files, by its coordinates. */
  readonly lines: ReadonlyMap<string, readonly string[]>
}

/** An artifact to resolve, and the line of the list that has led to it. */
type Root = { readonly node: Dependency; readonly line: string }

/**
 * Fetches the closure of a list. An entry with an empty version gets the versions that the parents
 * and BOMs among the entries manage.
 */
export async function fetchClosure(
  list: TransferList,
  site: SiteContents,
  repository: ClosureRepository,
): Promise<ClosureResult> {
  const files = new ClosureFiles(repository)
  const lines = new Map<string, readonly string[]>()
  for (const java of JAVA_VERSIONS) {
    const surroundings = await surroundingsOf(list, site, files, systemOf(java, 'linux', 'x64'))
    const closure = new Closure(files, java, surroundings, site)
    for (const [name, winner] of await closure.fetch(list)) {
      lines.set(name, [...new Set([...winner.lines, ...(lines.get(name) ?? [])])].sort())
    }
  }
  return { skipped: files.skipped.toSorted((a, b) => compareText(a.name, b.name)), lines }
}

function systemOf(java: number, platform: string, arch: string): ReadonlyMap<string, string> {
  return new Map([...systemPropertiesOf(java, platform, arch), ...DETECTED_PROPERTIES])
}

function partsFor(files: ClosureFiles, java: number, platform: string, arch: string): GraphParts {
  const poms = new EffectivePoms(files, systemOf(java, platform, arch))
  return { files, poms, descriptors: new Descriptors(poms, files) }
}

function rootOf(entry: Wanted): Root {
  const { extension = 'jar', classifier = '' } = entry
  return { node: { ...dependencyOn(entry), classifier, type: extension }, line: formatEntry(entry) }
}

/** A distribution, such as Maven's zip, has the packaging `pom` too, but is nobody's parent. */
function isAttachment({ classifier, type }: Dependency): boolean {
  return classifier !== '' || !['jar', 'pom', 'module'].includes(type)
}

class Closure {
  readonly #parts: ResolutionParts
  readonly #otherSystems: readonly GraphParts[]
  readonly #companions: Companions
  readonly #boms: Bom[]
  readonly #added = new Set<string>()

  constructor(
    files: ClosureFiles,
    java: number,
    { boms, libraries }: Surroundings,
    { attachments }: SiteContents,
  ) {
    const parts = partsFor(files, java, 'linux', 'x64')
    this.#companions = new Companions(libraries, attachments)
    this.#parts = {
      ...parts,
      winners: new Winners(parts, this.#companions),
      libraries: new Map(libraries.map((each) => [formatGa(each), each.version])),
    }
    this.#otherSystems = OTHER_SYSTEMS.map(([os, arch]) => partsFor(files, java, os, arch))
    this.#boms = [...boms]
  }

  async fetch({ entries, kind }: TransferList): Promise<ReadonlyMap<string, Winner>> {
    const { files, winners } = this.#parts
    const listed = entries.filter(({ version }) => version !== '').map(rootOf)
    const unversioned = new Set(entries.filter(({ version }) => version === '').map(formatGa))
    const managers = await this.#managersAmong(listed)
    const stacks = managers.filter((pom) => isImportedStack(pom, unversioned)).map(formatGav)
    const roots = listed.filter(({ node }) => !stacks.includes(formatGav(node)))
    for (const pom of managers) this.#boms.push(bomOf(pom.managed))
    for (const pom of managers) roots.push(...(await this.#declaredBy(pom, unversioned)))
    for (const { line } of roots) unversioned.delete(line)
    for (const name of unversioned) {
      files.skip(name, 'unresolvable', 'no parent or BOM on the list manages its version')
    }
    await this.#add(roots, () => this.#boms)
    // A tool's own modules have its version. Its other dependencies request nothing.
    const versions = new Set(roots.map(({ node }) => node.version))
    const tools = this.#winners().filter(({ node }) => versions.has(node.version))
    await this.#addLibrariesInUse(managers, kind === 'projects' ? Infinity : GUESSED_LIBRARIES_MAX)
    if (kind !== 'projects') await this.#addGuesses(tools, (it) => this.#companions.fromHistory(it))
    await this.#addGuesses(roots, firstUsesOfEntry)
    await this.#addFollowUps()
    return winners.all
  }

  #winners(): readonly Root[] {
    return [...this.#parts.winners.all.values()].map(({ node, lines: [line = ''] }) => {
      return { node, line }
    })
  }

  #isUsed(gav: Gav): boolean {
    return isValidGav(gav) && this.#parts.libraries.has(formatGa(gav))
  }

  /** Returns the parents and BOMs. */
  async #managersAmong(roots: readonly Root[]): Promise<readonly EffectivePom[]> {
    const candidates = roots.map(({ node }) => node).filter((node) => !isAttachment(node))
    const distinct = new Map(candidates.map((node) => [formatGav(node), node]))
    const managers: EffectivePom[] = []
    for (const gav of distinct.values()) {
      const pom = await this.#parts.poms.of(gav)
      if (pom?.packaging === 'pom') managers.push(pom)
    }
    return managers
  }

  /**
   * Returns what a project gets from a parent or BOM: the entries that it manages, and the plugins
   * that it runs or that are in use. A build that lacks its parent stops before it requests any.
   */
  async #declaredBy(pom: EffectivePom, unversioned: ReadonlySet<string>): Promise<readonly Root[]> {
    const { files } = this.#parts
    const isListed = (gav: Gav) => unversioned.has(formatGa(gav))
    for (const each of pom.managed.filter(isRequestedWithBom)) await files.probe(fileOf(each))
    const layers = isImportedStack(pom, unversioned) ? [] : await readLayers(pom, files)
    const inherited: Dependency[] = []
    for (const { plugins, dependencies } of declarationsOf(layers)) {
      // The plugins that build a BOM do not reach the projects that import it.
      const used = plugins.filter(
        ({ artifact, isUsed }) =>
          isListed(artifact) || this.#isUsed(artifact) || (isUsed && !hasBomName(pom)),
      )
      const names = await Promise.all(used.map((it) => pluginsBoundBy(it.artifact, this.#parts)))
      const bound = plugins.filter(({ artifact }) => names.flat().includes(formatGa(artifact)))
      inherited.push(
        ...[...used, ...bound].flatMap((it) => [it.artifact, ...it.dependencies, ...it.configured]),
        ...dependencies.filter(({ scope }) => ['test', 'provided'].includes(scope)),
      )
    }
    const libraries = pom.managed.filter(isListed)
    return [...libraries, ...inherited.map((each) => withManagedVersion(each, pom.managed))]
      .filter((each) => isValidGav(each) && !['sources', 'javadoc'].includes(each.classifier))
      .map((each) => ({
        node: { ...each, scope: 'compile', exclusions: [] },
        line: isListed(each) ? formatGa(each) : formatGav(pom),
      }))
  }

  /** Adds the libraries that are in use, in the versions that the parents and BOMs manage. */
  async #addLibrariesInUse(managers: readonly EffectivePom[], countMax: number): Promise<void> {
    const all = managers.flatMap((pom) => {
      const bom = bomOf(pom.managed)
      const used = bom.managed.filter((each) => this.#isUsed(each))
      const libraries = new Map(used.map((each) => [formatGav(each), dependencyOn(each)]))
      return [...libraries.values()].map((library) => ({ pom, bom, library }))
    })
    await concurrently(all.slice(0, countMax), ENTRIES_MAX, async ({ pom, bom, library }) => {
      await new Resolution(this.#parts, formatGav(pom)).addUnder(bom, pom, library)
    })
  }

  /** Adds the companions and native libraries of all winners, and then of the new winners. */
  async #addFollowUps(): Promise<void> {
    for (let done = 0; done < this.#parts.winners.all.size;) {
      const winners = this.#winners().slice(done)
      done += winners.length
      await this.#addGuesses(winners, async (node) => [
        ...this.#companions.atFirstUse(node),
        ...(await conditionalDependenciesOf(node, this.#parts)).map(dependencyOn),
        ...(await enginesOf(node, this.#parts)).map(dependencyOn),
      ])
      for (const { node, line } of winners) {
        const natives = (await this.#nativesOf(node)).map((native) => ({ node: native, line }))
        await this.#add(natives, () => this.#boms)
      }
    }
  }

  /** Returns the dependencies that a version has only on other operating systems. */
  async #nativesOf(node: Dependency): Promise<readonly Dependency[]> {
    const { files, poms, descriptors } = this.#parts
    const sources = (await poms.of(node))?.sources ?? []
    if (![...sources].some((name) => files.hasOsProfiles(name))) return []
    const onLinux = new Set(inheritedFrom(node, await descriptors.of(node)).map(nodeKey))
    const others = await Promise.all(this.#otherSystems.map((it) => it.descriptors.of(node)))
    return others
      .flatMap((descriptor) => inheritedFrom(node, descriptor))
      .filter((each) => isValidGav(each) && !onLinux.has(nodeKey(each)))
  }

  /** Adds the guesses that exist, each under the BOMs that manage its very version. */
  async #addGuesses(
    causes: readonly Root[],
    guessFrom: (node: Dependency) => readonly Dependency[] | Promise<readonly Dependency[]>,
  ): Promise<void> {
    const guesses: Root[] = []
    for (const { node, line } of causes) {
      for (const guess of await guessFrom(node)) guesses.push({ node: guess, line })
    }
    const exists = await Promise.all(guesses.map(({ node }) => this.#parts.files.exists(node)))
    await this.#add(
      guesses.filter((_, index) => exists[index]),
      (root) => this.#boms.filter(({ byName }) => byName.get(formatGa(root)) === root.version),
    )
  }

  #add(roots: readonly Root[], bomsOf: (root: Dependency) => readonly Bom[]): Promise<void> {
    return concurrently(roots, ENTRIES_MAX, async ({ node, line }) => {
      if (this.#added.has(nodeKey(node))) return
      this.#added.add(nodeKey(node))
      await new Resolution(this.#parts, line).add(node, bomsOf(node))
    })
  }
}
