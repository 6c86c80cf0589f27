/** The POMs that this server has. No upstream is asked. */
import { hash } from 'node:crypto'
import { ok, type Result } from '../../base/result.ts'
import { formatGav } from '../model/coordinates.ts'
import { POM_BYTES_MAX, type PomFacts, parsePom } from '../model/pom.ts'
import type { Refusal } from '../model/refusal.ts'
import { baseVersionOf } from '../model/version.ts'
import { artifactDirectoryOf, idsOf } from '../policy/access/scope.ts'
import { fileOfKind, readVersion, type VersionFile } from '../read/stored-versions.ts'
import { bytesOf } from '../store/content.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { orRefusal, orThrow, ReadFailure } from '../store/read-failure.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type EffectivePom, EffectivePoms } from './effective-poms.ts'

/** Where a POM is stored, as far as the right to read it depends on that. */
export type PomPlace = { readonly repository: string; readonly groupId: string }

/** An effective POM with the places of all POMs that it is made of. */
export type PlacedPom = EffectivePom & { readonly places: readonly PomPlace[] }

/** The SHA-256 of each parent and BOM that a result was derived from, by coordinates. */
export type PomInputs = ReadonlyMap<string, string | undefined>

/** `inputs` is undefined if any POM was missing or unreadable, including the version's own. */
type Variants = { readonly poms: readonly EffectivePom[]; readonly inputs: PomInputs | undefined }

/** About what is remembered of a POM besides its text, also of one that is missing. */
const OVERHEAD_BYTES = 1_024

/** Remembers the POMs that it has read, and its failures. */
export class StoredPoms {
  #rememberedBytes = 0
  readonly #store: ArtifactStore
  readonly #repositoriesOf: (artifactDirectory: string) => readonly string[]
  /** Keyed by coordinates. */
  readonly #places = new Map<string, PomPlace>()
  readonly #parsedDigests = new Map<string, string>()
  readonly #recordedDigests = new Map<string, Promise<string | undefined>>()
  readonly #effective = new EffectivePoms({
    pom: async (gav) => {
      const artifactDirectory = artifactDirectoryOf(gav)
      this.#rememberedBytes += OVERHEAD_BYTES
      for (const repository of this.#repositoriesOf(artifactDirectory)) {
        const bytes = await this.#read(
          { repository, artifactDirectory },
          baseVersionOf(gav.version),
        )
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

  /** `repositoriesOf` says where to look for an artifact, in which order. */
  constructor(
    store: ArtifactStore,
    repositoriesOf: (artifactDirectory: string) => readonly string[],
  ) {
    this.#store = store
    this.#repositoriesOf = repositoriesOf
  }

  /** The size of the POMs that it remembers. */
  get rememberedBytes(): number {
    return this.#rememberedBytes
  }

  /**
   * The POM merged with its parents and BOMs, as far as they are stored here. If the version's
   * `files` are given and have the POM, it is not looked for, and its own place is left out.
   */
  async effective(
    artifactDirectory: string,
    version: string,
    files: readonly VersionFile[] = [],
  ): Promise<Result<PlacedPom | undefined, Refusal>> {
    const bytes = await this.#pomIn(files)
    if (!bytes.ok) return bytes
    const gav = { ...idsOf(artifactDirectory), version }
    const found = await orRefusal(this.#effective.of(gav, bytes.value))
    if (!found.ok) return found
    const pom = found.value
    const names = [...(pom?.sources ?? [])].filter(
      (name) => !bytes.value || name !== formatGav(gav),
    )
    const places = names.flatMap((name) => this.#places.get(name) ?? [])
    return ok(pom && { ...pom, places })
  }

  /** See `EffectivePoms.variantsOf`. `files` are as for `effective`. */
  async variants(
    artifactDirectory: string,
    version: string,
    files: readonly VersionFile[] = [],
  ): Promise<Result<Variants, Refusal>> {
    const bytes = await this.#pomIn(files)
    if (!bytes.ok) return bytes
    const gav = { ...idsOf(artifactDirectory), version }
    const found = await orRefusal(this.#effective.variantsOf(gav, bytes.value))
    if (!found.ok) return found
    const poms = found.value
    if (bytes.value === undefined || poms.some(({ faults }) => faults.length > 0))
      return ok({ poms, inputs: undefined })
    const inputs = new Map<string, string | undefined>()
    for (const { sources } of poms) {
      for (const name of sources) inputs.set(name, this.#parsedDigests.get(name))
    }
    // A POM can be its own input, as the parent of a BOM that it imports.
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
   * What the POM among a version's files says itself, without texts that are made of properties.
   */
  async declared(
    files: readonly VersionFile[],
  ): Promise<Result<Pick<PomFacts, 'name' | 'description'> | undefined, Refusal>> {
    const bytes = await this.#pomIn(files)
    if (!bytes.ok) return bytes
    const pom = bytes.value && parsePom(bytes.value)
    if (!pom?.ok) return ok(undefined)
    const literal = (prose: string | undefined) => (prose?.includes('${') ? undefined : prose)
    return ok({ name: literal(pom.value.name), description: literal(pom.value.description) })
  }

  async #readDigest(name: string): Promise<string | undefined> {
    const [groupId = '', artifactId = '', version = ''] = name.split(':')
    const artifactDirectory = artifactDirectoryOf({ groupId, artifactId })
    this.#rememberedBytes += OVERHEAD_BYTES
    for (const repository of this.#repositoriesOf(artifactDirectory)) {
      const key = { repository, artifactDirectory }
      const files = orThrow(await readVersion(this.#store, key, baseVersionOf(version)))
      const pom = fileOfKind(files, 'pom')
      if (pom !== undefined) return pom.stored.record.sums.sha256
    }
    return undefined
  }

  async #read(key: ArtifactKey, version: string): Promise<Result<Uint8Array | undefined, Refusal>> {
    const files = await readVersion(this.#store, key, version)
    return files.ok ? this.#pomIn(files.value) : files
  }

  async #pomIn(files: readonly VersionFile[]): Promise<Result<Uint8Array | undefined, Refusal>> {
    const pom = fileOfKind(files, 'pom')
    return pom === undefined ? ok(undefined) : readDescriptor(this.#store, pom)
  }
}

/** The bytes of a POM or a `.module` file; undefined when it is damaged or too large. */
export async function readDescriptor(
  store: ArtifactStore,
  { place, stored }: Pick<VersionFile, 'place' | 'stored'>,
): Promise<Result<Uint8Array | undefined, Refusal>> {
  if (stored.record.sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const source = await store.sourceOf(place, stored)
  const bytes = source.ok ? await bytesOf(store.blobs, source.value) : source
  return bytes.ok || bytes.error.kind !== 'corrupt' ? bytes : ok(undefined)
}
