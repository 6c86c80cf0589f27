import { addAbortListener, setMaxListeners } from 'node:events'
import type { Feed } from 'aether/slice'
import type { Peer } from 'aether/slice/placement'
import { backOffMs } from '../base/back-off.ts'
import { ChangeSignal } from '../base/change-signal.ts'
import { ok } from '../base/result.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import { errorMessage } from '../base/text.ts'
import { PURGE_PATH } from './api/admin-methods.ts'
import { withEmptyBody } from './api/consuming.ts'
import type { ApiResult } from './api/operation.ts'
import { replyOf } from './api/reply.http.ts'
import { runOperation } from './api/routes.ts'
import type { BlueprintBroker } from './blueprint-broker.ts'
import type { BrokerResult } from './broker.ts'
import type { Brokers } from './brokers.ts'
import type { Caller } from './consumers/long-poll.ts'
import type { Route } from './gateway.tcp.ts'
import type { Ownership } from './ownership.ts'
import type { PeerCall, Peers, Reply } from './peers.http.ts'
import { NOT_OWNER, refuse } from './refusal.ts'

/** Maximum wait for an owner: longer than a takeover, and shorter than client timeouts. */
const OWNER_WAIT_MS = 8_000

/**
 * Retry delays. An owner that rejects a request may still be opening its broker, and no feed update
 * signals when it is ready.
 */
const BACK_OFF = { firstMs: 50, maxMs: 250 }

/**
 * Delay between an owner change and cancelling the pending requests, in which the previous owner
 * can still respond to writes in progress.
 */
const HANDOVER_MS = 500

/**
 * Time without a node connection after which this process assumes that the cluster has moved its
 * blueprints to other processes.
 */
const NODE_DISCONNECTED_MS = 500

/** HTTP status that a peer returns when it has no open broker for the blueprint. */
export const MISDIRECTED = 421

/**
 * Period in which one process owns a blueprint. `ended` is aborted `HANDOVER_MS` after the owner
 * changes, which cancels the pending requests.
 */
type Tenure = { readonly owner: string; readonly ended: AbortController }

/** Routes requests and connections to the process that owns their blueprint. */
export class Router {
  readonly #brokers: Brokers
  readonly #peers: Peers
  readonly #feed: Feed
  readonly #tenures = new Map<string, Tenure>()
  readonly #changes = new ChangeSignal(systemClock)
  #ownership: Ownership | undefined
  #isNodeDisconnected = false

  constructor(brokers: Brokers, peers: Peers, feed: Feed) {
    this.#brokers = brokers
    this.#peers = peers
    this.#feed = feed
  }

  /** Applies a new ownership assignment. Passing undefined releases all blueprints. */
  use(ownership: Ownership | undefined): void {
    this.#ownership = ownership
    this.#changes.notify()
    const all = [...(ownership?.settings ?? [])]
    const owned = all.filter(([name]) => this.#ownerOf(name) === 'here')
    this.#brokers.assign({ settings: new Map(owned), shares: ownership?.shares ?? [] })
    for (const [blueprint, { owner, ended }] of this.#tenures) {
      if (owner === ownerId(this.#ownerOf(blueprint))) continue
      this.#tenures.delete(blueprint)
      setTimeout(() => ended.abort(), HANDOVER_MS).unref()
    }
  }

  /**
   * Updates ownership if the node connection was lost or restored. Call it several times a second,
   * because the feed does not report a lost node.
   */
  checkNode(): void {
    const isDisconnected = this.#feed.disconnectedMs > NODE_DISCONNECTED_MS
    if (isDisconnected === this.#isNodeDisconnected) return
    this.#isNodeDisconnected = isDisconnected
    this.use(this.#ownership)
  }

  /** Runs an HTTP API operation on the blueprint's owner, locally or by forwarding it. */
  async call(call: PeerCall, clientGone: AbortSignal): Promise<Reply> {
    const outcome = await this.#withOwner(call.blueprint, async (owner, ended) => {
      if (clientGone.aborted) return ok(replyOf(NOT_OWNER))
      const reply =
        owner === 'here'
          ? ok(await this.callHere(call, clientGone))
          : await this.#peers.post(owner, call, AbortSignal.any([clientGone, ended]))
      const isMisdirected = reply.ok && reply.value.status === MISDIRECTED
      return isMisdirected ? NOT_OWNER : reply
    })
    return outcome.ok ? outcome.value : replyOf(outcome)
  }

  /**
   * Runs an operation in this process. Never forwards it, so it also serves requests from peers.
   */
  async callHere({ blueprint, path, body }: PeerCall, clientGone: AbortSignal): Promise<Reply> {
    const misdirected = { ...replyOf(NOT_OWNER), status: MISDIRECTED }
    if (this.#ownerOf(blueprint) !== 'here') return misdirected
    if (path === PURGE_PATH) return replyOf(withEmptyBody(await this.#brokers.purge(blueprint)))
    const ended = this.#tenureSignal(blueprint)
    const broker = await raceAbort(ended, this.#brokers.get(blueprint), NOT_OWNER)
    if (!broker.ok) return misdirected
    const input = parseBody(body)
    if (!input.ok) return replyOf(input)
    const caller = callerOf(clientGone, broker.value)
    const running = runOperation(broker.value, path, input.value, caller)
    return replyOf(await raceAbort<ApiResult>(ended, running, MOVED))
  }

  /** Implements `Gateway.route`. A tunnel is destroyed when its remote end loses ownership. */
  route(blueprint: string, note: string): Promise<BrokerResult<Route>> {
    return this.#withOwner<Route>(blueprint, async (owner, ended) => {
      if (owner === 'here') {
        const broker = await raceAbort(ended, this.#brokers.get(blueprint), NOT_OWNER)
        return broker.ok ? ok({ kind: 'local', broker: broker.value }) : broker
      }
      const tunnel = await this.#peers.tunnel(owner, blueprint, note, ended)
      if (!tunnel.ok) return tunnel
      const socket = tunnel.value
      const listening = addAbortListener(ended, () => socket.destroy())
      socket.once('close', () => listening[Symbol.dispose]())
      return ok({ kind: 'remote', socket })
    })
  }

  /** Runs `attempt` against the current owner, and retries while the owner is unavailable. */
  async #withOwner<T>(
    blueprint: string,
    attempt: (owner: 'here' | Peer, ended: AbortSignal) => Promise<BrokerResult<T>>,
  ): Promise<BrokerResult<T>> {
    const deadlineMs = performance.now() + OWNER_WAIT_MS
    for (let failures = 1; ; failures++) {
      const owner = this.#ownerOf(blueprint)
      const outcome = owner ? await attempt(owner, this.#tenureSignal(blueprint)) : NOT_OWNER
      if (outcome.ok || outcome.error.kind !== 'unavailable') return outcome
      if (this.#ownership === undefined || performance.now() > deadlineMs) return outcome
      await this.#changes.next(backOffMs(BACK_OFF, failures))
    }
  }

  #ownerOf(blueprint: string): 'here' | Peer | undefined {
    return this.#ownership?.ownerOf(blueprint, this.#isNodeDisconnected)
  }

  /** Returns a signal that aborts when the blueprint's current owner is replaced. */
  #tenureSignal(blueprint: string): AbortSignal {
    const tenure = this.#tenures.get(blueprint)
    if (tenure !== undefined) return tenure.ended.signal
    const ended = new AbortController()
    setMaxListeners(0, ended.signal)
    this.#tenures.set(blueprint, { owner: ownerId(this.#ownerOf(blueprint)), ended })
    return ended.signal
  }
}

function ownerId(owner: 'here' | Peer | undefined): string {
  return typeof owner === 'object' ? owner.boot : `${owner}`
}

/**
 * Resolves with the result of `work`, or with `fallback` once `ended` aborts. Without this, a write
 * that blocks while the node is disconnected would keep its client from trying the next owner.
 */
async function raceAbort<T>(ended: AbortSignal, work: Promise<T>, fallback: T): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  using _listening = addAbortListener(ended, () => resolve(fallback))
  work.then(resolve, reject)
  return await promise
}

/** Creates a `Caller` that ends a long poll when the client disconnects or the broker closes. */
function callerOf(clientGone: AbortSignal, broker: BlueprintBroker): Caller {
  return {
    get isGone() {
      return clientGone.aborted || broker.isClosed
    },
    onGone(listener) {
      const listening = addAbortListener(clientGone, listener)
      const unsubscribe = broker.onClose(listener)
      return () => {
        listening[Symbol.dispose]()
        unsubscribe()
      }
    },
  }
}

const decoder = new TextDecoder('utf-8', { fatal: true })

function parseBody(body: Uint8Array | undefined): BrokerResult<unknown> {
  try {
    return ok(body?.length ? JSON.parse(decoder.decode(body)) : {})
  } catch (cause) {
    return refuse('invalid', `The body is not JSON in UTF-8: ${errorMessage(cause)}`)
  }
}

const MOVED = refuse('outcome-unknown', 'Another node took over before the write was confirmed.')
