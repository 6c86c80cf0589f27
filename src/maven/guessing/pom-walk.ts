import {
  type Dependency,
  type Exclusion,
  includesDependencies,
  isExcluded,
} from '../dependencies/dependency.ts'
import { EffectivePoms } from '../dependencies/effective-poms.ts'
import { formatGav, type Gav } from '../model/coordinates.ts'

/** Levels of dependencies to guess. A third wastes more requests, and saves builds no time. */
const LEVELS = 2

/** The estimated memory for remembering a name, and for each exclusion that applies to it. */
const NAME_BYTES = 512
const EXCLUSION_BYTES = 8

/** A POM that was reached as a dependency, or that a build has requested. */
type Visit = { readonly levels: number; readonly exclusions: readonly Exclusion[] }

type WalkSource = {
  /** Returns a POM of the upstream, which it guesses if necessary. */
  pom(gav: Gav): Promise<Uint8Array | undefined>
  isStored(gav: Gav): Promise<boolean>
}

/** Reads the POMs that Maven will request next, a little ahead of a build. */
export class PomWalk {
  readonly #source: WalkSource
  readonly #reserve: (sizeBytes: number) => boolean
  readonly #poms = new EffectivePoms({ pom: (gav) => this.#read(gav) })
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
    await this.#visit(gav, { levels: LEVELS, exclusions: visit?.exclusions ?? [] }, bytes)
  }

  async #visit(gav: Gav, visit: Visit, bytes?: Uint8Array): Promise<void> {
    const name = formatGav(gav)
    const earlier = this.#visits.get(name)
    if (earlier !== undefined && earlier.levels >= visit.levels) return
    if (!this.#reserve(NAME_BYTES + visit.exclusions.length * EXCLUSION_BYTES)) return
    this.#visits.set(name, visit)
    // An earlier build has fetched the dependencies of a stored POM.
    if (visit.levels < LEVELS && (await this.#source.isStored(gav))) return
    const pom = await this.#poms.of(gav, bytes)
    if (pom === undefined || visit.levels === 0) return
    const levels = visit.levels - 1
    if (pom.relocation !== undefined) return this.#visit(pom.relocation, { ...visit, levels })
    const visiting = pom.dependencies
      .filter((each) => isTransitive(each) && !isExcluded(each, visit.exclusions))
      .map((each) => this.#visit(each, { levels, exclusions: exclusionsBelow(each, visit) }))
    await Promise.all(visiting)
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
  return dependency.exclusions.length === 0 ? exclusions : [...exclusions, ...dependency.exclusions]
}
