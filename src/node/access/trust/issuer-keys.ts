import * as z from 'zod/mini'
import { err, ok, type Result } from '../../../base/result.ts'
import { isSecureUrl } from '../../../base/secure-url.ts'
import { fetchAs, readText } from '../../../outbound/fetch.ts'
import type { Log } from '../../../slice/index.ts'
import { reasonOf } from '../error-reason.ts'

/**
 * Age after which the next use of the keys refreshes them in the background. A key that the issuer
 * withdraws keeps working until a refresh succeeds.
 */
const REFRESH_MS = 10 * 60_000

/** Minimum time between fetches, so that tokens with unknown key ids cannot flood the issuer. */
const COOLDOWN_MS = 5_000

/** Timeout for each of the two requests. Their sum is below the timeouts of Maven and Gradle. */
const TIMEOUT_MS = 5_000

/** Size limit for discovery documents and key sets, which normally have a few kilobytes. */
const DOCUMENT_BYTES_MAX = 1_024 * 1_024

const Discovery = z.object({ issuer: z.string(), jwks_uri: z.string() })
const KeySet = z.object({ keys: z.array(z.looseObject({ kid: z.optional(z.string()) })) })

export type Keys = readonly Readonly<Record<string, unknown>>[]

/**
 * Caches the signing keys of one issuer, found through OpenID Connect Discovery. Unlike the remote
 * key set of `jose`, it keeps the last keys for as long as the issuer is down.
 */
export class IssuerKeys {
  readonly #issuer: string
  readonly #log: Log
  #keys: Keys = []
  #failure: string | undefined
  #fetchedMs = -Infinity
  #attemptedMs = -Infinity
  #fetching: Promise<void> | undefined

  constructor(issuer: string, log: Log) {
    this.#issuer = issuer
    this.#log = log
  }

  /**
   * Returns the issuer's keys. Waits for a fetch only if `keyId` is not cached. The error is a
   * sentence fragment that gives the reason.
   */
  async keysFor(keyId: string | undefined): Promise<Result<Keys, string>> {
    const nowMs = Date.now()
    const isCached = this.#hasKey(keyId)
    const needsFetch = !isCached || nowMs - this.#fetchedMs > REFRESH_MS
    const mayFetch = nowMs - this.#attemptedMs > COOLDOWN_MS
    if (needsFetch && mayFetch) this.#fetching ??= this.#fetch()
    if (isCached) return ok(this.#keys)

    await this.#fetching
    if (!this.#hasKey(keyId) && this.#failure !== undefined) return err(this.#failure)
    return ok(this.#keys)
  }

  /** Reports whether the key is cached. Without a `keyId`, any key counts. */
  #hasKey(keyId: string | undefined): boolean {
    return this.#keys.some((key) => keyId === undefined || key['kid'] === keyId)
  }

  async #fetch(): Promise<void> {
    const issuer = this.#issuer
    try {
      const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`
      const discovery = await fetchJson(url, Discovery)
      if (discovery.issuer !== issuer)
        throw new Error(`it reports its issuer as ${discovery.issuer}`)
      this.#keys = (await fetchJson(discovery.jwks_uri, KeySet)).keys
      this.#fetchedMs = Date.now()
      this.#failure = undefined
    } catch (cause) {
      const reason = reasonOf(cause)
      if (reason !== this.#failure) this.#log.warn({ issuer, reason }, NO_KEYS)
      this.#failure = reason
    } finally {
      this.#attemptedMs = Date.now()
      this.#fetching = undefined
    }
  }
}

const NO_KEYS = 'the signing keys of a trusted issuer cannot be fetched'

async function fetchJson<T>(url: string, schema: z.ZodMiniType<T>): Promise<T> {
  if (!isSecureUrl(url)) throw new Error(`${url} is not an https URL`)
  const response = await fetchAs('openid', url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
  const text = await readText(response, DOCUMENT_BYTES_MAX)
  if (text === undefined) throw new Error(`${url} is too large`)
  if (!response.ok) throw new Error(`${url} responded with status ${response.status}`)
  const parsed = schema.safeParse(JSON.parse(text))
  if (!parsed.success) throw new Error(`${url} is not an OpenID Connect document`)
  return parsed.data
}
