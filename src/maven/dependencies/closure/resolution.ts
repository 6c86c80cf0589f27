/**
 * Fetches the dependencies that one line of a list leads to. Each artifact is resolved by Maven's
 * and by Gradle's rules, alone and under each BOM. Winners are fetched with their files, and losers
 * with their metadata.
 */
import { formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { conflictKey, type Dependency, dependencyOn, includesDependencies } from '../dependency.ts'
import { resolveTree, type TreeRoot } from '../dependency-tree.ts'
import type { EffectivePom } from '../effective-poms.ts'
import { isValidGav } from '../pom-source.ts'
import { type Bom, bomOf, changesAny } from './boms.ts'
import { inheritedFrom, isAtRuntime, walkGraph } from './dependency-graph.ts'
import { SCALA_TOOL } from './first-uses.ts'
import {
  type GradleProject,
  type GraphParts,
  selectedByGradle,
  type Versions,
} from './gradle-graph.ts'
import type { Winners } from './winners.ts'

export type ResolutionParts = GraphParts & {
  readonly winners: Winners
  /** The lowest version of each library that is in use. */
  readonly libraries: Versions
}

/** Maven before 3.9 adds this to every plugin that has no other version of it. */
const PLEXUS_UTILS = { groupId: 'org.codehaus.plexus', artifactId: 'plexus-utils', version: '1.1' }

export class Resolution {
  readonly #parts: ResolutionParts
  readonly #line: string

  constructor(parts: ResolutionParts, line: string) {
    this.#parts = parts
    this.#line = line
  }

  async add(root: Dependency, boms: readonly Bom[]): Promise<void> {
    const pom = await this.#parts.poms.of(root)
    await this.#fetchFile(root)
    if (pom === undefined) return
    if (SCALA_TOOL.test(formatGa(root))) {
      // The tree of a project includes its test dependencies.
      await this.#resolveAsMaven(pom, pom.dependencies, bomOf([]))
    }
    if (pom.packaging === 'maven-plugin') return this.#addMavenPlugin(pom)
    // The BOMs and libraries of a project do not affect its plugins.
    if (root.artifactId.endsWith('.gradle.plugin')) await this.#resolveAsGradle(root, {})
    else await this.#addLibrary(pom, root, boms)
  }

  async #addLibrary(pom: EffectivePom, root: Dependency, boms: readonly Bom[]): Promise<void> {
    const alone = [
      ...(await this.#resolveAsMaven(pom, [root], bomOf([]))),
      ...(await this.#resolveAsGradle(root, { libraries: this.#parts.libraries })),
    ]
    // Maven 4 also applies the dependency management of libraries.
    await this.#resolveAsMaven(pom, [root], bomOf(pom.managed))
    await this.#fetchWinners(pom, { dependencies: [root], managed: [], isMaven4: true })
    const known = new Set(alone.map(formatGav))
    for (const bom of boms.filter((each) => changesAny(each, alone))) {
      const nodes = await this.addUnder(bom, pom, root)
      // A second BOM of the project may manage what the first has brought in.
      const added = nodes.filter(
        (node) => !known.has(formatGav(node)) && !bom.byName.has(formatGa(node)),
      )
      for (const second of boms.filter((each) => changesAny(each, added))) {
        await this.addUnder(bomOf([...bom.managed, ...second.managed]), pom, root)
      }
    }
  }

  /** Resolves a plugin, which unlike a library gets its optional dependencies. */
  async #addMavenPlugin(pom: EffectivePom): Promise<void> {
    const dependencies = pom.dependencies.filter(isAtRuntime)
    const nodes = await this.#resolveAsMaven(pom, dependencies, bomOf(pom.managed))
    // Maven applies the plugin's dependency management only from a certain depth on.
    await this.#resolveAsMaven(pom, dependencies, bomOf([]))
    if (!nodes.some((node) => formatGa(node) === formatGa(PLEXUS_UTILS))) {
      await this.#fetchFile(dependencyOn(PLEXUS_UTILS))
    }
    await this.#parts.files.fetchPluginPrefixes(pom)
  }

  async addUnder(bom: Bom, pom: Gav, root: Dependency) {
    return [
      ...(await this.#resolveAsMaven(pom, [root], bom)),
      ...(await this.#resolveAsGradle(root, { forced: bom.byName })),
      ...(await this.#resolveAsGradle(root, { lowest: bom.byName })),
    ]
  }

  /** Fetches what Maven needs for a project with these dependencies. Returns all versions read. */
  async #resolveAsMaven(pom: Gav, dependencies: readonly Dependency[], bom: Bom) {
    const nodes = await this.#readGraph(dependencies, bom)
    await this.#fetchWinners(pom, { dependencies, managed: bom.managed })
    return nodes
  }

  async #fetchWinners(pom: Gav, root: TreeRoot): Promise<void> {
    const { files, descriptors } = this.#parts
    const tree = await resolveTree(root, descriptors)
    if (!tree.ok) files.skip(formatGav(pom), 'unresolvable', tree.error)
    const winners = tree.ok ? tree.value.flatMap(({ winner }) => winner?.dependency ?? []) : []
    const inRepository = winners.filter((each) => each.scope !== 'system' && isValidGav(each))
    await Promise.all(inRepository.map((winner) => this.#fetchFile(winner)))
  }

  /** Reads the POMs that Maven reads for these dependencies. */
  #readGraph(dependencies: readonly Dependency[], bom: Bom) {
    const { files, descriptors } = this.#parts
    return walkGraph(dependencies, {
      versionOf: async (declared, isRoot) => {
        const managed = isRoot ? undefined : bom.byKey.get(conflictKey(declared))
        const wanted = managed ?? declared.version
        const version = await files.exactVersion({ ...declared, version: wanted }, 'maven')
        // Even a range that loses needs a match, and a site may not list a version without its jar.
        if (version && version !== wanted) await this.#fetchFile({ ...declared, version })
        return version
      },
      dependenciesOf: async (node) => {
        const descriptor = await descriptors.of(node)
        files.reportFault(node, descriptor)
        return includesDependencies(node) ? [] : inheritedFrom(node, descriptor)
      },
    })
  }

  async #resolveAsGradle(root: Dependency, project: GradleProject) {
    const selected = await selectedByGradle(this.#parts, root, project)
    await Promise.all(selected.map((node) => this.#parts.winners.addVariants(node, this.#line)))
    return selected
  }

  #fetchFile(node: Dependency): Promise<void> {
    return this.#parts.winners.addFile(node, this.#line)
  }
}
