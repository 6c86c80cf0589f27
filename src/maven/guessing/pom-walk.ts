import { PLUGIN_GROUP } from '../dependencies/declared-pom.ts'
import {
  type Dependency,
  type Exclusion,
  fileOf,
  includesDependencies,
  isExcluded,
  managementKey,
} from '../dependencies/dependency.ts'
import { type EffectivePom, EffectivePoms } from '../dependencies/effective-poms.ts'
import { hasGradleMarker } from '../dependencies/gradle-metadata.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'

/** Levels of dependencies to guess. With one, builds wait much longer. A third gains little. */
const LEVELS = 2

/** Estimates of the memory that a walk needs in addition to its POMs. */
const NAME_BYTES = 1_024
const DEPENDENCY_BYTES = 100

/** Limit on the exclusions along a path. Ignoring further ones costs only some wrong guesses. */
const EXCLUSIONS_MAX = 100

/** The plugins that Maven runs to package a jar, without the project naming them. */
const LIFECYCLE_PLUGINS = [
  'maven-resources-plugin',
  'maven-compiler-plugin',
  'maven-surefire-plugin',
  'maven-jar-plugin',
]

/** A POM that was reached as a dependency, or that a build has requested. */
type Visit = {
  readonly levels: number
  readonly exclusions: readonly Exclusion[]
  /**
   * The versions that the first POM on the path manages. Maven applies them below a plugin. Below a
   * framework's library, they are usually those of the BOM that the project imports.
   */
  readonly managed?: ReadonlyMap<string, string>
}

/** What a walk keeps of an effective POM. A POM is visited again as the build comes closer. */
type Links = Pick<EffectivePom, 'relocation' | 'dependencies'> & {
  readonly managed: ReadonlyMap<string, string>
  /** The `LIFECYCLE_PLUGINS` whose versions it sets as a parent. */
  readonly plugins: readonly Gav[]
}

/** The clients that are known to download what they resolve. Bots and scanners read only POMs. */
export type BuildTool = 'maven' | 'gradle'

type WalkSource = {
  /** Returns a POM of the upstream, which it guesses if necessary. */
  pom(gav: Gav): Promise<Uint8Array | undefined>
  guessBesidePom(gav: Gav, extension: 'jar' | 'module'): Promise<void>
  isStored(gav: Gav): Promise<boolean>
}

/** Guesses the files that a build will request next, by reading its POMs a little ahead of it. */
export class PomWalk {
  readonly #source: WalkSource
  readonly #tool: BuildTool | undefined
  readonly #reserve: (sizeBytes: number) => boolean
  readonly #poms = new EffectivePoms({ pom: (gav) => this.#read(gav) }, undefined, (count) =>
    this.#reserve(count * DEPENDENCY_BYTES),
  )
  readonly #visits = new Map<string, Visit>()
  readonly #links = new Map<string, Promise<Links | undefined>>()
  /** Whether the source has supplied a POM, or undefined while it is reading it. */
  readonly #reads = new Map<string, boolean | undefined>()

  /** The walk keeps all that it reads, and stops where `reserve` denies it the memory. */
  constructor(
    source: WalkSource,
    tool: BuildTool | undefined,
    reserve: (sizeBytes: number) => boolean,
  ) {
    this.#source = source
    this.#tool = tool
    this.#reserve = reserve
  }

  /** Continues from a POM that a build has requested. */
  async follow(gav: Gav): Promise<void> {
    const name = formatGav(gav)
    const visit = this.#visits.get(name)
    // `EffectivePoms` remembers a guess that has failed, but the build has fetched that POM now.
    const bytes = this.#reads.get(name) === false ? await this.#source.pom(gav) : undefined
    // A parent or BOM was already evaluated with the properties of the POM that names it.
    if (visit === undefined && bytes === undefined && this.#reads.has(name)) return
    const mayBeProjectParent = this.#tool === 'maven' && visit === undefined
    await Promise.all([
      this.#visit(gav, { exclusions: [], ...visit, levels: LEVELS }, bytes),
      mayBeProjectParent && this.#visitPlugins(gav),
      this.#tool && this.#guessJar(gav, bytes),
    ])
  }

  async #visit(gav: Gav, visit: Visit, bytes?: Uint8Array): Promise<void> {
    const name = formatGav(gav)
    const earlier = this.#visits.get(name)
    if (earlier !== undefined && earlier.levels >= visit.levels) return
    if (!this.#reserve(NAME_BYTES)) return
    this.#visits.set(name, visit)
    // An earlier build has fetched the dependencies of a stored POM.
    if (visit.levels < LEVELS && (await this.#source.isStored(gav))) return
    const known = bytes === undefined ? this.#links.get(name) : undefined
    const evaluating = known ?? this.#evaluate(gav, visit, bytes)
    this.#links.set(name, evaluating)
    const links = await evaluating
    if (links === undefined || visit.levels === 0) return
    const levels = visit.levels - 1
    if (links.relocation !== undefined) return this.#visit(links.relocation, { ...visit, levels })
    const managed = visit.managed ?? links.managed
    const visiting = links.dependencies
      .filter((each) => !isExcluded(each, visit.exclusions))
      .map((each) => {
        const version = visit.managed?.get(managementKey(each)) || each.version
        const exclusions = exclusionsBelow(each, visit)
        return this.#visit({ ...each, version }, { levels, exclusions, managed })
      })
    await Promise.all(visiting)
  }

  /** Maven reads these plugins and their parents one by one. Their dependencies come much later. */
  async #visitPlugins(parent: Gav): Promise<void> {
    const { plugins = [] } = (await this.#links.get(formatGav(parent))) ?? {}
    await Promise.all(plugins.map((each) => this.#visit(each, { levels: 0, exclusions: [] })))
  }

  /** A build requests its jars only when it has all POMs, and needs most of them. */
  async #guessJar(gav: Gav, bytes: Uint8Array | undefined): Promise<void> {
    const pom = await this.#poms.declaredOf(gav, bytes)
    if (pom === undefined || pom.relocation !== undefined) return
    const { extension, classifier } = fileOf({ ...gav, type: pom.packaging ?? 'jar' })
    if (extension === 'jar' && classifier === undefined)
      await this.#source.guessBesidePom(gav, 'jar')
  }

  async #evaluate(gav: Gav, visit: Visit, bytes?: Uint8Array): Promise<Links | undefined> {
    const pom = await this.#poms.of(gav, bytes)
    if (pom === undefined) return undefined
    const dependencies = pom.dependencies.filter(isTransitive)
    if (!this.#reserve(dependencies.length * DEPENDENCY_BYTES)) return undefined
    const managed = visit.managed ?? this.#versionsManagedBy(pom)
    return { relocation: pom.relocation, dependencies, managed, plugins: lifecyclePluginsOf(pom) }
  }

  #versionsManagedBy({ managed }: EffectivePom): ReadonlyMap<string, string> {
    if (!this.#reserve(managed.length * DEPENDENCY_BYTES)) return new Map()
    return new Map(managed.map((each) => [managementKey(each), each.version]))
  }

  async #read(gav: Gav): Promise<Uint8Array | undefined> {
    if (!this.#reserve(NAME_BYTES)) return undefined
    const name = formatGav(gav)
    this.#reads.set(name, undefined)
    const bytes = await this.#source.pom(gav)
    this.#reads.set(name, bytes !== undefined)
    if (bytes === undefined || !this.#reserve(bytes.length)) return undefined
    // The walk does not wait. An error in the store reaches it through its other reads.
    void Promise.allSettled([this.#readParent(gav), this.#guessModule(gav, bytes)])
    return bytes
  }

  /** Starts early, since `EffectivePoms` reads the parents of BOMs one after the other. */
  async #readParent(gav: Gav): Promise<void> {
    const { parent } = (await this.#poms.declaredOf(gav)) ?? {}
    if (parent !== undefined) await this.#poms.declaredOf(parent)
  }

  /** Gradle requests this file right after the POM. */
  async #guessModule(gav: Gav, pom: Uint8Array): Promise<void> {
    if (this.#tool !== 'gradle' || !hasGradleMarker(pom)) return
    await this.#source.guessBesidePom(gav, 'module')
  }
}

function lifecyclePluginsOf({ packaging, plugins }: EffectivePom): readonly Gav[] {
  if (packaging !== 'pom') return []
  const versioned = plugins.filter(({ groupId, version }) => groupId === PLUGIN_GROUP && version)
  return LIFECYCLE_PLUGINS.flatMap((name) => versioned.find((it) => it.artifactId === name) ?? [])
}

function isTransitive({ scope, isOptional }: Dependency): boolean {
  return !isOptional && (scope === 'compile' || scope === 'runtime')
}

function exclusionsBelow(dependency: Dependency, { exclusions }: Visit): readonly Exclusion[] {
  if (includesDependencies(dependency)) return [{ groupId: '*', artifactId: '*' }]
  return [...exclusions, ...dependency.exclusions].slice(0, EXCLUSIONS_MAX)
}
