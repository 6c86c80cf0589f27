/** Takes one order through its states (RFC 8555, section 7.4). */
import { setTimeout as sleep } from 'node:timers/promises'
import type * as z from 'zod/mini'
import { backOffMs } from '../../base/back-off.ts'
import { type AcmeClient, BUSY, locationOf, parseReply, retryAfterMsOf } from './client.ts'
import { checkChain, createChallengeCertificate, createRequest, newKey } from './keys.ts'
import { AcmeError, Authorization, explain, Order, Resource } from './messages.ts'
import type { ChallengeType, IssuedCertificate, PlacedOrder } from './records.ts'

/** The delays between reads of an unfinished resource, unless the authority asks for longer ones. */
const POLLING = { firstMs: 500, maxMs: 10_000 }
/** Limit of a requested delay, so that an attempt has several reads. */
const POLL_DELAY_MS_MAX = 60_000

export type OrderOptions = {
  readonly client: AcmeClient
  readonly host: string
  /** The challenges that the cluster can answer for the host, best first. */
  readonly challengeTypes: readonly ChallengeType[]
  /** The order of an attempt that was interrupted. */
  readonly saved: PlacedOrder | undefined
  /** Stores the order, for whatever answers its challenge, and for any node that has to finish it. */
  readonly save: (order: PlacedOrder) => Promise<void>
  /** Resolves when the nodes answer the challenge with this token. */
  readonly untilServed: (token: string, type: ChallengeType) => Promise<void>
}

type OpenOrder = { readonly placed: PlacedOrder; readonly state: Order }

/** Gets a certificate for a host. Rejects with `AcmeError`, or when the client's signal aborts. */
export async function obtainCertificate(
  options: OrderOptions,
): Promise<Omit<IssuedCertificate, 'directory'>> {
  const { client, host } = options
  const { placed, state } = (await findSavedOrder(options)) ?? (await placeOrder(options))
  const { url, key } = placed
  if (state.status === 'pending') {
    for (const authorization of state.authorizations)
      await authorize(authorization, placed, options)
  }
  let order = await poll(client, url, Order, ({ status }) => !isUnfinished(status))
  if (order.status === 'ready') {
    const request = await createRequest(host, key)
    const csr = request.toString('base64url')
    await advance(client, { url, status: 'ready' }, order.finalize, { csr })
    order = await poll(client, url, Order, ({ status }) => ['valid', 'invalid'].includes(status))
  }
  if (order.certificate === undefined) {
    throw new AcmeError('refused', explain(order.error) ?? `the order is ${order.status}`)
  }
  const { text } = await client.post(order.certificate)
  const nowMs = Date.now()
  const checked = checkChain(text, { host, key, nowMs })
  if (checked.ok) return { ...checked.value, key, receivedMs: nowMs }
  throw new AcmeError('refused', `the issued certificate cannot be used: ${checked.error}`)
}

/** Reads the saved order. Returns undefined if it has failed, or the authority has dropped it. */
async function findSavedOrder({ client, saved }: OrderOptions): Promise<OpenOrder | undefined> {
  if (saved === undefined) return undefined
  const reply = await client.find(saved.url)
  const state = reply && parseReply(Order, reply)
  return state === undefined || state.status === 'invalid' ? undefined : { placed: saved, state }
}

async function placeOrder({ client, host, save }: OrderOptions): Promise<OpenOrder> {
  const identifiers = [{ type: 'dns', value: host }]
  const reply = await client.post(client.account.endpoints.newOrder, { identifiers })
  const placed = { url: locationOf(reply), key: newKey() }
  await save(placed)
  return { placed, state: parseReply(Order, reply) }
}

async function authorize(url: string, placed: PlacedOrder, options: OrderOptions): Promise<void> {
  const { client, host, challengeTypes, save, untilServed } = options
  const first = parseReply(Authorization, await client.post(url))
  if (first.status === 'valid') return
  const offerOf = (type: string) => first.challenges.find((it) => it.type === type)
  const type = challengeTypes.find(offerOf)
  const challenge = type && offerOf(type)
  if (type === undefined || challenge?.token === undefined) {
    const names = challengeTypes.join(' or ').toUpperCase()
    throw new AcmeError('refused', `the authority offers no ${names} challenge for this host`)
  }
  const { token } = challenge
  if (challenge.status === 'pending') {
    const response = await client.keyAuthorization(token)
    const certificate =
      type === 'tls-alpn-01' ? await createChallengeCertificate(host, response) : undefined
    await save({ ...placed, challenge: { token, response, certificate } })
    await untilServed(token, type)
    await advance(client, { url, status: 'pending' }, challenge.url, {})
  }
  // Some authorities leave a failed challenge pending, with an error, until it is requested again.
  const { status, challenges } = await poll(client, url, Authorization, (it) => {
    const hasFailed = it.challenges.some((each) => each.error && each.status === 'pending')
    return hasFailed || !isUnfinished(it.status)
  })
  if (status === 'valid') return
  const problem = challenges.find(({ error }) => error)?.error
  throw new AcmeError('refused', explain(problem) ?? `the authorization is ${status}`)
}

/**
 * Sends the request that moves a resource on from its status. After a conflict, the authority may
 * be working on an earlier request, so it is repeated only while the status stays the same.
 */
async function advance(
  client: AcmeClient,
  resource: { readonly url: string; readonly status: string },
  url: string,
  payload: object,
): Promise<void> {
  for (let count = 1; ; count++) {
    try {
      await client.post(url, payload)
      return
    } catch (cause) {
      if (!(cause instanceof AcmeError) || cause.failure.status !== BUSY) throw cause
    }
    await sleep(backOffMs(POLLING, count), undefined, { signal: client.signal })
    if (parseReply(Resource, await client.post(resource.url)).status !== resource.status) return
  }
}

function isUnfinished(status: string): boolean {
  return status === 'pending' || status === 'processing'
}

async function poll<T>(
  client: AcmeClient,
  url: string,
  schema: z.ZodMiniType<T>,
  isFinished: (resource: T) => boolean,
): Promise<T> {
  for (let count = 1; ; count++) {
    const reply = await client.post(url)
    const resource = parseReply(schema, reply)
    if (isFinished(resource)) return resource
    const requestedMs = Math.min(retryAfterMsOf(reply) ?? 0, POLL_DELAY_MS_MAX)
    const delayMs = Math.max(requestedMs, backOffMs(POLLING, count))
    await sleep(delayMs, undefined, { signal: client.signal })
  }
}
