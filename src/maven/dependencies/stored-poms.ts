/** Reads the POMs stored on this server, without contacting any upstream. */
import { hash } from 'node:crypto'
import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import { artifactDirectoryOf, idsOf } from '../model/artifact-ids.ts'
import { formatGav } from '../model/coordinates.ts'
import { type PomFacts, parsePom } from '../model/pom.ts'
import type { Refusal } from '../model/refusal.ts'
import { baseVersionOf } from '../model/version.ts'
import { fileOfKind, readVersion, type VersionFile } from '../read/stored-versions.ts'
import { readContent } from '../store/content.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { orRefusal, orThrow, ReadFailure } from '../store/read-failure.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type EffectivePom, EffectivePoms } from './effective-poms.ts'

/** The location of a POM, in as much detail as a read permission check needs. */
export type PomPlace = { readonly repository: string; readonly groupId: string }

/** An effective POM, with the locations of all POMs that contributed to it. */
export type PlacedPom = EffectivePom & { readonly places: readonly PomPlace[] }

/** The SHA-256 of each parent and BOM that a result was derived from, by coordinates. */
export type PomInputs = ReadonlyMap<string, string | undefined>

/**
 * The variants of a POM. `inputs` is undefined if any POM was missing or unreadable, including the
 * version's own.
 */
type Variants = { readonly poms: readonly EffectivePom[]; readonly inputs: PomInputs | undefined }

/**
 * Reads the files of a version. The result may omit files, and its newest POM is used. `requested`
 * differs from `version` if it names a SNAPSHOT build by its timestamp.
 */
type ReadFiles = (
  key: ArtifactKey,
  version: string,
  requested: string,
) => Promise<Result<readonly VersionFile[], Refusal>>

/** Estimated memory of a cache entry in addition to the POM's text. Missing POMs are cached too. */
const OVERHEAD_BYTES = 1_024

/**
 * Builds effective POMs from stored files. Caches the result of every POM lookup, including
 * failures.
 */
export class StoredPoms {
  #rememberedBytes = 0
  readonly #store: ArtifactStore
  readonly #repositoriesOf: (artifactDirectory: string) => readonly string[]
  readonly #readFiles: ReadFiles
  /** The location of each POM that was read, by coordinates. */
  readonly #places = new Map<string, PomPlace>()
  /** The SHA-256 of each POM that was read, computed from its content. */
  readonly #parsedDigests = new Map<string, string>()
  /** The SHA-256 of each POM that `digestsOf` has looked up, taken from its file record. */
  readonly #recordedDigests = new Map<string, Promise<string | undefined>>()
  readonly #effective = new EffectivePoms({
    pom: async (gav) => {
      const artifactDirectory = artifactDirectoryOf(gav)
      this.#rememberedBytes += OVERHEAD_BYTES
      for (const repository of this.#repositoriesOf(artifactDirectory)) {
        const bytes = await this.#read({ repository, artifactDirectory }, gav.version)
        if (!bytes.ok) throw new ReadFailure(bytes.error)
        if (bytes.value === undefined) continue
        this.#places.set(formatGav(gav), { repository, groupId: idsOf(artifactDirectory).groupId })
        this.#parsedDigests.set(formatGav(gav), hash('sha256', bytes.value, 'hex'))
        this.#rememberedBytes += bytes.value.length
        return bytes.value
      }
      return undefined
    },
  })

  /** `repositoriesOf` returns the repositories to search for an artifact, in order. */
  constructor(
    store: ArtifactStore,
    repositoriesOf: (artifactDirectory: string) => readonly string[],
    readFiles: ReadFiles = (key, version) => readVersion(store, key, version),
  ) {
    this.#readFiles = readFiles
    this.#store = store
    this.#repositoriesOf = repositoriesOf
  }

  /** Approximate size of the cached POMs. */
  get rememberedBytes(): number {
    return this.#rememberedBytes
  }

  /**
   * Returns the POM merged with those of its parents and BOMs that are stored locally. If the
   * version's `files` contain the POM, that file is used, and its location is omitted from
   * `places`.
   */
  async effective(
    artifactDirectory: string,
    version: string,
    files: readonly VersionFile[] = [],
  ): Promise<Result<PlacedPom | undefined, Refusal>> {
    const bytes = await this.#readPom(files)
    if (!bytes.ok) return bytes
    const gav = { ...idsOf(artifactDirectory), version }
    const found = await orRefusal(this.#effective.of(gav, bytes.value))
    if (!found.ok) return found
    const pom = found.value
    if (pom === undefined) return ok(undefined)
    const suppliedPom = bytes.value === undefined ? undefined : formatGav(gav)
    const names = [...pom.sources].filter((name) => name !== suppliedPom)
    const places = names.flatMap((name) => this.#places.get(name) ?? [])
    return ok({ ...pom, places })
  }

  /**
   * Returns the POM's profile variants (see `EffectivePoms.variantsOf`). `files` is used as in
   * `effective`.
   */
  async variants(
    artifactDirectory: string,
    version: string,
    files: readonly VersionFile[] = [],
  ): Promise<Result<Variants, Refusal>> {
    const bytes = await this.#readPom(files)
    if (!bytes.ok) return bytes
    const isDamaged = bytes.value === undefined && fileOfKind(files, 'pom') !== undefined
    if (isDamaged) return ok({ poms: [], inputs: undefined })
    const gav = { ...idsOf(artifactDirectory), version }
    const found = await orRefusal(this.#effective.variantsOf(gav, bytes.value))
    if (!found.ok) return found
    const poms = found.value
    const hasFaults = poms.some(({ faults }) => faults.length > 0)
    if (bytes.value === undefined || hasFaults) return ok({ poms, inputs: undefined })
    const inputs = new Map<string, string | undefined>()
    for (const { sources } of poms) {
      for (const name of sources) inputs.set(name, this.#parsedDigests.get(name))
    }
    // Keep the POM itself only if it was also read as an input: as the parent of a BOM that it
    // imports.
    if (inputs.get(formatGav(gav)) === undefined) inputs.delete(formatGav(gav))
    return ok({ poms, inputs })
  }

  /** Returns the SHA-256 of the POM that each `g:a:v` resolves to. Reads only records. */
  digestsOf(names: readonly string[]): Promise<Result<readonly (string | undefined)[], Refusal>> {
    const digests = names.map((name) => {
      const digest = this.#recordedDigests.get(name) ?? this.#readDigest(name)
      this.#recordedDigests.set(name, digest)
      return digest
    })
    return orRefusal(Promise.all(digests))
  }

  /**
   * Returns the name and description declared in a version's own POM, omitting values that contain
   * properties.
   */
  async declared(
    files: readonly VersionFile[],
  ): Promise<Result<Pick<PomFacts, 'name' | 'description'> | undefined, Refusal>> {
    const bytes = await this.#readPom(files)
    if (!bytes.ok) return bytes
    const pom = bytes.value && parsePom(bytes.value)
    if (!pom?.ok) return ok(undefined)
    const literal = (text: string | undefined) => (text?.includes('${') ? undefined : text)
    return ok({ name: literal(pom.value.name), description: literal(pom.value.description) })
  }

  async #readDigest(name: string): Promise<string | undefined> {
    const [groupId = '', artifactId = '', version = ''] = name.split(':')
    const artifactDirectory = artifactDirectoryOf({ groupId, artifactId })
    this.#rememberedBytes += OVERHEAD_BYTES
    for (const repository of this.#repositoriesOf(artifactDirectory)) {
      const key = { repository, artifactDirectory }
      const files = orThrow(await this.#readFiles(key, baseVersionOf(version), version))
      const pom = fileOfKind(files, 'pom')
      if (pom !== undefined) return pom.stored.record.sums.sha256
    }
    return undefined
  }

  async #read(key: ArtifactKey, version: string): Promise<Result<Uint8Array | undefined, Refusal>> {
    const files = await this.#readFiles(key, baseVersionOf(version), version)
    return files.ok ? this.#readPom(files.value) : files
  }

  async #readPom(files: readonly VersionFile[]): Promise<Result<Uint8Array | undefined, Refusal>> {
    const pom = fileOfKind(files, 'pom')
    return pom === undefined ? ok(undefined) : readDescriptor(this.#store, pom)
  }
}

/** Reads a POM or `.module` file. Returns undefined if it is damaged or too large. */
export async function readDescriptor(
  store: ArtifactStore,
  { place, stored }: Pick<VersionFile, 'place' | 'stored'>,
  bytesMax = POM_BYTES_MAX,
): Promise<Result<Uint8Array | undefined, Refusal>> {
  if (stored.record.sizeBytes > bytesMax) return ok(undefined)
  const source = await store.readSource(place, stored)
  const bytes = source.ok ? await readContent(store.blobs, source.value) : source
  if (!bytes.ok && bytes.error.kind === 'corrupt') return ok(undefined)
  return bytes
}
