import { formatGa, formatGav, type Gav } from '../model/coordinates.ts'
import { sortVersions } from '../model/version.ts'
import { parseVersionRange } from '../model/version-range.ts'
import type { Dependency } from './dependency.ts'
import type { EffectivePom, EffectivePoms, PomFault } from './effective-poms.ts'
import type { PomSource } from './pom-source.ts'
import { isAbsolutePath } from './profile-activation.ts'

/** The parts of an artifact's POM that a dependency tree needs (Maven's artifact descriptor). */
export type Descriptor = {
  readonly dependencies: readonly Dependency[]
  readonly managed: readonly Dependency[]
  readonly relocation: Gav | undefined
  /** The reason why the dependencies cannot be determined. */
  readonly fault: PomFault | undefined
  /** The reason why Maven would print a warning and use the artifact without its dependencies. */
  readonly warning: string | undefined
  /** Whether `warning` is about a POM that no repository has. */
  readonly isMissing?: boolean
}

export const NO_POM: Descriptor = {
  dependencies: [],
  managed: [],
  relocation: undefined,
  fault: undefined,
  warning: undefined,
}

/**
 * A dependency's candidate versions in ascending order, and the relocation target of the next
 * higher version, if any.
 */
type Candidates = {
  readonly versions: readonly string[]
  readonly relocation?: Gav | undefined
  /** Maven 4's candidates, if they differ: it tries the highest version first. */
  readonly inMaven4?: Candidates
}

export type DescriptorSource = Pick<Descriptors, 'of' | 'candidatesFor'>

/** Reads and caches the descriptors and version lists for one resolution. */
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
    const descriptor =
      this.#descriptors.get(name) ??
      this.#poms.of(dependency).then((pom) => toDescriptor(name, pom))
    this.#descriptors.set(name, descriptor)
    return descriptor
  }

  /**
   * Returns the candidate versions of a dependency. Maven 3 tries the versions of a range in
   * ascending order, and stops at the first relocated version. To read fewer POMs, this assumes
   * that no version is relocated unless the highest version is.
   */
  async candidatesFor(dependency: Dependency): Promise<Candidates> {
    const versions = await this.#matchingVersions(dependency)
    const readRelocation = async (version: string) =>
      (await this.of({ ...dependency, version })).relocation
    const highest = versions.at(-1)
    if (highest === undefined || (await readRelocation(highest)) === undefined) return { versions }
    const relocations = await Promise.all(versions.map(readRelocation))
    const first = relocations.findIndex((relocation) => relocation !== undefined)
    const inMaven4 = { versions: [], relocation: relocations.at(-1) }
    return { versions: versions.slice(0, first), relocation: relocations[first], inMaven4 }
  }

  /** Returns the exact version, or the listed versions that match the range. */
  async #matchingVersions({ groupId, artifactId, version }: Gav): Promise<readonly string[]> {
    const isWithin = parseVersionRange(version)
    if (isWithin === undefined) return [version]
    const exact = /^\[([^,*]+)\]$/.exec(version)?.[1]
    if (exact !== undefined) return [exact.trim()]
    const name = formatGa({ groupId, artifactId })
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

function toDescriptor(name: string, pom: EffectivePom | undefined): Descriptor {
  if (pom === undefined) return { ...NO_POM, warning: `${name} has no POM`, isMissing: true }
  const { dependencies, managed, relocation, faults } = pom
  if (faults.length > 0) return { ...NO_POM, fault: faults[0] }
  const invalid = dependencies.find(isInvalid)
  if (invalid !== undefined) {
    const invalidName = formatGa(invalid)
    return {
      ...NO_POM,
      warning: `the POM of ${name} declares the invalid dependency ${invalidName}`,
    }
  }
  const isRelocated = relocation !== undefined && formatGav(relocation) !== name
  return { ...NO_POM, dependencies, managed, relocation: isRelocated ? relocation : undefined }
}

/** Reports whether Maven's validator rejects the dependency even in a POM from a repository. */
function isInvalid({ groupId, artifactId, version, scope, systemPath }: Dependency): boolean {
  const hasValidPath = scope === 'system' ? isAbsolutePath(systemPath) : systemPath === ''
  const hasValidName = IDENTIFIER.test(groupId) && IDENTIFIER.test(artifactId)
  return version === '' || !hasValidName || !hasValidPath
}
