import type { TrustRule } from '../../../api-types/trust.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { createPrincipal, type Log, type Problem } from '../../../slice/index.ts'
import { type Credential, expiredToken, type TokenVerifier } from '../credential.ts'
import { reasonOf } from '../error-reason.ts'
import type { AccessPolicy } from '../policy.ts'
import { type Claims, matchesClaims, valuesOf } from './claims.ts'
import { type ExchangedTokens, isExchangedToken, type Job } from './exchanged-tokens.ts'
import { IssuerKeys } from './issuer-keys.ts'

export type JobTokensOptions = {
  readonly rules: () => readonly TrustRule[]
  readonly policy: () => AccessPolicy
  readonly exchanged: ExchangedTokens
  readonly log: Log
}

/** Allowed clock skew between the issuer and this node. */
const CLOCK_TOLERANCE_MS = 30_000

/** Cache lifetime of a verified token. After that it is checked against the current keys. */
const CACHE_LIFETIME_MS = 60_000

/** A JSON Web Token in compact form. `eyJ` is the base64 encoding of its header's leading `{"`. */
const JWT = /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/

/**
 * Authenticates CI jobs. Accepts a job's OIDC token if a trust rule matches its claims, and the
 * token that a job received in exchange for its OIDC token.
 */
export class JobTokens implements TokenVerifier {
  readonly #options: JobTokensOptions
  readonly #issuers = new Map<string, IssuerKeys>()

  constructor(options: JobTokensOptions) {
    this.#options = options
  }

  recognises(token: string): boolean {
    return JWT.test(token) || isExchangedToken(token)
  }

  async verify(token: string): Promise<Result<Credential | undefined, Problem>> {
    const { rules, exchanged } = this.#options
    if (rules().length === 0) return ok(undefined)
    const job = isExchangedToken(token)
      ? await exchanged.read(token, rules(), Date.now())
      : await this.verifyOidcToken(token)
    return job.ok ? ok(job.value && this.#credentialOf(job.value)) : job
  }

  /** Verifies a job's OIDC token. Returns undefined for any other kind of token. */
  async verifyOidcToken(token: string): Promise<Result<Job | undefined, Problem>> {
    const decoded = await decode(token)
    if (decoded === undefined) return ok(undefined)
    // The claims are not verified yet: they only select the rules whose keys are tried.
    const { claims, keyId } = decoded
    const issuerRules = this.#options.rules().filter(({ issuer }) => issuer === claims['iss'])
    const candidates = issuerRules.filter((rule) => matchesClaims(rule, claims))
    const matched: TrustRule[] = []
    // A 503 takes precedence over other errors, since the token may be accepted on a retry.
    let problem: Problem | undefined
    for (const rule of candidates) {
      const verified = await this.#verifySignature(token, rule, keyId)
      if (verified.ok) matched.push(rule)
      else if (problem?.status !== 503) problem = verified.error
    }
    if (matched.length === 0) return err(problem ?? noRuleFor(claims, issuerRules.length > 0))
    return ok({ rules: matched, expiresMs: Number(claims['exp']) * 1_000 + CLOCK_TOLERANCE_MS })
  }

  #credentialOf({ rules, expiresMs }: Job): Credential {
    const policy = this.#options.policy()
    const principal = createPrincipal({
      name: `trust:${rules[0]?.name}`,
      isAnonymous: false,
      permissions: rules.flatMap((rule) => policy.ofRole(`trust:${rule.name}`, rule)),
      releases: rules.find(({ role }) => role === 'release')?.blueprint,
      views: policy.viewedBy(rules.map(({ name }) => `trust:${name}`)),
    })
    return { principal, validUntilMs: Math.min(expiresMs, Date.now() + CACHE_LIFETIME_MS) }
  }

  /**
   * Verifies the signature and validity period. `createLocalJWKSet` rejects the `none` algorithm
   * and shared secrets.
   */
  async #verifySignature(
    token: string,
    { issuer, keys: configuredKeys }: TrustRule,
    keyId: string | undefined,
  ): Promise<Result<void, Problem>> {
    const keys =
      configuredKeys === undefined
        ? await this.#issuerKeys(issuer).keysFor(keyId)
        : ok(configuredKeys)
    if (!keys.ok) {
      const detail = `The keys of ${issuer} cannot be fetched right now: ${keys.error}.`
      return err({ status: 503, title: 'Issuer unavailable', detail })
    }
    const { createLocalJWKSet, errors, jwtVerify } = await import('jose')
    try {
      await jwtVerify(token, createLocalJWKSet({ keys: [...keys.value] }), {
        issuer,
        requiredClaims: ['exp'],
        clockTolerance: CLOCK_TOLERANCE_MS / 1_000,
      })
      return ok(undefined)
    } catch (cause) {
      if (cause instanceof errors.JWTExpired) {
        return err(expiredToken(Number(cause.payload.exp) * 1_000, EXCHANGE_ADVICE))
      }
      const detail = `The CI job token is not valid: ${reasonOf(cause)}.`
      return err({ status: 401, title: 'Invalid job token', detail })
    }
  }

  #issuerKeys(issuer: string): IssuerKeys {
    const keys = this.#issuers.get(issuer) ?? new IssuerKeys(issuer, this.#options.log)
    this.#issuers.set(issuer, keys)
    return keys
  }
}

const EXCHANGE_ADVICE =
  'Have the job exchange its OIDC token for a one-hour token first: aether token exchange'

/** Decodes a JSON Web Token without verifying it. Returns undefined if the text is not a JWT. */
async function decode(token: string) {
  const { decodeJwt, decodeProtectedHeader } = await import('jose')
  try {
    return { claims: decodeJwt(token) as Claims, keyId: decodeProtectedHeader(token).kid }
  } catch {
    return undefined
  }
}

/**
 * Returns the 401 for a token that matches no rule. It quotes only the token's claims, never the
 * rules, because the sender is unauthenticated.
 */
function noRuleFor(claims: Claims, isIssuerKnown: boolean): Problem {
  const show = (name: string) => `${name} ${JSON.stringify(valuesOf(claims, name).join(' '))}`
  const condition = isIssuerKnown
    ? `matches ${show('aud')} and ${show('sub')}`
    : `has ${show('iss')}`
  const detail = `No trust rule ${condition}. An administrator can list the rules with aether trust list.`
  return { status: 401, title: 'No trust rule matches this job', detail }
}
