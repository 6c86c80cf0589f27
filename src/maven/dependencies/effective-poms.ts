import { sortVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import { type DeclaredPom, type Licence, parseDeclaredPom } from './declared-pom.ts'
import { type Dependency, managementKey } from './dependency.ts'
import { completed, withParent, withProfiles } from './inheritance.ts'
import { Interpolation } from './interpolation.ts'
import { describeInvalid, formatGav, type Gav, isValidGav, type PomSource } from './pom-source.ts'
import type { SystemProperties } from './profile-activation.ts'

/** A POM with its profiles, parents, properties and imported BOMs applied. */
export type EffectivePom = Gav & {
  readonly packaging: string
  readonly name: string | undefined
  readonly description: string | undefined
  readonly url: string | undefined
  readonly scmUrl: string | undefined
  readonly licences: readonly Licence[]
  readonly parent: Gav | undefined
  /** The BOMs that it and its parents import. */
  readonly imports: readonly Gav[]
  /** The artifact that builds take instead. */
  readonly relocation: Gav | undefined
  /** The direct ones of all scopes, completed by `managed`. */
  readonly dependencies: readonly Dependency[]
  readonly managed: readonly Dependency[]
  /** Clauses that say what could not be read. The rest is then incomplete. */
  readonly faults: readonly string[]
}

/** Longer than any chain of parents, and deeper than any nesting of BOMs. */
const DEPTH_MAX = 20

/** Spring Boot with Spring Cloud imports a hundred, with those that they import. */
const IMPORTS_MAX = 1_000

/**
 * Builds effective POMs in the steps of Maven 3's model builder. Each POM is read once and then
 * remembered, so an instance serves one request.
 */
export class EffectivePoms {
  readonly #source: PomSource
  readonly #system: SystemProperties
  readonly #declared = new Map<string, Promise<DeclaredPom | string | undefined>>()
  readonly #boms = new Map<string, Bom>()

  /** Without `system`, no profile for a JDK or an operating system is active. */
  constructor(source: PomSource, system: SystemProperties = new Map()) {
    this.#source = source
    this.#system = system
  }

  /** Undefined when there is no such POM. Rejects only when the source does. */
  of({ groupId, artifactId, version }: Gav): Promise<EffectivePom | undefined> {
    return this.#build({ groupId, artifactId, version }, [])
  }

  /** `importers` are the POMs through whose imports this one was reached. */
  async #build(gav: Gav, importers: readonly string[]): Promise<EffectivePom | undefined> {
    const own = await this.#read(gav)
    if (own === undefined) return undefined
    const faults = typeof own === 'string' ? [own] : []
    const pom = typeof own === 'string' ? EMPTY : await this.#inherit(own, faults)
    const values = new Interpolation(pom, this.#system)
    const optional = (text: string | undefined) => text && values.text(text)
    const declared = pom.managed.map((each) => values.dependency(each))
    const imports = declared.filter(isImport).map((each) => values.gav(each))
    const imported = await this.#import(imports, [...importers, formatGav(gav)], faults)
    const managed =
      imports.length === 0
        ? declared
        : completed(
            declared.filter((each) => !isImport(each)),
            imported,
          )
    const moved = pom.relocation && values.gav(pom.relocation)
    return {
      ...gav,
      packaging: optional(pom.packaging) ?? 'jar',
      name: optional(pom.name),
      description: optional(pom.description),
      url: optional(pom.url),
      scmUrl: optional(pom.scmUrl),
      licences: pom.licences.map(({ name, url }) => ({ name: optional(name), url: optional(url) })),
      parent: pom.parent,
      imports,
      relocation: moved && {
        groupId: moved.groupId || gav.groupId,
        artifactId: moved.artifactId || gav.artifactId,
        version: moved.version || gav.version,
      },
      dependencies: withManagement(
        pom.dependencies.map((each) => values.dependency(each)),
        managed,
      ),
      managed,
      faults,
    }
  }

  async #inherit(pom: DeclaredPom, faults: string[], depth = 0): Promise<DeclaredPom> {
    if (pom.parent === undefined) return pom
    if (depth >= DEPTH_MAX) {
      faults.push(`the parent ${formatGav(pom.parent)} inherits from itself`)
      return pom
    }
    const gav = await this.#newestIn(pom.parent)
    const parent = (await this.#read(gav)) ?? describeMissing('parent', gav)
    if (typeof parent !== 'string') {
      return withParent({ ...pom, parent: gav }, await this.#inherit(parent, faults, depth + 1))
    }
    faults.push(parent)
    return pom
  }

  /** A parent's version may be a range. */
  async #newestIn(gav: Gav): Promise<Gav> {
    const isWithin = parseVersionRange(gav.version)
    if (isWithin === undefined || !isValidGav({ ...gav, version: '1' })) return gav
    const versions = (await this.#source.versions?.(gav.groupId, gav.artifactId)) ?? []
    return { ...gav, version: sortVersions(versions).findLast(isWithin) ?? gav.version }
  }

  /** What the BOMs manage, in their order. */
  async #import(
    imports: readonly Gav[],
    importers: readonly string[],
    faults: string[],
  ): Promise<readonly Dependency[]> {
    if (imports.length > IMPORTS_MAX) {
      faults.push(`${importers.at(-1)} imports more than ${IMPORTS_MAX} BOMs`)
      return []
    }
    // All are fetched at once, but built in turn, so that each is built once.
    await Promise.all(imports.map((gav) => this.#read(gav)))
    const boms: Bom[] = []
    for (const gav of imports) boms.push(await this.#bom(gav, importers))
    faults.push(...new Set(boms.flatMap((bom) => bom.faults)))
    return boms.flatMap((bom) => bom.managed)
  }

  async #bom(gav: Gav, importers: readonly string[]): Promise<Bom> {
    const name = formatGav(gav)
    if (importers.includes(name) || importers.length > DEPTH_MAX) {
      return { managed: [], faults: [`the BOM ${name} imports itself`] }
    }
    const bom = this.#boms.get(name) ??
      (await this.#build(gav, importers)) ?? { managed: [], faults: [describeMissing('BOM', gav)] }
    this.#boms.set(name, bom)
    return bom
  }

  /** The POM with its active profiles, or why it cannot be read. */
  #read(gav: Gav): Promise<DeclaredPom | string | undefined> {
    const name = formatGav(gav)
    const known = this.#declared.get(name) ?? this.#parse(gav)
    this.#declared.set(name, known)
    return known
  }

  async #parse(gav: Gav): Promise<DeclaredPom | string | undefined> {
    const name = formatGav(gav)
    if (!isValidGav(gav)) return describeInvalid(name)
    const found = await this.#source.pom(gav)
    if (found === undefined) return undefined
    if ('reason' in found) return `${name} is refused: ${found.reason}`
    const pom = parseDeclaredPom(found)
    if (pom.ok) return withProfiles(pom.value, this.#system)
    return `the POM of ${name} cannot be read: ${pom.error.detail.replace(/\.$/, '')}`
  }
}

type Bom = Pick<EffectivePom, 'managed' | 'faults'>

function describeMissing(role: string, gav: Gav): string {
  return `no repository has the ${role} ${formatGav(gav)}`
}

function isImport({ scope, type }: Dependency): boolean {
  return scope === 'import' && type === 'pom'
}

/** Fills in what dependencies leave out. Maven does not manage `optional` here (MNG-1577). */
function withManagement(
  dependencies: readonly Dependency[],
  managed: readonly Dependency[],
): readonly Dependency[] {
  if (dependencies.length === 0) return dependencies
  const rules = Map.groupBy(managed, managementKey)
  return dependencies.map((own) => {
    const all = [own, ...(rules.get(managementKey(own)) ?? [])]
    const first = (field: 'version' | 'scope' | 'systemPath') =>
      all.find((it) => it[field])?.[field]
    return {
      ...own,
      version: first('version') ?? '',
      scope: first('scope') ?? 'compile',
      isOptional: own.isOptional ?? false,
      systemPath: first('systemPath') ?? '',
      exclusions: all.find(({ exclusions }) => exclusions.length > 0)?.exclusions ?? [],
    }
  })
}

/** Stands in for a POM that cannot be read. */
const EMPTY: DeclaredPom = {
  coordinates: { groupId: '', artifactId: '', version: '' },
  parent: undefined,
  packaging: undefined,
  name: undefined,
  description: undefined,
  url: undefined,
  scmUrl: undefined,
  licences: [],
  relocation: undefined,
  profiles: [],
  properties: new Map(),
  dependencies: [],
  managed: [],
}
