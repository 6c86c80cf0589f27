import { hash } from 'node:crypto'
import * as z from 'zod/mini'
import type { TrustRule } from '../../../api-types/trust.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Problem } from '../../../slice/index.ts'
import { expiredToken } from '../credential.ts'
import { reasonOf } from '../error-reason.ts'
import type { TokenCipher } from '../token-cipher.ts'

/** A verified CI job token, with the trust rules that it matches (at least one). */
export type Job = { readonly rules: readonly TrustRule[]; readonly expiresMs: number }

/** Lifetime of an exchanged token: long enough to compile, test and upload in one step. */
const LIFETIME_MS = 3_600_000

/** Length of a rule digest in base64url characters. It has 132 bits, and keeps tokens short. */
const RULE_DIGEST_LENGTH = 22

const PREFIX = 'aether_job_'

/**
 * Format of an exchanged token. The minimum length excludes cluster tokens whose random part
 * happens to begin with `job_`.
 */
const EXCHANGED_TOKEN = /^aether_job_[\w-]{60,}$/

const Contents = z.strictObject({ rules: z.array(z.string()), expiresMs: z.number() })

export function isExchangedToken(text: string): boolean {
  return EXCHANGED_TOKEN.test(text)
}

/**
 * Issues and verifies the tokens that CI jobs get in exchange for their short-lived OIDC tokens.
 * They are not stored: each contains its expiry and its rule digests, encrypted with a cluster key.
 */
export class ExchangedTokens {
  readonly #cipher: TokenCipher

  constructor(cipher: TokenCipher) {
    this.#cipher = cipher
  }

  async issue(
    rules: readonly TrustRule[],
    nowMs: number,
  ): Promise<Result<{ readonly token: string; readonly expiresMs: number }, Unavailable>> {
    const expiresMs = nowMs + LIFETIME_MS
    try {
      const contents = JSON.stringify({ rules: rules.map(digestOfRule), expiresMs })
      const encrypted = Buffer.from(await this.#cipher.encrypt(contents), 'base64')
      return ok({ token: PREFIX + encrypted.toString('base64url'), expiresMs })
    } catch (cause) {
      return err({ kind: 'unavailable', reason: reasonOf(cause) })
    }
  }

  /**
   * Verifies a token against the `current` trust rules. Returns undefined if this cluster did not
   * issue it.
   */
  async read(
    token: string,
    current: readonly TrustRule[],
    nowMs: number,
  ): Promise<Result<Job | undefined, Problem>> {
    let text: string | undefined
    try {
      if (await this.#cipher.hasKey()) text = await this.#cipher.decrypt(token.slice(PREFIX.length))
    } catch (cause) {
      const detail = `The token cannot be checked right now: ${reasonOf(cause)}.`
      return err({ status: 503, title: 'Unavailable', detail })
    }
    const contents = text === undefined ? undefined : Contents.safeParse(JSON.parse(text)).data
    if (contents === undefined) return ok(undefined)
    const { expiresMs } = contents
    if (expiresMs <= nowMs) return err(expiredToken(expiresMs, EXCHANGE_ANOTHER))
    const rules = current.filter((rule) => contents.rules.includes(digestOfRule(rule)))
    return rules.length === 0 ? err(RULE_REMOVED) : ok({ rules, expiresMs })
  }
}

/** Hashes the whole rule, so that a new rule with the same name does not apply to old tokens. */
function digestOfRule(rule: TrustRule): string {
  return hash('sha256', JSON.stringify(rule), 'base64url').slice(0, RULE_DIGEST_LENGTH)
}

const EXCHANGE_ANOTHER =
  'Have the job request a new token from its issuer, and exchange the new token.'

const RULE_REMOVED: Problem = {
  status: 401,
  title: 'No trust rule matches this job',
  detail: 'The trust rule under which this token was issued has been removed.',
}
