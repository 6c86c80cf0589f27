import { err, type Result } from '../../base/result.ts'
import { FILE_SPACE } from '../../base/stored-names.ts'
import type { RepositoryHost } from '../../slice/index.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { PartitionKey } from './partition-key.ts'

/**
 * Holds back the response to a delete, a replacement or an unblock until no node gives the old
 * answer. The node's `ReadLease` owns that promise.
 */
export class Withdrawals {
  readonly #cluster: RepositoryHost['cluster']

  constructor(cluster: RepositoryHost['cluster']) {
    this.#cluster = cluster
  }

  /**
   * Returns `result` once every node knows the changes to these artifacts. A failure waits too: it
   * may have changed a part, and "not found" may repeat a request whose node has died.
   */
  async acknowledge<T>(
    result: Result<T, Refusal>,
    artifacts: Iterable<PartitionKey> | 'all',
  ): Promise<Result<T, Refusal>> {
    const waiting = this.#cluster.withdraw(FILE_SPACE, artifacts === 'all' ? undefined : artifacts)
    // This node has just waited for the others in vain, and should not do that twice.
    const kind = result.ok ? undefined : result.error.kind
    if (kind === 'unavailable' || kind === 'outcome-unknown') return result
    const withdrawn = await waiting
    return withdrawn.ok ? result : err(storeRefusal(withdrawn.error))
  }
}
