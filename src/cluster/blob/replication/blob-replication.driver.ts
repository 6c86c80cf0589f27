import type { NodeId } from '../../../base/ids.ts'
import type { Corrupt, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { type ChunkStore, SEGMENT_BYTES } from '../../../storage/index.ts'
import { LOST } from '../../partition/index.ts'
import type { PeerNetwork } from '../../wire/index.ts'
import { type ChunkPlacement, partitionOfChunk } from '../chunk-placement.ts'
import { type ChunkEntry, isIntact } from '../manifest.ts'
import { ChunkCopies, type Lingering } from './chunk-copies.driver.ts'
import { ChunkPeers } from './chunk-peers.driver.ts'

export type BlobReplicationOptions = {
  readonly network: PeerNetwork
  readonly chunks: ChunkStore
  readonly placement: ChunkPlacement
  /** How long an upload tries to reach enough replicas; `WAIT_MS` if absent. */
  readonly waitMs?: number | undefined
}

/** Lets copies that are nearly complete finish when the node stops. */
const LINGER_MS = 2_000

/** Long enough for a node that restarts, and shorter than clients wait. */
const WAIT_MS = 5_000

/** Sends the chunks of uploads to their replicas, and reads chunks from other nodes. */
export class BlobReplication {
  readonly peers: ChunkPeers
  readonly #options: BlobReplicationOptions
  readonly #lingering = new Set<Lingering>()
  /** A node that has not answered lately, so it is asked last. */
  #avoided: NodeId | undefined

  /** Listens to `CHUNK_CHANNEL` from now on. */
  constructor(options: BlobReplicationOptions) {
    const { network, chunks, placement } = options
    this.#options = options
    this.peers = new ChunkPeers(network, chunks, (digest) =>
      placement.follows(partitionOfChunk(digest)),
    )
  }

  /** Copies the chunks of one upload. */
  copies(): ChunkCopies {
    const { placement, waitMs = WAIT_MS } = this.#options
    return new ChunkCopies({ placement, peers: this.peers, waitMs, lingering: this.#lingering })
  }

  /**
   * Fills `into` with an intact segment from another node. `reason` says what is wrong here. Nodes
   * outside the chunk's row are asked last: they may have kept it through a move.
   */
  async read(
    entry: ChunkEntry,
    into: Uint8Array,
    segmentIndex: number,
    reason: string,
  ): Promise<Result<void, Corrupt | Unavailable>> {
    const { placement } = this.#options
    const { holders, others } = placement.sourcesOf(entry.digest)
    holders.sort((a, b) => this.#rank(a) - this.#rank(b))
    let unreached = 0
    for (const from of [...holders, ...others]) {
      const outcome = await this.peers.read(from, entry.digest, into, segmentIndex * SEGMENT_BYTES)
      if (outcome === 'filled' && isIntact(into, entry, segmentIndex)) return ok(undefined)
      if (outcome !== 'unreached' || !holders.includes(from)) continue
      unreached++
      this.#avoided = from
    }
    const primary = placement.rowOf(entry.digest)?.primary
    if (primary === undefined || primary === LOST) {
      return err({ kind: 'unavailable', reason: `${reason}, and its partition has no replicas` })
    }
    if (unreached === 0) return err({ kind: 'corrupt', reason })
    return err({
      kind: 'unavailable',
      reason: `${reason}, and ${showCount(unreached, 'node is', 'nodes are')} not responding`,
    })
  }

  /**
   * Ends everything under way, copies of uploads after `LINGER_MS`. Uploads and reads must have
   * ended, and no call may follow.
   */
  async close(): Promise<void> {
    const limit = setTimeout(() => {
      for (const { stop } of this.#lingering) stop()
    }, LINGER_MS)
    await Promise.all([...this.#lingering].map(({ ended }) => ended))
    clearTimeout(limit)
    await this.peers.close()
  }

  #rank(id: NodeId): number {
    if (!this.peers.isConnected(id)) return 2
    return id === this.#avoided ? 1 : 0
  }
}
