/** The POMs that this server has. No upstream is asked. */
import { err, ok, type Result } from '../../base/result.ts'
import { type EffectivePom, EffectivePoms } from '../dependencies/effective-poms.ts'
import { POM_BYTES_MAX, type PomFacts, parsePom } from '../model/pom.ts'
import type { Refusal } from '../model/refusal.ts'
import { baseVersionOf } from '../model/version.ts'
import { bytesOf } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { homeOf, idsOf } from './scope.ts'
import { fileOfKind, readVersion } from './stored-versions.ts'

/** Remembers the POMs that it has read, and its failures. */
export class StoredPoms {
  readonly #store: ArtifactStore
  readonly #repositoriesOf: (home: string) => readonly string[]
  readonly #effective = new EffectivePoms({
    pom: async (gav) => {
      const bytes = await this.#read(homeOf(gav), baseVersionOf(gav.version))
      if (!bytes.ok) throw new StoreFailure(bytes.error)
      return bytes.value
    },
  })

  /** `repositoriesOf` says where to look for an artifact, in which order. */
  constructor(store: ArtifactStore, repositoriesOf: (home: string) => readonly string[]) {
    this.#store = store
    this.#repositoriesOf = repositoriesOf
  }

  /** With its parents and BOMs, as far as they are here. */
  async effective(
    home: string,
    version: string,
  ): Promise<Result<EffectivePom | undefined, Refusal>> {
    try {
      return ok(await this.#effective.of({ ...idsOf(home), version }))
    } catch (cause) {
      if (cause instanceof StoreFailure) return err(cause.refusal)
      throw cause
    }
  }

  /** What the POM itself says, without texts that are made of properties. */
  async declared(
    home: string,
    version: string,
  ): Promise<Result<Pick<PomFacts, 'name' | 'description'> | undefined, Refusal>> {
    const bytes = await this.#read(home, version)
    if (!bytes.ok) return bytes
    const pom = bytes.value && parsePom(bytes.value)
    if (!pom?.ok) return ok(undefined)
    const literal = (prose: string | undefined) => (prose?.includes('${') ? undefined : prose)
    return ok({ name: literal(pom.value.name), description: literal(pom.value.description) })
  }

  async #read(home: string, version: string): Promise<Result<Uint8Array | undefined, Refusal>> {
    for (const repository of this.#repositoriesOf(home)) {
      const files = await readVersion(this.#store, { repository, home }, version)
      if (!files.ok) return files
      const pom = fileOfKind(files.value, 'pom')
      if (pom === undefined || pom.stored.record.sizeBytes > POM_BYTES_MAX) continue
      const source = await this.#store.sourceOf(pom.place, pom.stored)
      const bytes = source.ok ? await bytesOf(this.#store.blobs, source.value) : source
      if (bytes.ok || bytes.error.kind !== 'corrupt') return bytes
    }
    return ok(undefined)
  }
}

/** Carries a refusal out of a `PomSource`, which can only reject. */
class StoreFailure extends Error {
  readonly refusal: Refusal

  constructor(why: Refusal) {
    super(why.detail)
    this.refusal = why
  }
}
