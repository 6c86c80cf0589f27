import { concurrently } from '../../base/concurrently.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'
import { sortVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import { Budget, OverBudget } from './budget.ts'
import {
  type DeclaredPom,
  EMPTY_POM,
  type Licence,
  type Profile,
  parseDeclaredPom,
} from './declared-pom.ts'
import type { Dependency } from './dependency.ts'
import {
  countEntries,
  type InheritedPom,
  withParent,
  withProfiles,
  withSections,
} from './inheritance.ts'
import { Interpolation } from './interpolation.ts'
import {
  declareManagement,
  type Management,
  NO_MANAGEMENT,
  withImports,
  withManagement,
  withSharedManaged,
} from './management.ts'
import { describeInvalid, isValidGav, type PomSource } from './pom-source.ts'
import type { Project, SystemProperties } from './profile-activation.ts'
import { sharedResults } from './shared-results.ts'

/** A POM with its profiles, parents, properties and imported BOMs applied. */
export type EffectivePom = Gav & {
  readonly packaging: string
  readonly name: string | undefined
  readonly description: string | undefined
  readonly url: string | undefined
  readonly scmUrl: string | undefined
  readonly licences: readonly Licence[]
  readonly inherited: DeclaredPom['inherited']
  readonly parent: Gav | undefined
  /** The BOMs that this POM and its parents import. */
  readonly imports: readonly Gav[]
  /** The relocation target, which builds use instead of this artifact. */
  readonly relocation: Gav | undefined
  /** Direct dependencies of all scopes, with `managed` applied. */
  readonly dependencies: readonly Dependency[]
  readonly managed: readonly Dependency[]
  /** Plugins, their dependencies, and build extensions. Only `variantsOf` finds all of them. */
  readonly plugins: readonly Gav[]
  /**
   * Coordinates of all POMs that contributed: this POM, its parents, and BOMs at any depth. A
   * parent selected by a version range is listed with both the range and the selected version.
   */
  readonly sources: ReadonlySet<string>
  /** The POMs that could not be read. If there are any, the other fields are incomplete. */
  readonly faults: readonly PomFault[]
}

export type PomFault = {
  /** A clause for error messages. */
  readonly detail: string
  /** The parent or BOM that no repository has. Absent if a POM exists but is unusable. */
  readonly missing?: Gav
  /** Set if the POM's own declarations were not all evaluated, whatever its parents are. */
  readonly isOwn?: true
}

/** Depth limit for parent chains and nested BOM imports. Real projects stay below it. */
const DEPTH_MAX = 20

/**
 * Limit on BOM imports per POM. Spring Boot with Spring Cloud has about a hundred, including nested
 * imports.
 */
const IMPORTS_MAX = 1_000

/** All variants of a POM share this many budgets: enough for 400 profiles over a BOM of 10,000. */
const VARIANT_BUDGETS = 5

/** Number of imported BOMs that are read concurrently. */
const READ_CONCURRENCY = 16

/**
 * A POM with its active profiles applied, an error message if it cannot be read, or undefined if it
 * does not exist.
 */
type Parsed = DeclaredPom | string | undefined

/** `declared` is the POM before its profiles were applied as a library's. */
type ReadPom = { readonly pom: Parsed; readonly sizeBytes: number; readonly declared?: DeclaredPom }

/** State collected while one effective POM is built. Imported BOMs share the budget. */
type BuildState = {
  readonly budget: Budget
  readonly faults: PomFault[]
  readonly sources: Set<string>
  readonly project?: Project | undefined
}

/**
 * Builds effective POMs with the same steps as Maven 3's model builder. An instance asks its source
 * only once for each POM, so use one instance per request. Instances share the work that depends
 * only on the POMs' content (see `shared-results.ts`).
 */
export class EffectivePoms {
  readonly #source: PomSource
  readonly #system: SystemProperties
  readonly #declared = new Map<string, Promise<ReadPom>>()
  readonly #boms = new Map<string, Bom>()
  readonly #mayKeep: (managedCount: number) => boolean

  /**
   * Without `system`, no profile is activated by JDK or operating system. `mayKeep` can limit the
   * BOMs in the cache: a POM counts as too large if it rejects one of its BOMs.
   */
  constructor(
    source: PomSource,
    system: SystemProperties = new Map(),
    mayKeep: (managedCount: number) => boolean = () => true,
  ) {
    this.#mayKeep = mayKeep
    this.#source = source
    this.#system = system
  }

  /**
   * Returns the effective POM, or undefined if there is no such POM. Rejects only if the source
   * rejects. If `bytes` is given, it is used as the POM and is not cached, and the source supplies
   * only parents and BOMs.
   */
  async of(gav: Gav, bytes?: Uint8Array): Promise<EffectivePom | undefined> {
    return this.#resolveRoot(gav, await this.#readRoot(gav, bytes))
  }

  /** Returns the POM as it is written, without waiting for its parents and BOMs. */
  async declaredOf(gav: Gav, bytes?: Uint8Array): Promise<DeclaredPom | undefined> {
    return (await this.#readRoot(gav, bytes)).declared
  }

  /** Returns the effective POM as the project's own build sees it, and not as a dependency. */
  async ofProject(gav: Gav): Promise<EffectivePom | undefined> {
    const read = await this.#readRoot(gav, undefined)
    const project = { packaging: read.declared?.packaging ?? 'jar' }
    return this.#resolveRoot(gav, this.#within(project, read), project)
  }

  #within(project: Project | undefined, read: ReadPom): ReadPom {
    if (project === undefined || read.declared === undefined) return read
    return { ...read, pom: withProfiles(read.declared, this.#system, project) }
  }

  /**
   * Returns the result of `of`, followed by a variant for each inactive profile that declares
   * properties, dependencies or plugin versions, because another build may activate that profile.
   * Returns an empty list if there is no such POM.
   */
  async variantsOf(gav: Gav, bytes?: Uint8Array): Promise<readonly EffectivePom[]> {
    const read = await this.#readRoot(gav, bytes, true)
    const base = await this.#resolveRoot(gav, read)
    if (base === undefined) return []
    const variants = [base]
    const withFault = (detail: string) =>
      variants.with(0, { ...base, faults: [...base.faults, { detail, isOwn: true }] })
    if (base.faults.some(({ isOwn }) => isOwn)) return variants
    const budget = new Budget(VARIANT_BUDGETS)
    try {
      const own = chargeBudget(budget, gav, read)
      if (typeof own !== 'object') return variants
      const pom = await this.#inherit(own, newBuild(gav, budget))
      for (const profile of pom.profiles.filter(mayChangeReferences)) {
        const variant = withSections(pom, [{ ...profile, managed: [] }])
        budget.spend('dependencies and properties', countEntries(variant) + profile.managed.length)
        variants.push(await this.#complete(gav, variant, newBuild(gav, budget), profile))
      }
      const error = own.pluginError
      return error ? withFault(cannotRead(`the plugins of ${formatGav(gav)}`, error)) : variants
    } catch (cause) {
      if (!(cause instanceof OverBudget)) throw cause
      return withFault(
        `the POM of ${formatGav(gav)} and its profiles are too large: ${cause.message} in total`,
      )
    }
  }

  async #resolveRoot(
    { groupId, artifactId, version }: Gav,
    read: ReadPom,
    project?: Project,
  ): Promise<EffectivePom | undefined> {
    const gav = { groupId, artifactId, version }
    try {
      const budget = new Budget()
      const own = chargeBudget(budget, gav, read)
      if (own === undefined) return undefined
      return await this.#resolve(gav, own, { ...newBuild(gav, budget), project })
    } catch (cause) {
      if (!(cause instanceof OverBudget)) throw cause
      const fault = `the POM of ${formatGav(gav)} and its parents and BOMs are too large: ${cause.message} in total`
      return this.#resolve(gav, fault, newBuild(gav, new Budget()))
    }
  }

  async #resolve(gav: Gav, own: DeclaredPom | string, build: BuildState): Promise<EffectivePom> {
    if (typeof own === 'string') build.faults.push({ detail: own, isOwn: true })
    const pom = typeof own === 'string' ? EMPTY_POM : await this.#inherit(own, build)
    return this.#complete(gav, pom, build)
  }

  /** Finishes a POM after inheritance: interpolates its properties and imports its BOMs. */
  async #complete(
    gav: Gav,
    pom: InheritedPom,
    build: BuildState,
    profile?: Profile,
  ): Promise<EffectivePom> {
    const interpolation = new Interpolation(pom, this.#system, build.budget)
    const interpolate = (text: string | undefined) => text && interpolation.text(text)
    const declared = declareManagement(pom, interpolation, profile)
    const { imports } = declared
    const management = withImports(declared, await this.#import(imports, [formatGav(gav)], build))
    const relocated = pom.relocation && interpolation.gav(pom.relocation)
    return {
      ...gav,
      packaging: interpolate(pom.packaging) ?? 'jar',
      name: interpolate(pom.name),
      description: interpolate(pom.description),
      url: interpolate(pom.url),
      scmUrl: interpolate(pom.scmUrl),
      licences: pom.licences.map(({ name, url }) => ({
        name: interpolate(name),
        url: interpolate(url),
      })),
      inherited: pom.inherited,
      parent: pom.parent,
      imports,
      relocation: relocated && {
        groupId: relocated.groupId || gav.groupId,
        artifactId: relocated.artifactId || gav.artifactId,
        version: relocated.version || gav.version,
      },
      dependencies: withManagement(
        pom.dependencies.map((each) => interpolation.dependency(each)),
        management,
      ),
      managed: management.managed,
      plugins: pom.plugins.map((each) => interpolation.gav(each)),
      sources: build.sources,
      faults: distinct(build.faults),
    }
  }

  async #inherit(pom: DeclaredPom, build: BuildState, depth = 0): Promise<InheritedPom> {
    const { budget, faults, sources } = build
    budget.spend('dependencies and properties', countEntries(pom))
    if (pom.parent === undefined) return pom
    if (depth >= DEPTH_MAX) {
      faults.push({ detail: `the parent ${formatGav(pom.parent)} inherits from itself` })
      return pom
    }
    const gav = await this.#resolveParentRange(pom.parent)
    const parent = await this.#read(gav, budget, build.project)
    if (typeof parent !== 'object') {
      faults.push(parent === undefined ? missingPom('parent', gav) : { detail: parent })
      return pom
    }
    sources.add(formatGav(pom.parent)).add(formatGav(gav))
    return withParent({ ...pom, parent: gav }, await this.#inherit(parent, build, depth + 1))
  }

  /** Resolves a parent's version range to the newest matching version. */
  async #resolveParentRange(gav: Gav): Promise<Gav> {
    const isWithin = parseVersionRange(gav.version)
    if (isWithin === undefined) return gav
    // The placeholder version limits the check to the groupId and artifactId.
    if (!isValidGav({ ...gav, version: '1' })) return gav
    const versions = (await this.#source.versions?.(gav.groupId, gav.artifactId)) ?? []
    return { ...gav, version: sortVersions(versions).findLast(isWithin) ?? gav.version }
  }

  /** Returns the management of each BOM. `importers` is the chain of POMs that led to them. */
  async #import(
    imports: readonly Gav[],
    importers: readonly string[],
    { budget, faults, sources }: BuildState,
  ): Promise<readonly Management[]> {
    if (imports.length > IMPORTS_MAX) {
      faults.push({ detail: `${importers.at(-1)} imports more than ${IMPORTS_MAX} BOMs` })
      return []
    }
    // Fetch the BOMs concurrently, but build them sequentially, so that each is built only once.
    await concurrently(imports, READ_CONCURRENCY, async (gav) => {
      await this.#read(gav, budget)
    })
    const all: Management[] = []
    for (const gav of imports) {
      const bom = await this.#bom(gav, importers, budget)
      const entries = bom.management.managed.length + bom.sources.size + bom.faults.length
      budget.spend('dependencies and properties', entries)
      budget.spend('characters of text', bom.management.keysLength)
      all.push(bom.management)
      for (const source of bom.sources) sources.add(source)
      faults.push(...bom.faults)
    }
    return all
  }

  async #bom(gav: Gav, importers: readonly string[], budget: Budget): Promise<Bom> {
    const name = formatGav(gav)
    if (importers.includes(name) || importers.length > DEPTH_MAX) {
      return failedBom({ detail: `the BOM ${name} imports itself` })
    }
    const cached = this.#boms.get(name)
    if (cached !== undefined) return cached
    const bom = await this.#buildBom(gav, [...importers, name], budget)
    const isKept = this.#boms.has(name) || this.#mayKeep(bom.management.managed.length)
    if (!isKept) throw new OverBudget('too many managed dependencies')
    this.#boms.set(name, bom)
    return bom
  }

  async #buildBom(gav: Gav, importers: readonly string[], budget: Budget): Promise<Bom> {
    const own = await this.#read(gav, budget)
    if (own === undefined) return failedBom(missingPom('BOM', gav))
    const build = newBuild(gav, budget)
    if (typeof own === 'string') return { ...failedBom({ detail: own }), sources: build.sources }
    const pom = await this.#inherit(own, build)
    const declared = declareManagement(pom, new Interpolation(pom, this.#system, budget))
    const management = withImports(declared, await this.#import(declared.imports, importers, build))
    return { management, sources: build.sources, faults: distinct(build.faults) }
  }

  async #read(gav: Gav, budget: Budget, project?: Project): Promise<Parsed> {
    return chargeBudget(budget, gav, this.#within(project, await this.#readCached(gav)))
  }

  #readRoot(
    { groupId, artifactId, version }: Gav,
    bytes: Uint8Array | undefined,
    needsPlugins = false,
  ): Promise<ReadPom> {
    // Callers pass dependencies, whose classifier must not become part of the POM's path.
    const gav = { groupId, artifactId, version }
    return bytes === undefined ? this.#readCached(gav) : this.#fetch(gav, bytes, needsPlugins)
  }

  #readCached(gav: Gav): Promise<ReadPom> {
    const name = formatGav(gav)
    const reading = this.#declared.get(name) ?? this.#fetch(gav)
    this.#declared.set(name, reading)
    return reading
  }

  async #fetch(gav: Gav, bytes?: Uint8Array, needsPlugins = false): Promise<ReadPom> {
    const name = formatGav(gav)
    if (!isValidGav(gav)) return { pom: describeInvalid(name), sizeBytes: 0 }
    const found = bytes ?? (await this.#source.pom(gav))
    if (found === undefined) return { pom: undefined, sizeBytes: 0 }
    if ('reason' in found) {
      return { pom: `${name} cannot be downloaded: ${found.reason}`, sizeBytes: 0 }
    }
    const parse = () => parseDeclaredPom(found, needsPlugins)
    // A POM that the caller supplies is one of thousands of versions, and is rarely needed again.
    const parsed = bytes === undefined ? sharedResults.parsed('pom', found, parse) : parse()
    const sizeBytes = found.length
    if (!parsed.ok) return { pom: cannotRead(`the POM of ${name}`, parsed.error), sizeBytes }
    const declared = bytes ? withSharedManaged(parsed.value) : parsed.value
    return { pom: withProfiles(declared, this.#system), sizeBytes, declared }
  }
}

function cannotRead(subject: string, { detail }: { readonly detail: string }): string {
  return `${subject} cannot be read: ${detail.replace(/\.$/, '')}`
}

function chargeBudget(budget: Budget, gav: Gav, { pom, sizeBytes }: ReadPom): Parsed {
  budget.spendOnPom(formatGav(gav), sizeBytes)
  return pom
}

type Bom = Pick<EffectivePom, 'sources' | 'faults'> & { readonly management: Management }

function failedBom(fault: PomFault): Bom {
  return { management: NO_MANAGEMENT, sources: new Set(), faults: [fault] }
}

function newBuild(gav: Gav, budget: Budget): BuildState {
  return { budget, faults: [], sources: new Set([formatGav(gav)]) }
}

function distinct(faults: readonly PomFault[]): readonly PomFault[] {
  return [...new Map(faults.map((fault) => [fault.detail, fault])).values()]
}

function mayChangeReferences({ properties, dependencies, managed, plugins }: Profile): boolean {
  const versioned = plugins.filter(({ version }) => version !== '')
  return properties.size + dependencies.length + managed.length + versioned.length > 0
}

function missingPom(role: 'parent' | 'BOM', gav: Gav): PomFault {
  return { detail: `no repository has the ${role} ${formatGav(gav)}`, missing: gav }
}
