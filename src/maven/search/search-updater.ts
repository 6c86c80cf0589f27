/** Updates the search index, with the POMs that several artifacts share. */
import type { Result } from '../../base/result.ts'
import { StoredPoms } from '../dependencies/stored-poms.ts'
import type { Refusal } from '../model/refusal.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import type { Repositories } from '../repositories/repository.ts'
import { type UpdateParts, type UpdateRequest, updateArtifact } from './artifact-update.ts'
import type { WriterParts } from './index-writer.ts'
import type { Updater } from './indexer.ts'

export type SearchUpdaterParts = WriterParts &
  Pick<UpdateParts, 'onIndexed'> & {
    readonly repositories: Repositories
    readonly jars: JarReader
  }

/** Modules share parents and BOMs, which are parsed once for so many artifacts. */
const POM_USES_MAX = 64

export class SearchUpdater implements Updater {
  readonly failure = 'an artifact cannot be indexed, so searches may miss it'
  readonly #parts: SearchUpdaterParts
  readonly #poms = new Map<string, StoredPoms>()
  #pomUses = 0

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

  /** Parents and BOMs may be in any repository. Postings name those, and readers' rights apply. */
  #pomsFor(repository: string): StoredPoms {
    const { store, repositories } = this.#parts
    if (++this.#pomUses % POM_USES_MAX === 0) this.#poms.clear()
    const known = this.#poms.get(repository)
    if (known !== undefined) return known
    const all = [...repositories.hosted(), ...repositories.proxies()].map(({ name }) => name)
    const poms = new StoredPoms(store, () => [...new Set([repository, ...all])])
    this.#poms.set(repository, poms)
    return poms
  }
}
