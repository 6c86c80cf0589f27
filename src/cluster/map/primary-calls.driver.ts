/**
 * Calls to primaries on other nodes, made directly or through a node that reaches both ends of a
 * broken link.
 *
 *     relayed request   sized(name of the primary)  request
 *     relayed answer     the answer; nothing when the primary was not asked
 *
 * 1. A relay asks the primary itself or nobody. So there is at most one relay, and no circle.
 * 2. A request is relayed only while this node has no contact with the primary and others report
 *    that they hear it. Nobody hears a dead node, so its callers wait for the next primary instead
 *    of flooding the remaining nodes.
 */
import { BinaryReader, encodeTransient } from '../../base/binary.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type CallFailure, type CallOptions, Calls } from '../wire/calls.driver.ts'
import { MAP_CHANNEL, type PeerNetwork, RELAY_CHANNEL } from '../wire/index.ts'

export class PrimaryCalls {
  readonly #options: PrimaryCallsOptions
  readonly #direct: Calls
  readonly #relayed: Calls
  #relayedCount = 0

  /** From now on answers requests to primaries here, and relays those to primaries elsewhere. */
  constructor(options: PrimaryCallsOptions) {
    const { network, serve } = options
    this.#options = options
    this.#direct = new Calls({
      network,
      channel: MAP_CHANNEL,
      serve: (_from, request) => serve(request),
    })
    this.#relayed = new Calls({
      network,
      channel: RELAY_CHANNEL,
      serve: (_from, request) => this.#relay(request),
      limits: { asked: RELAYED_MAX, served: RELAYED_MAX },
    })
  }

  /**
   * As `Calls.call`; `not-sent` means that the primary has not seen the request, directly or
   * through a relay.
   */
  call<T>(
    primary: NodeId,
    request: Uint8Array,
    options: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    const relays = this.#options.relaysTo(primary)
    if (relays.length === 0) return this.#direct.call(primary, request, options)
    // The next relay each time, since its last report about the primary may be outdated.
    const relay = relays[this.#relayedCount++ % relays.length] as NodeId
    return this.#callThrough(relay, primary, request, options)
  }

  /** Fails all calls under way, and stops answering. */
  close(): void {
    this.#direct.close()
    this.#relayed.close()
  }

  async #callThrough<T>(
    relay: NodeId,
    primary: NodeId,
    request: Uint8Array,
    { timeoutMs, decode }: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    const notAsked = err({
      kind: 'not-sent',
      reason: `${relay} could not forward the request to ${primary}`,
    } as const)
    const called = await this.#relayed.call(relay, encodeRelayed(primary, request), {
      timeoutMs,
      decode: (bytes) => {
        if (bytes.length === 0) return notAsked
        const answer = decode(bytes)
        return answer === undefined ? undefined : ok(answer)
      },
    })
    return called.ok ? called.value : called
  }

  #relay(relayed: Uint8Array): Promise<Uint8Array> | undefined {
    const decoded = decodeRelayed(relayed)
    return decoded && this.#askFor(decoded)
  }

  /** Rejects when the primary may have carried out the request without answering. */
  async #askFor({ primary, request }: Relayed): Promise<Uint8Array> {
    const called = await this.#direct.call(primary, request, {
      timeoutMs: RELAYED_MS,
      decode: (answer) => answer,
    })
    if (called.ok) return called.value
    if (called.error.kind === 'not-sent') return NOTHING
    throw new Error(called.error.reason)
  }
}

export type PrimaryCallsOptions = {
  readonly network: PeerNetwork
  /** Answers a request to a primary here, as a `CallServer` does. */
  readonly serve: (request: Uint8Array) => Promise<Uint8Array> | undefined
  readonly relaysTo: RelaysTo
}

/**
 * The nodes that can relay to `peer`. Empty while this node has contact with it, and when no other
 * has.
 */
export type RelaysTo = (peer: NodeId) => readonly NodeId[]

/**
 * The most requests that a node relays for another at a time. An eighth of what it may ask a
 * primary, so that most of that is left for its own calls.
 */
const RELAYED_MAX = 128

/** The asking node waits no longer than this, and then repeats the request. */
const RELAYED_MS = 2_000

const NOTHING = new Uint8Array()

type Relayed = { readonly primary: NodeId; readonly request: Uint8Array }

function encodeRelayed(primary: NodeId, request: Uint8Array): Uint8Array {
  return encodeTransient((writer) => writer.sizedText(primary).bytes(request))
}

/** The inverse; undefined for bytes that are none. */
function decodeRelayed(bytes: Uint8Array): Relayed | undefined {
  try {
    const reader = new BinaryReader(bytes)
    return { primary: reader.sizedText() as NodeId, request: reader.rest() }
  } catch {
    return undefined
  }
}
