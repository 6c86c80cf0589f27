import { formatGav, type Gav } from '../model/coordinates.ts'
import { sortVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import type { Dependency } from './dependency.ts'
import type { EffectivePom, EffectivePoms } from './effective-poms.ts'
import type { PomSource } from './pom-source.ts'
import { isAbsolutePath } from './profile-activation.ts'

/** What a dependency tree needs of an artifact's POM (Maven's artifact descriptor). */
export type Descriptor = {
  readonly dependencies: readonly Dependency[]
  readonly relocation: Gav | undefined
  /** Why its dependencies are not known. */
  readonly fault: string | undefined
  /** Why Maven, with a warning, takes the artifact without dependencies. */
  readonly warning: string | undefined
}

export const NO_POM: Descriptor = {
  dependencies: [],
  relocation: undefined,
  fault: undefined,
  warning: undefined,
}

/** The versions that a dependency may get, ascending, and where the next one was relocated to. */
type Candidates = { readonly versions: readonly string[]; readonly relocation?: Gav | undefined }

export type DescriptorSource = Pick<Descriptors, 'of' | 'candidatesFor'>

/** The descriptors and version lists of one resolution; each is read once. */
export class Descriptors {
  readonly #poms: EffectivePoms
  readonly #source: PomSource
  readonly #descriptors = new Map<string, Promise<Descriptor>>()
  readonly #versions = new Map<string, Promise<readonly string[]>>()

  constructor(poms: EffectivePoms, source: PomSource) {
    this.#poms = poms
    this.#source = source
  }

  async of(dependency: Dependency): Promise<Descriptor> {
    if (dependency.scope === 'system') return NO_POM
    const name = formatGav(dependency)
    const known =
      this.#descriptors.get(name) ?? this.#poms.of(dependency).then((it) => describe(name, it))
    this.#descriptors.set(name, known)
    return known
  }

  /**
   * Maven 3 goes up a range until a version is relocated. An artifact that has moved stays away,
   * so the lower versions are only read if the highest one is relocated.
   */
  async candidatesFor(dependency: Dependency): Promise<Candidates> {
    const versions = await this.#versionsOf(dependency)
    const relocationOf = async (version: string) =>
      (await this.of({ ...dependency, version })).relocation
    const highest = versions.at(-1)
    if (highest === undefined || (await relocationOf(highest)) === undefined) return { versions }
    const relocations = await Promise.all(versions.map(relocationOf))
    const first = relocations.findIndex((relocation) => relocation !== undefined)
    return { versions: versions.slice(0, first), relocation: relocations[first] }
  }

  /** Its own version, or the listed ones in its range. */
  async #versionsOf({ groupId, artifactId, version }: Gav): Promise<readonly string[]> {
    const isWithin = parseVersionRange(version)
    if (isWithin === undefined) return [version]
    const exact = /^\[([^,*]+)\]$/.exec(version)?.[1]
    if (exact !== undefined) return [exact.trim()]
    const name = `${groupId}:${artifactId}`
    const listed = this.#versions.get(name) ?? this.#list(groupId, artifactId)
    this.#versions.set(name, listed)
    return (await listed).filter(isWithin)
  }

  async #list(groupId: string, artifactId: string): Promise<readonly string[]> {
    if (!IDENTIFIER.test(groupId) || !IDENTIFIER.test(artifactId)) return []
    return sortVersions((await this.#source.versions?.(groupId, artifactId)) ?? [])
  }
}

const IDENTIFIER = /^[\w.-]+$/

function describe(name: string, pom: EffectivePom | undefined): Descriptor {
  if (pom === undefined) return { ...NO_POM, warning: `${name} has no POM` }
  const { dependencies, relocation, faults } = pom
  if (faults.length > 0) return { ...NO_POM, fault: faults[0] }
  const invalid = dependencies.find(isInvalid)
  if (invalid !== undefined) {
    const where = `${invalid.groupId}:${invalid.artifactId}`
    return { ...NO_POM, warning: `the POM of ${name} declares the invalid dependency ${where}` }
  }
  const isMoved = relocation !== undefined && formatGav(relocation) !== name
  return { ...NO_POM, dependencies, relocation: isMoved ? relocation : undefined }
}

/** What Maven's validator takes for an error even in a POM from a repository. */
function isInvalid({ groupId, artifactId, version, scope, systemPath }: Dependency): boolean {
  const hasValidPath = scope === 'system' ? isAbsolutePath(systemPath) : systemPath === ''
  const hasValidName = IDENTIFIER.test(groupId) && IDENTIFIER.test(artifactId)
  return version === '' || !hasValidName || !hasValidPath
}
