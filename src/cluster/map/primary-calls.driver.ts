/**
 * Calls primaries on other nodes, either directly or through a relay: a node that reaches both ends
 * of a broken link.
 *
 *     relayed request    sized(id of the primary)  request
 *     relayed response   the primary's response; empty if the request was not forwarded
 *
 * 1. A relay forwards only to the primary itself, so there is at most one relay and no loop.
 * 2. A request is relayed only while this node has no contact with the primary and other nodes
 *    report that they receive its heartbeats. A dead node sends none, so its callers wait for the
 *    next primary instead of flooding the remaining nodes.
 */
import { BinaryReader, encodeTransient } from '../../base/binary.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type CallFailure, type CallOptions, Calls } from '../wire/calls.driver.ts'
import { MAP_CHANNEL, type PeerNetwork, RELAY_CHANNEL } from '../wire/index.ts'

export class PrimaryCalls {
  readonly #options: PrimaryCallsOptions
  readonly #directCalls: Calls
  readonly #relayedCalls: Calls
  #relayedCount = 0

  /** Starts serving requests for local primaries and relaying requests for remote primaries. */
  constructor(options: PrimaryCallsOptions) {
    const { network, serve } = options
    this.#options = options
    this.#directCalls = new Calls({
      network,
      channel: MAP_CHANNEL,
      serve: (_from, request) => serve(request),
    })
    this.#relayedCalls = new Calls({
      network,
      channel: RELAY_CHANNEL,
      serve: (_from, request) => this.#relay(request),
      limits: { pending: RELAYED_MAX, served: RELAYED_MAX },
    })
  }

  /**
   * Like `Calls.call`. `not-sent` means that the primary has not received the request, either
   * directly or through a relay.
   */
  call<T>(
    primary: NodeId,
    request: Uint8Array,
    options: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    const relays = this.#options.relaysTo(primary)
    if (relays.length === 0) return this.#directCalls.call(primary, request, options)
    // Rotate through the relays, because a relay's last report about the primary may be outdated.
    const relay = relays[this.#relayedCount % relays.length] as NodeId
    this.#relayedCount++
    return this.#callThrough(relay, primary, request, options)
  }

  /** Fails all calls in flight, and stops serving. */
  close(): void {
    this.#directCalls.close()
    this.#relayedCalls.close()
  }

  async #callThrough<T>(
    relay: NodeId,
    primary: NodeId,
    request: Uint8Array,
    { timeoutMs, decode }: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    const notForwarded = err({
      kind: 'not-sent',
      reason: `${relay} could not forward the request to ${primary}`,
    } as const)
    const outcome = await this.#relayedCalls.call(relay, encodeRelayed(primary, request), {
      timeoutMs,
      decode: (bytes) => {
        if (bytes.length === 0) return notForwarded
        const response = decode(bytes)
        return response === undefined ? undefined : ok(response)
      },
    })
    return outcome.ok ? outcome.value : outcome
  }

  #relay(relayed: Uint8Array): Promise<Uint8Array> | undefined {
    const decoded = decodeRelayed(relayed)
    return decoded && this.#forward(decoded)
  }

  /** Forwards a request. Rejects if the primary may have executed it without responding. */
  async #forward({ primary, request }: RelayedRequest): Promise<Uint8Array> {
    const outcome = await this.#directCalls.call(primary, request, {
      timeoutMs: FORWARD_TIMEOUT_MS,
      decode: (response) => response,
    })
    if (outcome.ok) return outcome.value
    if (outcome.error.kind === 'not-sent') return NOT_FORWARDED
    throw new Error(outcome.error.reason)
  }
}

export type PrimaryCallsOptions = {
  readonly network: PeerNetwork
  /** Serves a request for a local primary, like a `CallServer`. */
  readonly serve: (request: Uint8Array) => Promise<Uint8Array> | undefined
  readonly relaysTo: RelaysTo
}

/**
 * Returns the nodes that can relay to `peer`. The list is empty if this node has contact with
 * `peer`, or if no other node does.
 */
export type RelaysTo = (peer: NodeId) => readonly NodeId[]

/**
 * Maximum number of concurrent requests that a node relays for another node. It is an eighth of the
 * limit for calls to a primary, which leaves most of that limit for the relay's own calls.
 */
const RELAYED_MAX = 128

/** Timeout of a forwarded request. After this time the original caller retries anyway. */
const FORWARD_TIMEOUT_MS = 2_000

const NOT_FORWARDED = new Uint8Array()

type RelayedRequest = { readonly primary: NodeId; readonly request: Uint8Array }

function encodeRelayed(primary: NodeId, request: Uint8Array): Uint8Array {
  return encodeTransient((writer) => writer.sizedText(primary).bytes(request))
}

/** Decodes a relayed request, or returns undefined if it is malformed. */
function decodeRelayed(bytes: Uint8Array): RelayedRequest | undefined {
  try {
    const reader = new BinaryReader(bytes)
    return { primary: reader.sizedText() as NodeId, request: reader.rest() }
  } catch {
    return undefined
  }
}
