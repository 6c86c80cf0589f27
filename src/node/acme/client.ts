/** Signed requests to an ACME authority (RFC 8555, section 6). Failures reject with `AcmeError`. */
import { createPublicKey, type KeyObject } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { calculateJwkThumbprint, exportJWK, FlattenedSign } from 'jose'
import * as z from 'zod/mini'
import { backOffMs } from '../../base/back-off.ts'
import { encodeJson, parseJson } from '../../base/json.ts'
import { errorMessage } from '../../base/text.ts'
import { fetchAs, readText } from '../../outbound/fetch.ts'
import { AcmeError, Directory, explain, Problem, Url } from './messages.ts'

/** Some authorities validate a challenge before they respond, which can take half a minute. */
const REQUEST_TIMEOUT_MS = 60_000
/** Size limit of a response. The largest is a chain of a few kilobytes. */
const RESPONSE_BYTES_MAX = 1_024 * 1_024
/** An authority may reject any nonce, and then sends a new one. */
const NONCE_ATTEMPTS_MAX = 10
const BAD_NONCE = 'urn:ietf:params:acme:error:badNonce'

/**
 * Let's Encrypt reads from replicas, so a new resource can be missing for a moment. It also responds
 * with 409 while it works on a resource.
 */
const MISSING = 404
export const BUSY = 409
/** The repetitions of such a request, which take seven seconds. */
const LAG = { firstMs: 1_000, maxMs: 4_000, repetitionsMax: 3 }

export type Reply = {
  readonly url: string
  readonly status: number
  readonly headers: Headers
  readonly text: string
}

export type Account = {
  readonly userAgent: string
  readonly endpoints: z.output<typeof Directory>
  readonly key: KeyObject
  /** The account's URL. Absent while it is being registered. */
  readonly url?: string
}

export async function readDirectory(url: string, userAgent: string, signal: AbortSignal) {
  return parseReply(Directory, requireSuccess(await send(url, userAgent, { signal })))
}

/** Sends the requests of one attempt, one at a time. */
export class AcmeClient {
  readonly account: Account
  readonly signal: AbortSignal
  #nonce: string | null = null

  constructor(account: Account, signal: AbortSignal) {
    this.account = account
    this.signal = signal
  }

  /** Sends a signed request. Without a payload, it reads the resource. */
  async post(url: string, payload?: object): Promise<Reply> {
    for (let count = 1; ; count++) {
      const reply = await this.#sendSigned(url, payload)
      const mayPass = this.account.url !== undefined && [MISSING, BUSY].includes(reply.status)
      if (!mayPass) return requireSuccess(reply)
      // Only the caller can tell whether a change that has met a conflict is still needed.
      const isConflict = reply.status === BUSY && payload !== undefined
      if (isConflict || count > LAG.repetitionsMax) throw errorOf(reply, 'unavailable')
      await sleep(backOffMs(LAG, count), undefined, { signal: this.signal })
    }
  }

  /** Reads a resource whose URL was stored. Resolves with undefined if the authority disowns it. */
  async find(url: string): Promise<Reply | undefined> {
    try {
      return await this.post(url)
    } catch (cause) {
      if (!(cause instanceof AcmeError)) throw cause
      if (cause.isFinal || cause.failure.status === MISSING) return undefined
      throw cause
    }
  }

  /** Returns the text that proves this account's control of a challenge's host. */
  async keyAuthorization(token: string): Promise<string> {
    return `${token}.${await calculateJwkThumbprint(createPublicKey(this.account.key))}`
  }

  async #sendSigned(url: string, payload: object | undefined): Promise<Reply> {
    const headers = { 'content-type': 'application/jose+json' }
    for (let attempt = 1; ; attempt++) {
      const body = await this.#sign(url, payload)
      const reply = await send(url, this.account.userAgent, {
        method: 'POST',
        headers,
        body,
        signal: this.signal,
      })
      this.#nonce = reply.headers.get('replay-nonce')
      if (problemOf(reply)?.type !== BAD_NONCE || attempt === NONCE_ATTEMPTS_MAX) return reply
    }
  }

  async #sign(url: string, payload: object | undefined): Promise<string> {
    const { key, url: kid } = this.account
    const nonce = this.#nonce ?? (await this.#newNonce())
    const signer = kid === undefined ? { jwk: await exportJWK(createPublicKey(key)) } : { kid }
    const signed = await new FlattenedSign(payload ? encodeJson(payload) : new Uint8Array())
      .setProtectedHeader({ alg: 'ES256', nonce, url, ...signer })
      .sign(key)
    return JSON.stringify(signed)
  }

  async #newNonce(): Promise<string> {
    const { endpoints, userAgent } = this.account
    const reply = await send(endpoints.newNonce, userAgent, { method: 'HEAD', signal: this.signal })
    const nonce = requireSuccess(reply).headers.get('replay-nonce')
    if (nonce === null) throw notAcme(reply)
    return nonce
  }
}

export function parseReply<T>(schema: z.ZodMiniType<T>, reply: Reply): T {
  const parsed = z.safeParse(schema, parseJson(reply.text))
  if (!parsed.success) throw notAcme(reply)
  return parsed.data
}

export function locationOf(reply: Reply): string {
  const location = reply.headers.get('location')
  const isRelative = location?.startsWith('/') === true
  const parsed = z.safeParse(Url, isRelative ? URL.parse(location, reply.url)?.href : location)
  if (!parsed.success) throw notAcme(reply)
  return parsed.data
}

/** Returns the delay in a `Retry-After` header, which holds seconds or a date. */
export function retryAfterMsOf({ headers }: Reply): number | undefined {
  const value = headers.get('retry-after') ?? ''
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1_000 : Date.parse(value) - Date.now()
  return delayMs > 0 ? delayMs : undefined
}

type Request = Parameters<typeof fetchAs>[2] & { readonly signal: AbortSignal }

async function send(url: string, userAgent: string, request: Request): Promise<Reply> {
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)])
  const headers = { 'user-agent': userAgent, ...request.headers }
  try {
    const response = await fetchAs('acme', url, { ...request, headers, signal })
    const text = await readText(response, RESPONSE_BYTES_MAX)
    if (text === undefined) throw new Error('the response is too large')
    return { url, status: response.status, headers: response.headers, text }
  } catch (cause) {
    const reason = `the request to ${new URL(url).host} failed: ${errorMessage(cause)}`
    throw new AcmeError('unavailable', reason)
  }
}

function problemOf({ status, text }: Reply) {
  return status < 400 ? undefined : z.safeParse(Problem, parseJson(text)).data
}

function requireSuccess(reply: Reply): Reply {
  if (reply.status < 300) return reply
  throw errorOf(reply, reply.status < 500 ? 'refused' : 'unavailable')
}

function errorOf(reply: Reply, kind: AcmeError['failure']['kind']): AcmeError {
  const { url, status } = reply
  const reason = explain(problemOf(reply)) ?? `${url} responded with status ${status}`
  return new AcmeError(kind, reason, { status, retryAfterMs: retryAfterMsOf(reply) })
}

function notAcme({ url }: Reply): AcmeError {
  return new AcmeError('refused', `${url} did not send an ACME response: check acme_directory`)
}
