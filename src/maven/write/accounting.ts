import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Quotas } from '../repositories/quotas.ts'
import { accountOf, type Member, type ProxyRepository } from '../repositories/repository.ts'
import type { Amount } from '../store/entry-move.ts'

/**
 * Tracks stored bytes: against the quota of a hosted repository, or the storage limit of a proxy.
 */
export class Accounting {
  readonly #quotas: Quotas
  readonly #countCopies: (proxy: ProxyRepository, change: Amount) => void

  constructor(quotas: Quotas, countCopies: (proxy: ProxyRepository, change: Amount) => void) {
    this.#quotas = quotas
    this.#countCopies = countCopies
  }

  /**
   * Checks that `bytes` fit the quota, without reserving them. A proxy always passes, because it
   * evicts files instead.
   */
  async check(repository: Member, bytes: number): Promise<Result<void, Refusal>> {
    return repository.type === 'hosted'
      ? this.#quotas.check(accountOf(repository), bytes)
      : ok(undefined)
  }

  async reserve(repository: Member, bytes: number): Promise<Result<void, Refusal>> {
    return repository.type === 'hosted'
      ? this.#quotas.charge(accountOf(repository), bytes)
      : ok(undefined)
  }

  /** Replaces a reservation with the actual change of a write, which is negative for a removal. */
  async settle(repository: Member, change: Amount, reservedBytes = 0): Promise<void> {
    if (repository.type === 'proxy') this.#countCopies(repository, change)
    else await this.#quotas.charge(accountOf(repository), change.bytes - reservedBytes)
  }
}
