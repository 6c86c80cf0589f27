/** Collects what a project's builds will request, as far as the POMs of its site can tell. */

import { utf8 } from '../../../base/bytes.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { formatCoordinates, formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { hasBomName } from '../closure/boms.ts'
import { once } from '../closure/closure-files.ts'
import { isAtRuntime } from '../closure/dependency-graph.ts'
import { SUREFIRE } from '../closure/first-uses.ts'
import { gradleRangeOf } from '../closure/gradle-versions.ts'
import { PLUGIN_GROUP } from '../declared-pom.ts'
import { type Dependency, dependencyOn, fileOf } from '../dependency.ts'
import { resolveTree, type TreeRoot } from '../dependency-tree.ts'
import { type DescriptorSource, Descriptors, NO_POM } from '../descriptors.ts'
import { EffectivePoms } from '../effective-poms.ts'
import { mergeByKey } from '../inheritance.ts'
import type { ProjectContext } from '../lists/wanted.ts'
import { isUnknown } from '../needs.ts'
import { isValidGav, type PomSource } from '../pom-source.ts'
import { systemPropertiesOf } from '../profile-activation.ts'
import { DETECTED_PROPERTIES, type Declarations, withManagedVersion } from './declarations.ts'
import { contextOf, type Mentionable } from './project-context.ts'

export type MavenModule = {
  /** The result of `declarationsOf`. */
  readonly variants: readonly Declarations[]
  readonly hasAllParents: boolean
}

/** The versions that a Maven gives to the plugins in `PLUGIN_GROUP`, by artifactId. */
export type DefaultVersions = ReadonlyMap<string, string>

/** Dependency management, which is incomplete while the site lacks a parent or BOM. */
type Management = { readonly managed: readonly Dependency[]; readonly isComplete: boolean }

/** Returns the plugins that the lifecycles `clean` and `default` run for a packaging. */
export function defaultPluginsOf(packaging: string, versions?: DefaultVersions): readonly Gav[] {
  const names = ['clean', 'install', 'deploy']
  if (packaging !== 'pom') names.push('resources', 'compiler', 'surefire', 'jar')
  if (['war', 'ear', 'ejb', 'rar'].includes(packaging)) names.push(packaging)
  if (packaging === 'maven-plugin') names.push('plugin')
  return names.map((name) => {
    const artifactId = `maven-${name}-plugin`
    return { groupId: PLUGIN_GROUP, artifactId, version: versions?.get(artifactId) ?? '' }
  })
}

export class ProjectNeeds {
  /** The lines for the wanted list, including those that the site has. */
  readonly lines = new Set<string>()
  readonly #source: PomSource
  readonly #poms: EffectivePoms
  readonly #descriptors: Descriptors
  readonly #modules = new Map<string, Declarations>()
  readonly #boms = new Map<string, Promise<Management>>()
  readonly #roots = new Map<string, TreeRoot>()
  readonly #resolvedTools = new Set<string>()
  readonly #listedNames = new Set<string>()
  readonly #inexact = new Map<string, Gav>()
  readonly #managers = new Map<string, Gav>()
  readonly #used = new Map<string, Gav>()

  constructor(source: PomSource) {
    const system = new Map([
      ...systemPropertiesOf(CURRENT_JAVA, 'linux', 'x64'),
      ...DETECTED_PROPERTIES,
    ])
    this.#source = source
    this.#poms = new EffectivePoms(source, system)
    this.#descriptors = new Descriptors(this.#poms, source)
  }

  /** Returns the names that have no exact coordinates, and no match at the site. */
  async unresolved(): Promise<readonly string[]> {
    const names = new Set<string>()
    for (const gav of this.#inexact.values()) {
      if (this.#listedNames.has(formatGa(gav))) continue
      const versions = hasValidName(gav)
        ? await this.#source.versions?.(gav.groupId, gav.artifactId)
        : []
      const matches = gradleRangeOf(gav.version) ?? (() => gav.version === '')
      if (!versions?.some(matches)) names.add(formatGa(gav))
    }
    return [...names]
  }

  /** Returns what the projects build under and use, as far as a list may mention it. */
  context(mentionable: Mentionable): Promise<ProjectContext<string>> {
    const foreign = (gavs: Map<string, Gav>) =>
      [...gavs.values()].filter((gav) => !this.#modules.has(formatGav(gav)))
    const found = { under: foreign(this.#managers), uses: foreign(this.#used) }
    return contextOf(found, this.#poms, mentionable)
  }

  /** Adds artifacts that nothing manages. */
  addArtifacts(artifacts: readonly Dependency[]): void {
    for (const each of artifacts) this.#list(each, false)
  }

  /** Adds what a Gradle build declares. The BOMs among these artifacts manage the others. */
  async addGradleBuild(
    artifacts: readonly Dependency[],
    properties: ReadonlyMap<string, string>,
  ): Promise<void> {
    const isBom = (each: Dependency) => each.scope === 'import' || hasBomName(each)
    const imports = artifacts.filter((each) => isBom(each) && isValidGav(each))
    const { managed, isComplete } = await this.#import(
      imports.map((it) => ({ ...it, scope: 'import' })),
    )
    for (const each of artifacts) this.#list(withManagedVersion(each, managed), !isComplete)
    const libraries = artifacts.filter(
      (it) => !isBom(it) && !it.artifactId.endsWith('.gradle.plugin'),
    )
    // Any new library may raise the versions of the others.
    for (const each of libraries) keep(this.#used, withManagedVersion(each, managed))
    for (const bom of properties.size > 0 ? imports : []) {
      const changed = await this.#overriddenIn(bom, properties)
      if (changed.length === 0) continue
      const overridden = mergeByKey(changed, managed)
      const dependencies = libraries.map((it) => withManagedVersion(it, overridden))
      const names = new Set(changed.map(formatGav))
      const root = { dependencies: dependencies.filter(isValidGav), managed: overridden }
      await this.#addTree(root, (it) => names.has(formatGav(it)))
    }
  }

  /**
   * Returns the entries of a BOM that `properties` change. Spring's plugin applies them as a POM
   * that inherits from the BOM would.
   */
  async #overriddenIn(bom: Gav, properties: ReadonlyMap<string, string>) {
    const plain = await this.#poms.of(bom)
    if (plain === undefined) return []
    const xmlOf = (entries: Iterable<readonly [string, string]>) =>
      Array.from(entries, ([name, text]) => `<${name}>${text}</${name}>`).join('')
    const { groupId, artifactId, version } = bom
    const parent = xmlOf(Object.entries({ groupId, artifactId, version }))
    const xml = `<project><parent>${parent}</parent><properties>${xmlOf(properties)}</properties></project>`
    const child = await this.#poms.of(bom, utf8(xml))
    // A property may select another version of an imported BOM.
    for (const missing of child?.faults.flatMap((fault) => fault.missing ?? []) ?? []) {
      this.#list(dependencyOn(missing), false)
      keep(this.#managers, missing)
    }
    const unchanged = new Set(plain.managed.map(formatGav))
    return child?.managed.filter((it) => !unchanged.has(formatGav(it))) ?? []
  }

  /** Adds the modules of a build, which any of the `mavens` may run. */
  async addModules(modules: readonly MavenModule[], mavens: readonly DefaultVersions[]) {
    for (const {
      variants: [main],
    } of modules)
      if (main) this.#modules.set(formatGav(main.gav), main)
    // Most modules and profiles share the lists and entries of their parent.
    const imported = new Map<readonly Dependency[], Management>()
    const [listedAsComplete, listedAsIncomplete] = [new Set<object>(), new Set<object>()]
    for (const { variants, hasAllParents } of modules) {
      for (const declared of variants) {
        const found = imported.get(declared.managed) ?? (await this.#import(declared.managed))
        imported.set(declared.managed, found)
        const { managed, isComplete } = found
        const management = { managed, isComplete: isComplete && hasAllParents }
        const dependencies = declared.dependencies.map((each) => withManagedVersion(each, managed))
        const listed = management.isComplete ? listedAsComplete : listedAsIncomplete
        const pinned = listed.has(declared.pinned)
          ? []
          : declared.pinned.filter((it) => !listed.has(it))
        for (const each of [declared.pinned, ...pinned]) listed.add(each)
        for (const each of [...declared.parents, ...pinned, ...dependencies]) {
          this.#list(each, !management.isComplete)
        }
        for (const parent of declared.parents) keep(this.#managers, parent)
        // A missing parent or BOM may change the versions of what these depend on.
        if (!management.isComplete) for (const each of dependencies) keep(this.#used, each)
        await this.#addPlugins(declared, management, hasAllParents, mavens)
        if (declared === variants[0] && management.isComplete) {
          this.#roots.set(formatGav(declared.gav), { dependencies, managed })
        }
      }
    }
    for (const root of this.#roots.values()) await this.#addTree(root)
  }

  async #addPlugins(
    { packaging, plugins }: Declarations,
    { managed, isComplete }: Management,
    hasAllParents: boolean,
    mavens: readonly DefaultVersions[],
  ): Promise<void> {
    const byName = new Map(plugins.map((plugin) => [formatGa(plugin.artifact), plugin]))
    const used = plugins.filter(({ isUsed }) => isUsed).map(({ artifact }) => artifact)
    for (const gav of [...used, ...defaultPluginsOf(packaging)]) {
      const {
        artifact = dependencyOn(gav),
        dependencies = [],
        configured = [],
      } = byName.get(formatGa(gav)) ?? {}
      const isDefault = artifact.version === '' && artifact.groupId === PLUGIN_GROUP
      const defaults = isDefault ? mavens.flatMap((it) => it.get(artifact.artifactId) ?? []) : []
      for (const version of [artifact.version, ...defaults]) {
        this.#list({ ...artifact, version }, !hasAllParents)
        await this.#addTool({ ...artifact, version }, dependencies)
        // A new test framework needs another provider of the same Surefire.
        if (SUREFIRE.test(formatGa(artifact))) keep(this.#used, { ...artifact, version })
      }
      for (const each of dependencies) this.#list(each, !hasAllParents)
      for (const each of configured) this.#list(withManagedVersion(each, managed), !isComplete)
    }
  }

  /** Adds a plugin's class path. Maven downloads only the jar of a plugin that it does not run. */
  async #addTool(plugin: Gav, added: readonly Dependency[]): Promise<void> {
    const key = [plugin, ...added].map(formatGav).join()
    if (this.#resolvedTools.has(key) || this.#modules.has(formatGav(plugin))) return
    this.#resolvedTools.add(key)
    const pom = await this.#poms.of(plugin)
    if (pom === undefined) return
    const dependencies = mergeByKey(added, pom.dependencies).filter(isAtRuntime)
    await this.#addTree({ dependencies, managed: pom.managed })
  }

  /** Adds the versions that win in this project, which need not have won in any earlier one. */
  async #addTree(root: TreeRoot, isListed = (_: Gav) => true): Promise<void> {
    const descriptors: DescriptorSource = {
      candidatesFor: async (node) =>
        this.#modules.has(formatGav(node))
          ? { versions: [node.version] }
          : this.#descriptors.candidatesFor(node),
      of: async (node) => {
        const module = this.#roots.get(formatGav(node))
        return module
          ? { ...NO_POM, dependencies: module.dependencies }
          : this.#descriptors.of(node)
      },
    }
    const tree = await resolveTree(root, descriptors)
    for (const { winner } of tree.ok ? tree.value : []) {
      if (winner === undefined || !isListed(winner.dependency)) continue
      this.#list(winner.dependency, false)
      const missing = winner.descriptor.fault?.missing
      if (missing) this.#list(dependencyOn(missing), false)
    }
  }

  /** Replaces imports with the rules of their BOMs. `importers` ends cycles among the modules. */
  async #import(
    declared: readonly Dependency[],
    importers: readonly string[] = [],
  ): Promise<Management> {
    const rules: (readonly Dependency[])[] = [declared.filter(({ scope }) => scope !== 'import')]
    let isComplete = true
    for (const bom of declared.filter(({ scope }) => scope === 'import')) {
      const name = formatGav(bom)
      if (importers.includes(name)) continue
      const module = this.#modules.get(name)
      const imported = await (module
        ? this.#import(module.managed, [...importers, name])
        : once(this.#boms, name, () => this.#readBom(bom)))
      rules.push(imported.managed)
      isComplete &&= imported.isComplete
    }
    return { managed: mergeByKey([], rules.flat()), isComplete }
  }

  async #readBom(bom: Gav): Promise<Management> {
    keep(this.#managers, bom)
    const pom = await this.#poms.of(bom)
    const missing = pom?.faults.flatMap((fault) => fault.missing ?? []) ?? [bom]
    for (const each of missing) this.#list(dependencyOn(each), false)
    return { managed: pom?.managed ?? [], isComplete: missing.length === 0 }
  }

  #list(artifact: Dependency, mayBeManaged: boolean): void {
    if (artifact.scope === 'system' || this.#modules.has(formatGav(artifact))) return
    const isNamed = hasValidName(artifact)
    const version = artifact.version.replace(/^\[([^,]+)\]$/, '$1')
    const isExact = !isUnknown(version) && gradleRangeOf(version) === undefined
    if (isNamed && isExact) {
      const file = fileOf({ ...artifact, version })
      const line = formatCoordinates(file)
      this.lines.add(file.extension === 'pom' || line.includes('${') ? formatGav(file) : line)
    } else if (isNamed && isUnknown(version) && mayBeManaged) {
      this.lines.add(formatGa(artifact))
    } else {
      this.#inexact.set(formatGav(artifact), artifact)
      return
    }
    this.#listedNames.add(formatGa(artifact))
  }
}

function keep(gavs: Map<string, Gav>, { groupId, artifactId, version }: Gav): void {
  const gav = { groupId, artifactId, version }
  gavs.set(formatGav(gav), gav)
}

function hasValidName(gav: Gav): boolean {
  return isValidGav({ ...gav, version: '1' })
}
