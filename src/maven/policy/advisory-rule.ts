import type { LayoutPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repository } from '../repositories/repository.ts'

/**
 * Enforces the `refuse` setting of proxy repositories, using only local data. The folder
 * `advisories` implements it.
 */
export type AdvisoryRule = {
  /** Returns an error if the named repository must not serve the file. */
  check(repository: string, layout: LayoutPath): Refusal | undefined
  /**
   * Returns an error if all proxies of the repository would deny the file, so it is not fetched.
   */
  checkBeforeFetch(repository: Repository, layout: LayoutPath): Refusal | undefined
}
