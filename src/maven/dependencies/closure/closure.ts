/**
 * Fetches everything that a build may need because it has requested an artifact. The project and
 * its build tool are unknown, so each entry is resolved by Maven's and by Gradle's rules, alone and
 * under each BOM of the site. Winners are fetched with their files, and losers with their metadata.
 */
import { concurrently } from '../../../base/concurrently.ts'
import { compareText } from '../../../base/text.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import {
  conflictKey,
  type Dependency,
  dependencyOn,
  fileOf,
  includesDependencies,
} from '../dependency.ts'
import { resolveTree } from '../dependency-tree.ts'
import { Descriptors } from '../descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../effective-poms.ts'
import { extensionsOf, type Wanted } from '../lists/wanted.ts'
import { isUnknown } from '../needs.ts'
import { isValidGav } from '../pom-source.ts'
import { systemPropertiesOf } from '../profile-activation.ts'
import { ClosureFiles, type ClosureRepository, once, type Skipped } from './closure-files.ts'
import { artifactName, inheritedFrom, isAtRuntime, walkGraph } from './dependency-graph.ts'
import {
  type GradleProject,
  type GraphParts,
  selectedByGradle,
  type Versions,
} from './gradle-graph.ts'

/** What was recorded for the site so far. */
export type SiteContents = { readonly boms: readonly Gav[]; readonly libraries: readonly Gav[] }

/** The JDKs for which profiles are activated. Nearly all profiles distinguish 8 from later ones. */
const JAVA_VERSIONS = [8, 21]

/** Entries that are resolved concurrently, so that the narrow top of a tree leaves no idle time. */
const ENTRIES_MAX = 4

/** Maven before 3.9 adds this to every plugin that has no other version of it. */
const PLEXUS_UTILS = { groupId: 'org.codehaus.plexus', artifactId: 'plexus-utils', version: '1.1' }

const DEFAULT_PLUGIN_GROUP = 'org.apache.maven.plugins'

/** Fetches the closure of the entries, and returns what had to be skipped. */
export async function fetchClosure(
  entries: readonly Wanted[],
  site: SiteContents,
  repository: ClosureRepository,
): Promise<readonly Skipped[]> {
  const files = new ClosureFiles(repository)
  for (const java of JAVA_VERSIONS) {
    const poms = new EffectivePoms(files, systemPropertiesOf(java, 'linux', 'x64'))
    const parts = { files, poms, descriptors: new Descriptors(poms, files) }
    const boms: Bom[] = []
    for (const gav of [...site.boms, ...entries]) {
      const pom = await poms.of(gav)
      if (pom?.packaging === 'pom') boms.push(bomOf(pom.managed))
    }
    const closure = new Closure(parts, site.libraries)
    await concurrently(entries, ENTRIES_MAX, async (entry) => {
      await closure.add(entry, boms)
      await closure.addManagedBy(entry)
    })
  }
  return files.skipped.toSorted((a, b) => compareText(a.name, b.name))
}

/** Dependency management. Maven applies it by conflict key, and Gradle by name. */
type Bom = {
  readonly managed: readonly Dependency[]
  readonly byKey: Versions
  readonly byName: Versions
}

function bomOf(all: readonly Dependency[]): Bom {
  const managed = all.filter(({ version }) => !isUnknown(version))
  // The first rule for an artifact wins.
  const versionsBy = (keyOf: (rule: Dependency) => string) =>
    new Map(managed.toReversed().map((rule) => [keyOf(rule), rule.version]))
  return { managed, byKey: versionsBy(conflictKey), byName: versionsBy(artifactName) }
}

function changesAny({ byName }: Bom, nodes: readonly Dependency[]): boolean {
  return nodes.some((node) => (byName.get(artifactName(node)) ?? node.version) !== node.version)
}

class Closure {
  readonly #parts: GraphParts
  /** The lowest version of each library of the site. */
  readonly #libraries: Versions
  readonly #fetches = new Map<string, Promise<void>>()

  constructor(parts: GraphParts, libraries: readonly Gav[]) {
    this.#parts = parts
    const descending = libraries.toSorted((a, b) => compareVersions(b.version, a.version))
    this.#libraries = new Map(descending.map((each) => [artifactName(each), each.version]))
  }

  async add(entry: Wanted, boms: readonly Bom[]): Promise<void> {
    const pom = await this.#parts.poms.of(entry)
    const { extension = 'jar', classifier = '' } = entry
    const root = { ...dependencyOn(entry), classifier, type: extension }
    await this.#fetchFile(root)
    if (pom === undefined) return
    if (pom.packaging === 'maven-plugin') return this.#addMavenPlugin(pom)
    // The BOMs and libraries of a project do not affect its plugins.
    if (entry.artifactId.endsWith('.gradle.plugin')) await this.#resolveAsGradle(root, {})
    else await this.#addLibrary(pom, root, boms)
  }

  /**
   * Adds the site's libraries and plugins in the versions that a parent or BOM manages. A build that
   * lacks its parent stops before it requests any of them.
   */
  async addManagedBy(entry: Wanted): Promise<void> {
    const pom = await this.#parts.poms.of(entry)
    if (pom?.packaging !== 'pom') return
    const bom = bomOf(pom.managed)
    const isUsed = (gav: Gav) => isValidGav(gav) && this.#libraries.has(artifactName(gav))
    const libraries = bom.managed.filter((each) => isUsed(each) && each.classifier === '')
    await concurrently(libraries, ENTRIES_MAX, async (library) => {
      await this.#resolveUnder(bom, pom, dependencyOn(library))
    })
    const plugins = pom.plugins.map((it) => ({
      ...it,
      groupId: it.groupId || DEFAULT_PLUGIN_GROUP,
    }))
    await concurrently(plugins.filter(isUsed), ENTRIES_MAX, (plugin) => this.add(plugin, []))
  }

  async #addLibrary(pom: EffectivePom, root: Dependency, boms: readonly Bom[]): Promise<void> {
    const alone = [
      ...(await this.#resolveAsMaven(pom, [root], bomOf([]))),
      ...(await this.#resolveAsGradle(root, { libraries: this.#libraries })),
    ]
    // Maven 4 also applies a library's own dependency management.
    await this.#resolveAsMaven(pom, [root], bomOf(pom.managed))
    const known = new Set(alone.map(formatGav))
    for (const bom of boms.filter((each) => changesAny(each, alone))) {
      const nodes = await this.#resolveUnder(bom, pom, root)
      // A second BOM of the project may manage what the first has brought in.
      const added = nodes.filter(
        (node) => !known.has(formatGav(node)) && !bom.byName.has(artifactName(node)),
      )
      for (const second of boms.filter((each) => changesAny(each, added))) {
        await this.#resolveUnder(bomOf([...bom.managed, ...second.managed]), pom, root)
      }
    }
  }

  /** Resolves a plugin, which unlike a library gets its optional dependencies. */
  async #addMavenPlugin(pom: EffectivePom): Promise<void> {
    const dependencies = pom.dependencies.filter(isAtRuntime)
    const nodes = await this.#resolveAsMaven(pom, dependencies, bomOf(pom.managed))
    // Maven applies the plugin's dependency management only from a certain depth on.
    await this.#resolveAsMaven(pom, dependencies, bomOf([]))
    if (!nodes.some((node) => artifactName(node) === artifactName(PLEXUS_UTILS))) {
      await this.#fetchFile(dependencyOn(PLEXUS_UTILS))
    }
    await this.#parts.files.fetchPluginPrefixes(pom)
  }

  async #resolveUnder(bom: Bom, pom: EffectivePom, root: Dependency) {
    return [
      ...(await this.#resolveAsMaven(pom, [root], bom)),
      ...(await this.#resolveAsGradle(root, { forced: bom.byName })),
      ...(await this.#resolveAsGradle(root, { lowest: bom.byName })),
    ]
  }

  /** Fetches what Maven needs for a project with these dependencies. Returns all versions read. */
  async #resolveAsMaven(pom: EffectivePom, dependencies: readonly Dependency[], bom: Bom) {
    const { files, descriptors } = this.#parts
    const nodes = await walkGraph(dependencies, {
      versionOf: async (declared, isRoot) => {
        const managed = isRoot ? undefined : bom.byKey.get(conflictKey(declared))
        const wanted = managed ?? declared.version
        const version = await files.exactVersion({ ...declared, version: wanted })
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
    const tree = await resolveTree({ ...pom, dependencies, managed: bom.managed }, descriptors)
    if (!tree.ok) files.skip(formatGav(pom), 'unresolvable', tree.error)
    const winners = tree.ok ? tree.value.flatMap(({ winner }) => winner?.dependency ?? []) : []
    const inRepository = winners.filter((each) => each.scope !== 'system' && isValidGav(each))
    await Promise.all(inRepository.map((winner) => this.#fetchFile(winner)))
    return nodes
  }

  async #resolveAsGradle(root: Dependency, project: GradleProject) {
    const { files } = this.#parts
    const selected = await selectedByGradle(this.#parts, root, project)
    const fetch = async (node: Dependency) => {
      const module = await files.module(node)
      if (module === undefined || node.classifier !== '') await this.#fetchFile(node)
      await Promise.all((module?.files ?? []).map((file) => files.require(file)))
    }
    await Promise.all(selected.map(fetch))
    return selected
  }

  #fetchFile(node: Dependency): Promise<void> {
    return once(this.#fetches, `${conflictKey(node)}:${node.version}`, async () => {
      const { files, poms } = this.#parts
      const pom = await poms.of(node)
      const file = fileOf(node)
      if (await files.probe(file)) return
      if (pom?.relocation !== undefined) return
      const isMainJar = file.extension === 'jar' && file.classifier === undefined
      // Without a jar, the packaging names the main file, which may be the POM itself.
      const [extension = 'jar'] = extensionsOf(pom ?? file, pom?.packaging ?? 'jar')
      await files.require(isMainJar ? { ...file, extension } : file)
    })
  }
}
