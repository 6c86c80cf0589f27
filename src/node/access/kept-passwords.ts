/**
 * Passwords imported from another server. They are accepted in place of a token, so that CI jobs
 * keep working unchanged after a migration. Since a password is weaker than a token, it is bound to
 * its user name, stored with a slow hash, and rate-limited like a sign-in.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { boundedMap } from '../../base/bounded-map.ts'
import { Mutex } from '../../base/mutex.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Login } from './credential.ts'
import { matchesHash } from './password-hash.ts'
import type { TokenRecord } from './token.ts'
import type { ClientAddress } from './users/client-address.ts'
import { type RateLimited, SignInLimits } from './users/sign-in-limits.ts'

/**
 * Number of wrong passwords to cache. A cached wrong password does not count against the rate
 * limit, so a job that keeps sending an old password does not lock out other jobs.
 */
const WRONG_PASSWORDS_MAX = 1_000

/** Verifier of imported passwords. Each password is hashed once, and the result is cached. */
export class KeptPasswords {
  /** HMAC key for the cached fingerprints. An unkeyed fast hash could be brute-forced. */
  readonly #key = randomBytes(32)
  readonly #limits = new SignInLimits()
  /** Runs one hash at a time, which leaves the rest of the thread pool for artifact I/O. */
  readonly #hashing = new Mutex()
  readonly #rejected = boundedMap<string, true>(WRONG_PASSWORDS_MAX)
  readonly #inFlight = new Map<string, Promise<Result<boolean, RateLimited>>>()
  #byUserName: ReadonlyMap<string, TokenRecord> = new Map()
  /** Fingerprints of verified passwords, by token digest. */
  #verified = new Map<string, string>()

  setTokens(tokens: readonly TokenRecord[]): void {
    const entries = tokens.flatMap((token) =>
      token.userName ? [[token.userName, token] as const] : [],
    )
    const digests = new Set(entries.map(([, token]) => token.sha256))
    this.#byUserName = new Map(entries)
    this.#verified = new Map([...this.#verified].filter(([sha256]) => digests.has(sha256)))
  }

  /** Returns the token for a login whose password has already been verified. */
  verifiedToken({ userName, password }: Login): TokenRecord | undefined {
    const token = this.#byUserName.get(userName)
    const isCorrect =
      token && this.#verified.get(token.sha256) === this.#fingerprint(token, password)
    return isCorrect ? token : undefined
  }

  /**
   * Reports whether the password is correct. If so, `verifiedToken` returns its token from then on.
   */
  async check(login: Login, address: ClientAddress): Promise<Result<boolean, RateLimited>> {
    const token = this.#byUserName.get(login.userName)
    if (token === undefined) return ok(false)
    const fingerprint = this.#fingerprint(token, login.password)
    if (this.#verified.get(token.sha256) === fingerprint) return ok(true)
    if (this.#rejected.has(fingerprint)) return ok(false)
    // A build sends its first requests concurrently. They share one check and count as one attempt.
    const checking =
      this.#inFlight.get(fingerprint) ??
      this.#verify(token, login, address).finally(() => this.#inFlight.delete(fingerprint))
    this.#inFlight.set(fingerprint, checking)
    return checking
  }

  async #verify(
    token: TokenRecord,
    { userName, password }: Login,
    address: ClientAddress,
  ): Promise<Result<boolean, RateLimited>> {
    const refund = this.#limits.begin(address, userName)
    if (!refund.ok) return refund
    const isCorrect = await this.#hashing.run(() => matchesHash(password, token.passwordHash))
    const fingerprint = this.#fingerprint(token, password)
    if (isCorrect) {
      refund.value()
      this.#verified.set(token.sha256, fingerprint)
    } else {
      this.#rejected.set(fingerprint, true)
    }
    return ok(isCorrect)
  }

  #fingerprint({ sha256 }: TokenRecord, password: string): string {
    const text = sha256 + password.normalize('NFC')
    return createHmac('sha256', this.#key).update(text).digest('base64')
  }
}
