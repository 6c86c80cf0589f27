import type { NodeId } from '../../../base/ids.ts'
import type { Corrupt, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { type ChunkStore, SEGMENT_BYTES } from '../../../storage/index.ts'
import { FAILOVER_WAIT_MS, LOST } from '../../partition/index.ts'
import type { PeerNetwork } from '../../wire/index.ts'
import { type ChunkPlacement, partitionOfChunk } from '../chunk-placement.ts'
import { type ChunkEntry, isIntact } from '../manifest.ts'
import { ChunkCopies, type Lingering } from './chunk-copies.driver.ts'
import { ChunkPeers } from './chunk-peers.driver.ts'

export type BlobReplicationOptions = {
  readonly network: PeerNetwork
  readonly chunks: ChunkStore
  readonly placement: ChunkPlacement
  /** Time that an upload tries to reach enough replicas. Defaults to `FAILOVER_WAIT_MS`. */
  readonly waitMs?: number | undefined
}

/** Grace period at shutdown, in which nearly complete copies can finish. */
const LINGER_MS = 2_000

/** Sends the chunks of uploads to their replicas, and reads chunks from other nodes. */
export class BlobReplication {
  readonly peers: ChunkPeers
  readonly #options: BlobReplicationOptions
  readonly #lingering = new Set<Lingering>()
  /**
   * The node that most recently failed to respond. It is tried after the other connected holders.
   */
  #lastUnresponsive: NodeId | undefined

  /** Starts listening on `CHUNK_CHANNEL`. */
  constructor(options: BlobReplicationOptions) {
    const { network, chunks, placement } = options
    this.#options = options
    this.peers = new ChunkPeers(network, chunks, (digest) =>
      placement.follows(partitionOfChunk(digest)),
    )
  }

  /** Returns a new `ChunkCopies`, which replicates the chunks of one upload. */
  copies(): ChunkCopies {
    const { placement, waitMs = FAILOVER_WAIT_MS } = this.#options
    return new ChunkCopies({ placement, peers: this.peers, waitMs, lingering: this.#lingering })
  }

  /**
   * Fills `into` with an intact segment from another node. `reason` describes the local problem,
   * for the error message. Nodes outside the chunk's row are tried last, since they may still have
   * the chunk after a move.
   */
  async read(
    entry: ChunkEntry,
    into: Uint8Array,
    segmentIndex: number,
    reason: string,
    timeoutMs?: number,
  ): Promise<Result<void, Corrupt | Unavailable>> {
    const { placement } = this.#options
    const { holders, others } = placement.sourcesOf(entry.digest)
    holders.sort((a, b) => this.#readOrder(a) - this.#readOrder(b))
    let unreachableCount = 0
    for (const from of [...holders, ...others]) {
      const position = segmentIndex * SEGMENT_BYTES
      const outcome = await this.peers.read(from, entry.digest, into, position, timeoutMs)
      if (outcome === 'filled' && isIntact(into, entry, segmentIndex)) return ok(undefined)
      if (outcome !== 'unreached' || !holders.includes(from)) continue
      unreachableCount++
      this.#lastUnresponsive = from
    }
    const primary = placement.rowOf(entry.digest)?.primary
    if (primary === undefined || primary === LOST) {
      return err({ kind: 'unavailable', reason: `${reason}, and its partition has no replicas` })
    }
    if (unreachableCount === 0) return err({ kind: 'corrupt', reason })
    return err({
      kind: 'unavailable',
      reason: `${reason}, and ${showCount(unreachableCount, 'node is', 'nodes are')} not responding`,
    })
  }

  /**
   * Stops all transfers, after giving the copies of finished uploads `LINGER_MS` to complete. All
   * uploads and reads must have finished, and no method may be called afterwards.
   */
  async close(): Promise<void> {
    const timer = setTimeout(() => {
      for (const { stop } of this.#lingering) stop()
    }, LINGER_MS)
    await Promise.all([...this.#lingering].map(({ ended }) => ended))
    clearTimeout(timer)
    await this.peers.close()
  }

  /** Ranks a node for reads: responsive nodes are tried first, and disconnected nodes last. */
  #readOrder(id: NodeId): number {
    if (!this.peers.isConnected(id)) return 2
    return id === this.#lastUnresponsive ? 1 : 0
  }
}
