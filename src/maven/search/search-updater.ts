/** The `Updater` of the search index. It caches POMs, because modules share parents and BOMs. */
import type { Result } from '../../base/result.ts'
import { StoredPoms } from '../dependencies/stored-poms.ts'
import type { Refusal } from '../model/refusal.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import { readCachedRelease } from '../read/stored-versions.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import { type UpdateParts, type UpdateRequest, updateArtifact } from './artifact-update.ts'
import type { WriterParts } from './index-writer.ts'
import type { Updater } from './indexer.ts'
import { readNewestFiles } from './newest-files.ts'

export type SearchUpdaterParts = WriterParts &
  Pick<UpdateParts, 'onIndexed'> & {
    readonly repositories: Repositories
    readonly facts: FactSource
    readonly jars: JarReader
  }

/** Number of updates after which the POM caches are cleared. */
const CACHED_UPDATES_MAX = 64

export class SearchUpdater implements Updater {
  readonly failure = 'an artifact cannot be indexed, so searches may miss it'
  readonly #parts: SearchUpdaterParts
  readonly #poms = new Map<string, StoredPoms>()
  #updateCount = 0

  constructor(parts: SearchUpdaterParts) {
    this.#parts = parts
  }

  update(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const { store, space, serverId, repositories, jars, onIndexed } = this.#parts
    const isHosted = repositories.hosted().some(({ name }) => name === request.repository)
    const poms = this.#pomsFor(request.repository)
    return updateArtifact({ store, space, serverId, isHosted, poms, jars, onIndexed }, request)
  }

  forget(): void {
    if (this.#poms.size > 0) this.#poms.clear()
  }

  /**
   * Returns the POM cache for a repository. Parents and BOMs may come from any repository. Postings
   * name those repositories, so that the reader's permissions can be checked.
   */
  #pomsFor(repository: string): StoredPoms {
    const { store, repositories } = this.#parts
    this.#updateCount += 1
    if (this.#updateCount % CACHED_UPDATES_MAX === 0) this.#poms.clear()
    const cached = this.#poms.get(repository)
    if (cached !== undefined) return cached
    const all = [...repositories.hosted(), ...repositories.proxies()].map(({ name }) => name)
    const poms = new StoredPoms(
      store,
      () => [...new Set([repository, ...all])],
      (key, version) =>
        readCachedRelease(this.#parts, key, version) ?? readNewestFiles(this.#parts, key, version),
    )
    this.#poms.set(repository, poms)
    return poms
  }
}
