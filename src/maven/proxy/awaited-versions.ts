import { err, ok, type Result } from '../../base/result.ts'
import { formatGav } from '../model/coordinates.ts'
import type { ArtifactPath } from '../model/layout.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { membersOf, type Repository } from '../repositories/repository.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { wasRemovedDeliberately } from '../write/removal-note.ts'
import { isDeclaredAbsent } from './offline-answers.ts'
import type { Ownership } from './ownership.ts'

export type AwaitedVersionsParts = {
  readonly store: ArtifactStore
  readonly ownership: Ownership
}

/** The partition key in which `ImportedBundles` has an entry for each site. */
const ARRIVALS = 'arrivals'

/**
 * Replaces the 404 for an unknown version of one of our own artifacts, on a server that imports
 * bundles. The version may arrive with the next bundle, and Maven would cache a 404 for a day. This
 * applies only to group repositories, because publishers query a hosted repository to see whether a
 * version is free.
 */
export class AwaitedVersions {
  readonly #parts: AwaitedVersionsParts
  #isBundleImporter = false

  constructor(parts: AwaitedVersionsParts) {
    this.#parts = parts
  }

  /**
   * Returns the error to send instead of a 404, for a file for which no upstream is queried.
   * `offlineError` is what an offline member returns for third-party artifacts. It is reused, so
   * that the response does not reveal a hidden artifact.
   */
  async check(
    repository: Repository,
    layout: ArtifactPath,
    offlineError: Refusal | undefined,
  ): Promise<Refusal | undefined> {
    if (repository.type !== 'group') return undefined
    const isImporter = await this.#hasImportedBundle()
    if (!isImporter.ok) return isImporter.error
    if (!isImporter.value) return undefined
    if (offlineError === undefined) {
      // Other names keep their 404, so that a build continues with its next repository.
      const isOwn = await this.#parts.ownership.isOwn(layout)
      if (!isOwn.ok) return isOwn.error
      if (!isOwn.value) return undefined
    }
    const state = await this.#classifyMissing(repository, layout)
    if (!state.ok) return state.error
    if (state.value === 'absent') return undefined
    if (state.value === 'removed') {
      const name = formatGav(layout.coordinates)
      return refusal(
        'not-found',
        `${name} was deleted. Either someone deleted it here, or this server imported a bundle that withdraws the version. See aether trash.`,
      )
    }
    const detail = `${formatGav(layout.coordinates)} has not been imported from a bundle yet.`
    const error = offlineError ?? refusal('withheld', detail)
    return { ...error, isAwaited: error.kind === 'withheld' }
  }

  async #hasImportedBundle(): Promise<Result<boolean, Refusal>> {
    if (this.#isBundleImporter) return ok(true)
    const page = await this.#parts.store.mirror.scan(ARRIVALS, '', { limit: 1 })
    if (!page.ok) return err(storeRefusal(page.error))
    this.#isBundleImporter = page.value.entries.length > 0
    return ok(this.#isBundleImporter)
  }

  /**
   * Classifies a missing file. It is `absent` if its version is stored without it or a recorded
   * build got a 404 for it, and `removed` if it was deleted deliberately. Otherwise it is
   * `unknown`, and may still arrive.
   */
  async #classifyMissing(
    repository: Repository,
    { path, directory, artifactDirectory }: ArtifactPath,
  ): Promise<Result<'absent' | 'removed' | 'unknown', Refusal>> {
    const { store } = this.#parts
    for (const { name } of membersOf(repository)) {
      const partitionKey = partitionKeyOf(name, artifactDirectory)
      const page = await store.artifacts.scan(partitionKey, `${directory}/`, { limit: 1 })
      if (!page.ok) return err(storeRefusal(page.error))
      if (page.value.entries.length > 0) return ok('absent')
      const isRemoved = await wasRemovedDeliberately(store, { partitionKey, path })
      if (!isRemoved.ok) return isRemoved
      if (isRemoved.value) return ok('removed')
    }
    const isAbsent = await isDeclaredAbsent(store, path)
    if (!isAbsent.ok) return isAbsent
    return ok(isAbsent.value ? 'absent' : 'unknown')
  }
}
