import type { MonotonicClock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'
import { type CallFailure, Calls } from '../../cluster/wire/calls.driver.ts'
import { INSTANCE_CHANNEL, type PeerNetwork } from '../../cluster/wire/index.ts'
import type { ArtifactLocations } from '../../slice/index.ts'
import type { NodeReport } from './report.ts'

/**
 * What the platform's part of a node asks of that of another. A node that does not know a request
 * gives no answer.
 */
export type PeerRequest =
  /** The status of the sender's instances. */
  | { readonly kind: 'report'; readonly report: NodeReport }
  /** A heartbeat for the sender's lease; `isBack`: its first after an interruption. */
  | { readonly kind: 'greeting'; readonly isBack: boolean }
  /** Asks for the receiver's report. */
  | { readonly kind: 'tell' }
  | { readonly kind: NodeTopic }
  /** Tells the receiver's repository where an artifact is. */
  | { readonly kind: 'locations'; readonly locations: ArtifactLocations }
  /** Asks for the load of the receiver's instances. */
  | { readonly kind: 'load' }
  /** The blueprint was deleted with its data: the receiver removes its directories. */
  | { readonly kind: 'delete-data'; readonly blueprint: string }
  /** Asks for the output of the receiver's instances. */
  | {
      readonly kind: 'log'
      readonly owner: string
      readonly lines: number
      readonly afterMs?: number | undefined
    }

/**
 * What each node knows only of itself: how upstream repositories answer it, its last hour of
 * requests, its scheduled backups, its object store, whether it has indexed its deploys, its
 * background jobs, its settings and log, and whether it would come back from a restart.
 */
export type NodeTopic =
  | 'remotes'
  | 'requests'
  | 'backups'
  | 'start-backup'
  | 'storage'
  | 'indexer'
  | 'jobs'
  | 'diagnostics'
  | 'restart-check'

/** Requests between the nodes about instances: JSON over a channel of their own. */
export class PlatformPeers {
  readonly #calls: Calls

  /**
   * Answers what others ask with `serve`: a JSON value, or undefined for a request that it does
   * not know.
   */
  constructor(
    network: PeerNetwork,
    serve: (from: NodeId, request: PeerRequest) => Promise<unknown> | undefined,
    clock?: MonotonicClock,
  ) {
    this.#calls = new Calls({
      network,
      clock,
      channel: INSTANCE_CHANNEL,
      serve: (from, bytes) => serve(from, fromJson(bytes) as PeerRequest)?.then(toJson),
    })
  }

  ask<T>(to: NodeId, request: PeerRequest, timeoutMs = ANSWER_MS): Promise<Result<T, CallFailure>> {
    const decode = (answer: Uint8Array) => fromJson(answer) as T
    return this.#calls.call(to, toJson(request), { timeoutMs, decode })
  }

  close(): void {
    this.#calls.close()
  }
}

/**
 * An answer takes milliseconds; a node that does not give one by then is about to be found down.
 */
const ANSWER_MS = 2_000

function toJson(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value ?? null))
}

/** Only nodes of the cluster reach this channel, so what comes is JSON. */
function fromJson(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString())
}
