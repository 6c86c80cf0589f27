import type { LayoutPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repository } from '../repositories/repository.ts'

/** The setting `refuse` of proxy repositories, which `advisories` implements. It asks nobody. */
export type AdvisoryRule = {
  /** Why the repository with this name does not serve a file. */
  check(repository: string, layout: LayoutPath): Refusal | undefined
  /** A file that all proxies of a repository refuse is not even fetched. */
  checkBeforeFetch(repository: Repository, layout: LayoutPath): Refusal | undefined
}
