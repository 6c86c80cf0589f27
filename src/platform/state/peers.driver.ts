import type { MonotonicClock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'
import { type CallFailure, Calls } from '../../cluster/wire/calls.driver.ts'
import { INSTANCE_CHANNEL, type PeerNetwork } from '../../cluster/wire/index.ts'
import type { ArtifactLocations, RecentFilesQuery } from '../../slice/index.ts'
import type { LogPosition } from '../runner/logs/log-page.disk.ts'
import type { NodeReport } from './report.ts'

/**
 * A request from one node's platform to another node's platform. Nodes do not respond to unknown
 * requests.
 */
export type PeerRequest =
  /** Delivers the status of the sender's instances. */
  | { readonly kind: 'report'; readonly report: NodeReport }
  /** Heartbeat for the sender's lease. `isBack` marks the first heartbeat after an interruption. */
  | { readonly kind: 'greeting'; readonly isBack: boolean }
  /** Requests the receiver's `NodeReport`. */
  | { readonly kind: 'tell' }
  | { readonly kind: NodeTopic }
  /** Notifies the receiver's repository of an artifact's locations. */
  | { readonly kind: 'locations'; readonly locations: ArtifactLocations }
  /** Asks the receiver's repository about the files of a take-back. */
  | { readonly kind: 'recent-files'; readonly query: RecentFilesQuery }
  /** Requests the load of the receiver's instances. */
  | { readonly kind: 'load' }
  /** Tells the receiver to remove the directories of a blueprint that was deleted with its data. */
  | { readonly kind: 'delete-data'; readonly blueprint: string }
  /** Starts or polls the copy of the receiver's data for a backup. */
  | { readonly kind: 'copy-data'; readonly run: string }
  /** Requests a page of the log of one of the receiver's tasks. */
  | { readonly kind: 'task-log'; readonly id: string; readonly from: LogPosition }
  /** Requests the log lines of the receiver's instances. */
  | {
      readonly kind: 'log'
      readonly owner: string
      readonly lines: number
      readonly afterMs?: number | undefined
      readonly omitsServices?: boolean | undefined
    }

/**
 * Node-local information that other nodes can query: the health of upstream repositories, the last
 * hour of requests, scheduled backups, the object store, the indexing of deploys, background jobs,
 * settings and log, and whether a restart would succeed. `start-backup` triggers a backup.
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

/** Sends and serves platform requests between nodes, as JSON over a dedicated channel. */
export class PlatformPeers {
  readonly #calls: Calls

  /**
   * `serve` handles incoming requests. It resolves with a JSON value, or returns undefined for an
   * unknown request.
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

  ask<T>(
    to: NodeId,
    request: PeerRequest,
    timeoutMs = REQUEST_TIMEOUT_MS,
  ): Promise<Result<T, CallFailure>> {
    const decode = (response: Uint8Array) => fromJson(response) as T
    return this.#calls.call(to, toJson(request), { timeoutMs, decode })
  }

  close(): void {
    this.#calls.close()
  }
}

/** Default request timeout. Most responses take milliseconds. */
const REQUEST_TIMEOUT_MS = 2_000

function toJson(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value ?? null))
}

/** Parses a message without validation, since only cluster nodes can reach this channel. */
function fromJson(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString())
}
