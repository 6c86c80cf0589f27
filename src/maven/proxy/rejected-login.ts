import type { Clock } from '../../base/clock.ts'
import type { Remotes } from '../../slice/index.ts'
import type { ProxyRepository } from '../repositories/repository.ts'

/** How long a rejection is remembered. Servers usually count failed logins for about this long. */
const REMEMBERED_MS = 15 * 60_000

type RejectedLoginParts = { readonly clock: Clock; readonly remotes: Remotes }

/**
 * Remembers that an upstream has rejected a proxy's credentials. Groups then avoid needless
 * requests to it, because servers lock an account after repeated failures.
 */
export class RejectedLogin {
  readonly #parts: RejectedLoginParts
  readonly #proxy: ProxyRepository
  #latest:
    | { readonly timeMs: number; readonly credentialsId: Promise<string> | undefined }
    | undefined

  constructor(parts: RejectedLoginParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  record(): void {
    this.#latest = { timeMs: this.#parts.clock.nowMs(), credentialsId: this.#readCredentialsId() }
  }

  clear(): void {
    this.#latest = undefined
  }

  /** Reports whether the credentials that a request would send now were recently rejected. */
  async isCurrent(): Promise<boolean> {
    if (this.#latest === undefined) return false
    const { timeMs, credentialsId } = this.#latest
    const ageMs = this.#parts.clock.nowMs() - timeMs
    if (ageMs < 0 || ageMs >= REMEMBERED_MS) return false
    return (await credentialsId) === (await this.#readCredentialsId())
  }

  #readCredentialsId(): Promise<string> | undefined {
    return this.#parts.remotes.credentialsId?.(this.#proxy)
  }
}
