import {
  type Dependency,
  type Exclusion,
  includesDependencies,
  isExcluded,
  managementKey,
} from '../dependencies/dependency.ts'
import { type EffectivePom, EffectivePoms } from '../dependencies/effective-poms.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'

/** Levels of dependencies to guess. With one, builds wait much longer. A third gains little. */
const LEVELS = 2

/** Estimates of the memory that a walk needs in addition to its POMs. */
const NAME_BYTES = 1_024
const MANAGED_VERSION_BYTES = 100

/** Limit on the exclusions along a path. Ignoring further ones costs only some wrong guesses. */
const EXCLUSIONS_MAX = 100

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

type WalkSource = {
  /** Returns a POM of the upstream, which it guesses if necessary. */
  pom(gav: Gav): Promise<Uint8Array | undefined>
  isStored(gav: Gav): Promise<boolean>
}

/** Reads the POMs that Maven will request next, a little ahead of a build. */
export class PomWalk {
  readonly #source: WalkSource
  readonly #reserve: (sizeBytes: number) => boolean
  readonly #poms = new EffectivePoms({ pom: (gav) => this.#read(gav) }, undefined, (count) =>
    this.#reserve(count * MANAGED_VERSION_BYTES),
  )
  readonly #visits = new Map<string, Visit>()
  /** Whether the source has supplied a POM, or undefined while it is reading it. */
  readonly #reads = new Map<string, boolean | undefined>()

  /** The walk keeps all that it reads, and stops where `reserve` denies it the memory. */
  constructor(source: WalkSource, reserve: (sizeBytes: number) => boolean) {
    this.#source = source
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
    await this.#visit(gav, { exclusions: [], ...visit, levels: LEVELS }, bytes)
  }

  async #visit(gav: Gav, visit: Visit, bytes?: Uint8Array): Promise<void> {
    const name = formatGav(gav)
    const earlier = this.#visits.get(name)
    if (earlier !== undefined && earlier.levels >= visit.levels) return
    if (!this.#reserve(NAME_BYTES)) return
    this.#visits.set(name, visit)
    // An earlier build has fetched the dependencies of a stored POM.
    if (visit.levels < LEVELS && (await this.#source.isStored(gav))) return
    const pom = await this.#poms.of(gav, bytes)
    if (pom === undefined || visit.levels === 0) return
    const levels = visit.levels - 1
    if (pom.relocation !== undefined) return this.#visit(pom.relocation, { ...visit, levels })
    const managed = visit.managed ?? this.#versionsManagedBy(pom)
    const visiting = pom.dependencies
      .filter((each) => isTransitive(each) && !isExcluded(each, visit.exclusions))
      .map((each) => {
        const version = visit.managed?.get(managementKey(each)) || each.version
        const exclusions = exclusionsBelow(each, visit)
        return this.#visit({ ...each, version }, { levels, exclusions, managed })
      })
    await Promise.all(visiting)
  }

  #versionsManagedBy({ managed }: EffectivePom): ReadonlyMap<string, string> {
    if (!this.#reserve(managed.length * MANAGED_VERSION_BYTES)) return new Map()
    return new Map(managed.map((each) => [managementKey(each), each.version]))
  }

  async #read(gav: Gav): Promise<Uint8Array | undefined> {
    if (!this.#reserve(NAME_BYTES)) return undefined
    const name = formatGav(gav)
    this.#reads.set(name, undefined)
    const bytes = await this.#source.pom(gav)
    this.#reads.set(name, bytes !== undefined)
    return bytes !== undefined && this.#reserve(bytes.length) ? bytes : undefined
  }
}

function isTransitive({ scope, isOptional }: Dependency): boolean {
  return !isOptional && (scope === 'compile' || scope === 'runtime')
}

function exclusionsBelow(dependency: Dependency, { exclusions }: Visit): readonly Exclusion[] {
  if (includesDependencies(dependency)) return [{ groupId: '*', artifactId: '*' }]
  return [...exclusions, ...dependency.exclusions].slice(0, EXCLUSIONS_MAX)
}
