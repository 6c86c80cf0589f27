import {
  artifactPath,
  type Coordinates,
  formatCoordinates,
  formatGav,
  type Gav,
  parseCoordinates,
} from '../../model/coordinates.ts'
import { METADATA_FILE } from '../../model/layout.ts'
import { parseMetadataHint } from '../../model/metadata/metadata-hint.ts'
import { sortVersions } from '../../model/version.ts'
import { decodeXml } from '../../model/xml.ts'
import { type Dependency, dependencyOn, fileOf } from '../dependency.ts'
import type { Descriptor } from '../descriptors.ts'
import { hasGradleMarker } from '../gradle-metadata.ts'
import { type Constraint, type JvmVariants, jvmVariantsOf } from '../gradle-module.ts'
import { rangeOf } from '../needs.ts'
import { describeInvalid, isValidGav, type PomSource, type Withheld } from '../pom-source.ts'
import { nodeKey } from './dependency-graph.ts'
import { gradleRangeOf, highestForGradle } from './gradle-versions.ts'

/**
 * The repository from which a closure is fetched. Undefined means that a file does not exist. A
 * method rejects if it cannot tell, and so does the closure.
 */
export type ClosureRepository = {
  read(path: string): Promise<Uint8Array | Withheld | undefined>
  /** Fetches a file whose content the closure does not need. */
  fetch(path: string): Promise<true | Withheld | undefined>
  /** Reads a file without making it a part of the closure. */
  peek(path: string): Promise<Uint8Array | Withheld | undefined>
  /** Reads an entry of a jar. */
  readInJar(path: string, entry: RegExp): Promise<Uint8Array | undefined>
}

/** A part of the closure that could not be fetched. */
export type Skipped = {
  readonly name: string
  readonly kind: 'missing' | 'blocked' | 'unresolvable'
  readonly reason: string
}

/** Requests each file of a closure once, with its signature, and keeps track of the failures. */
export class ClosureFiles implements PomSource {
  readonly #repository: ClosureRepository
  readonly #skipped = new Map<string, Skipped>()
  readonly #poms = new Map<string, ReturnType<PomSource['pom']>>()
  readonly #modules = new Map<string, Uint8Array>()
  readonly #variants = new Map<string, JvmVariants | undefined>()
  readonly #entries = new Map<string, Promise<Uint8Array>>()
  readonly #peeks = new Map<string, ReturnType<PomSource['pom']>>()
  readonly #versions = new Map<string, Promise<readonly string[]>>()
  readonly #exactVersions = new Map<string, Promise<string | undefined>>()
  readonly #withOsProfiles = new Set<string>()
  readonly #reads = new Map<string, ReturnType<ClosureRepository['read']>>()
  readonly #fetches = new Map<string, ReturnType<ClosureRepository['fetch']>>()

  constructor(repository: ClosureRepository) {
    this.#repository = repository
  }

  get skipped(): readonly Skipped[] {
    return [...this.#skipped.values()]
  }

  skip(name: string, kind: Skipped['kind'], reason: string): void {
    if (!this.#skipped.has(name)) this.#skipped.set(name, { name, kind, reason })
  }

  /** Reports a version whose dependencies are unknown. */
  reportFault(gav: Gav, { fault, warning }: Descriptor): void {
    const reason = fault?.detail ?? warning
    if (reason !== undefined) this.skip(formatGav(gav), 'unresolvable', reason)
  }

  pom({ groupId, artifactId, version }: Gav): ReturnType<PomSource['pom']> {
    const gav = { groupId, artifactId, version }
    return once(this.#poms, formatGav(gav), async () => {
      const pom = await this.#read({ ...gav, extension: 'pom' })
      if (!(pom instanceof Uint8Array)) {
        this.#report(formatGav(gav), pom, 'its POM')
        return pom
      }
      if (hasGradleMarker(pom)) await this.#readModule(gav)
      if (decodeXml(pom).includes('<os>')) this.#withOsProfiles.add(formatGav(gav))
      return pom
    })
  }

  /** Reads a POM that the closure consults, and that no build asks for on its account. */
  unrecordedPom({ groupId, artifactId, version }: Gav): ReturnType<PomSource['pom']> {
    const path = artifactPath({ groupId, artifactId, version, extension: 'pom' })
    return once(this.#peeks, path, () => this.#repository.peek(path))
  }

  /** Reads an entry of a version's jar. It is empty if there is none. */
  readInJar(gav: Gav, entry: RegExp): Promise<Uint8Array> {
    const path = artifactPath(fileOf(dependencyOn(gav)))
    return once(this.#entries, `${path} ${entry}`, async () => {
      return (await this.#repository.readInJar(path, entry)) ?? new Uint8Array()
    })
  }

  /** Reports whether a guessed version has a POM. If not, it does not count as skipped. */
  async exists({ groupId, artifactId, version }: Gav): Promise<boolean> {
    const gav = { groupId, artifactId, version }
    return isValidGav(gav) && (await this.#read({ ...gav, extension: 'pom' })) !== undefined
  }

  /** Reports whether a POM that was read has profiles for operating systems. */
  hasOsProfiles(name: string): boolean {
    return this.#withOsProfiles.has(name)
  }

  /** Returns what Gradle reads instead of the POM, if the version has module metadata. */
  async module(node: Dependency): Promise<JvmVariants | undefined> {
    if (isValidGav(node)) await this.pom(node)
    const bytes = this.#modules.get(formatGav(node))
    return bytes && once(this.#variants, nodeKey(node), () => jvmVariantsOf(node, bytes))
  }

  versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    const path = `${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`
    return once(this.#versions, path, async () => {
      const bytes = await this.#repository.read(path)
      const metadata = bytes instanceof Uint8Array ? parseMetadataHint(bytes) : undefined
      return metadata?.ok ? sortVersions(metadata.value.versions) : []
    })
  }

  /** Returns the version itself, or the highest one in its range. Reports it if there is none. */
  exactVersion(gav: Constraint, tool: 'maven' | 'gradle'): Promise<string | undefined> {
    return once(this.#exactVersions, `${tool} ${formatGav(gav)} ${gav.rejects ?? ''}`, () =>
      this.#select(gav, tool === 'gradle'),
    )
  }

  async #select(gav: Constraint, isGradle: boolean): Promise<string | undefined> {
    const name = formatGav(gav)
    const pinned = /^\[([^,*]+)\]$/.exec(gav.version)?.[1]?.trim()
    const isWithin = isGradle ? gradleRangeOf(gav.version) : rangeOf(gav.version)
    let version: string | undefined = pinned ?? gav.version
    // The placeholder version limits the check to the groupId and artifactId.
    if (!pinned && isWithin && isValidGav({ ...gav, version: '1' })) {
      const matches = (await this.versions(gav.groupId, gav.artifactId)).filter(isWithin)
      version = isGradle ? highestForGradle(matches, gav.rejects) : matches.at(-1)
    }
    if (version === undefined) this.skip(name, 'missing', 'no version matches')
    else if (isValidGav({ ...gav, version })) return version
    else this.skip(name, 'unresolvable', describeInvalid(name))
    return undefined
  }

  /** Fetches a file that builds need, and reports it if it is missing. */
  async require(file: Coordinates): Promise<void> {
    if (!(await this.probe(file))) this.#report(formatCoordinates(file), undefined)
  }

  /** Fetches a file that need not exist. Returns whether it was fetched. */
  async probe(file: Coordinates): Promise<boolean> {
    const name = formatCoordinates(file)
    if (name.includes('${') || !parseCoordinates(name).ok) {
      this.skip(name, 'unresolvable', 'its name is invalid, or depends on a property of the build')
      return false
    }
    const path = artifactPath(file)
    const found = await this.#fetch(path)
    if (found === true) await this.#fetch(`${path}.asc`)
    else if (found !== undefined) this.#report(name, found)
    return found === true
  }

  /** Fetches the metadata in which Maven looks up a prefix such as `jacoco:`. */
  async fetchPluginPrefixes({ groupId }: Gav): Promise<void> {
    await this.#fetch(`${groupId.replaceAll('.', '/')}/${METADATA_FILE}`)
  }

  async #readModule(gav: Gav): Promise<void> {
    const file = { ...gav, extension: 'module' }
    const bytes = await this.#read(file)
    // Without the file, Gradle uses the POM.
    if (bytes === undefined) return
    const name = formatCoordinates(file)
    if (!(bytes instanceof Uint8Array)) return this.#report(name, bytes)
    const variants = jvmVariantsOf(gav, bytes)
    if (variants === undefined) this.skip(name, 'unresolvable', 'it is not valid module metadata')
    this.#modules.set(formatGav(gav), bytes)
    this.#variants.set(nodeKey(dependencyOn(gav)), variants)
  }

  async #read(file: Coordinates): ReturnType<ClosureRepository['read']> {
    const path = artifactPath(file)
    const bytes = await once(this.#reads, path, () => this.#repository.read(path))
    if (bytes instanceof Uint8Array) {
      this.#fetches.set(path, Promise.resolve(true))
      await this.#fetch(`${path}.asc`)
    }
    return bytes
  }

  #fetch(path: string): ReturnType<ClosureRepository['fetch']> {
    return once(this.#fetches, path, () => this.#repository.fetch(path))
  }

  #report(name: string, withheld: Withheld | undefined, what = 'it'): void {
    if (withheld === undefined) this.skip(name, 'missing', `no repository has ${what}`)
    else this.skip(name, 'blocked', withheld.reason)
  }
}

export function once<T>(results: Map<string, T>, key: string, compute: () => T): T {
  const result = results.get(key) ?? compute()
  results.set(key, result)
  return result
}
