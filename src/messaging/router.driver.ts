import { addAbortListener, setMaxListeners } from 'node:events'
import type { Feed } from 'aether/slice'
import type { Peer } from 'aether/slice/placement'
import { backOffMs } from '../base/back-off.ts'
import { ChangeSignal } from '../base/change-signal.ts'
import { ok } from '../base/result.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import { errorMessage } from '../base/text.ts'
import { PURGE_PATH } from './api/admin-methods.ts'
import { done } from './api/consuming.ts'
import type { Answer } from './api/operation.ts'
import { replyOf } from './api/reply.http.ts'
import { runOperation } from './api/routes.ts'
import type { BlueprintBroker } from './blueprint-broker.ts'
import type { Outcome } from './broker.ts'
import type { Brokers } from './brokers.ts'
import type { Caller } from './consumers/long-poll.ts'
import type { Route } from './gateway.tcp.ts'
import type { Ownership } from './ownership.ts'
import type { PeerCall, Peers, Reply } from './peers.http.ts'
import { NOT_OWNER, refuse } from './refusal.ts'

/** Longer than a takeover, and shorter than the time-outs of clients. */
const OWNER_WAIT_MS = 8_000

/** An owner that refuses may be opening its broker, which no view announces. */
const BACK_OFF = { firstMs: 50, maxMs: 250 }

/** For the owner before to answer the writes that it has begun. */
const HANDOVER_MS = 500

/** By then the cluster has given this process's rows to others. */
const NODE_AWAY_MS = 500

/** The status with which a peer says that it has no open broker for the blueprint. */
export const MISDIRECTED = 421

/** One owner's time, which ends for all that waits for it when another takes over. */
type Tenure = { readonly owner: string; readonly ended: AbortController }

/** Takes requests and connections to the process that owns their blueprint. */
export class Router {
  readonly #brokers: Brokers
  readonly #peers: Peers
  readonly #feed: Feed
  readonly #tenures = new Map<string, Tenure>()
  readonly #changes = new ChangeSignal(systemClock)
  #ownership: Ownership | undefined
  #isNodeAway = false

  constructor(brokers: Brokers, peers: Peers, feed: Feed) {
    this.#brokers = brokers
    this.#peers = peers
    this.#feed = feed
  }

  /** Undefined gives up all blueprints. */
  use(ownership: Ownership | undefined): void {
    this.#ownership = ownership
    this.#changes.notify()
    const own = [...(ownership?.settings ?? [])].filter(([name]) => this.#ownerOf(name) === 'here')
    this.#brokers.assign({ settings: new Map(own), shares: ownership?.shares ?? [] })
    for (const [blueprint, { owner, ended }] of this.#tenures) {
      if (owner === ownerName(this.#ownerOf(blueprint))) continue
      this.#tenures.delete(blueprint)
      setTimeout(() => ended.abort(), HANDOVER_MS).unref()
    }
  }

  /** Call it several times a second: the feed does not say when the node is lost. */
  checkNode(): void {
    const isAway = this.#feed.disconnectedMs > NODE_AWAY_MS
    if (isAway === this.#isNodeAway) return
    this.#isNodeAway = isAway
    this.use(this.#ownership)
  }

  /** Runs an operation of the HTTP interface wherever its owner is. */
  async call(call: PeerCall, gone: AbortSignal): Promise<Reply> {
    const replied = await this.#withOwner(call.blueprint, async (owner, ended) => {
      if (gone.aborted) return ok(replyOf(NOT_OWNER))
      const replied =
        owner === 'here'
          ? ok(await this.callHere(call, gone))
          : await this.#peers.post(owner, call, AbortSignal.any([gone, ended]))
      return replied.ok && replied.value.status === MISDIRECTED ? NOT_OWNER : replied
    })
    return replied.ok ? replied.value : replyOf(replied)
  }

  /** For a request that a peer has forwarded, which is never forwarded again. */
  async callHere({ blueprint, path, body }: PeerCall, gone: AbortSignal): Promise<Reply> {
    const misdirected = { ...replyOf(NOT_OWNER), status: MISDIRECTED }
    if (this.#ownerOf(blueprint) !== 'here') return misdirected
    if (path === PURGE_PATH) return replyOf(done(await this.#brokers.purge(blueprint)))
    const ended = this.#tenureOf(blueprint)
    const broker = await until(ended, this.#brokers.get(blueprint), NOT_OWNER)
    if (!broker.ok) return misdirected
    const input = parseBody(body)
    if (!input.ok) return replyOf(input)
    const running = runOperation(broker.value, path, input.value, callerOf(gone, broker.value))
    return replyOf(await until<Answer>(ended, running, MOVED))
  }

  /** As `Gateway.route`. A tunnel is destroyed when its other end is no longer the owner. */
  route(blueprint: string, note: string): Promise<Outcome<Route>> {
    return this.#withOwner<Route>(blueprint, async (owner, ended) => {
      if (owner === 'here') {
        const broker = await until(ended, this.#brokers.get(blueprint), NOT_OWNER)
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

  /** Repeats `attempt` while it finds no owner. */
  async #withOwner<T>(
    blueprint: string,
    attempt: (owner: 'here' | Peer, ended: AbortSignal) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const untilMs = performance.now() + OWNER_WAIT_MS
    for (let failures = 1; ; failures++) {
      const owner = this.#ownerOf(blueprint)
      const outcome = owner ? await attempt(owner, this.#tenureOf(blueprint)) : NOT_OWNER
      if (outcome.ok || outcome.error.kind !== 'unavailable') return outcome
      if (this.#ownership === undefined || performance.now() > untilMs) return outcome
      await this.#changes.next(backOffMs(BACK_OFF, failures))
    }
  }

  #ownerOf(blueprint: string): 'here' | Peer | undefined {
    return this.#ownership?.ownerOf(blueprint, this.#isNodeAway)
  }

  #tenureOf(blueprint: string): AbortSignal {
    const known = this.#tenures.get(blueprint)
    if (known !== undefined) return known.ended.signal
    const ended = new AbortController()
    setMaxListeners(0, ended.signal)
    this.#tenures.set(blueprint, { owner: ownerName(this.#ownerOf(blueprint)), ended })
    return ended.signal
  }
}

function ownerName(owner: 'here' | Peer | undefined): string {
  return typeof owner === 'object' ? owner.boot : `${owner}`
}

/** A write waits for a node that is away, but its client should ask the next owner. */
async function until<T>(ended: AbortSignal, work: Promise<T>, otherwise: T): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  using _listening = addAbortListener(ended, () => resolve(otherwise))
  work.then(resolve, reject)
  return await promise
}

/** A long poll ends when its client is gone, and when its broker is. */
function callerOf(gone: AbortSignal, broker: BlueprintBroker): Caller {
  return {
    get isGone() {
      return gone.aborted || broker.isClosed
    },
    onGone(listener) {
      const listening = addAbortListener(gone, listener)
      const unsubscribe = broker.onClose(listener)
      return () => {
        listening[Symbol.dispose]()
        unsubscribe()
      }
    },
  }
}

const decoder = new TextDecoder('utf-8', { fatal: true })

function parseBody(body: Uint8Array | undefined): Outcome<unknown> {
  try {
    return ok(body?.length ? JSON.parse(decoder.decode(body)) : {})
  } catch (cause) {
    return refuse('invalid', `The body is not JSON in UTF-8: ${errorMessage(cause)}`)
  }
}

const MOVED = refuse('outcome-unknown', 'Another node took over before the write was confirmed.')
