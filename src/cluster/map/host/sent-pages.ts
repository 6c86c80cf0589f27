import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { slowTransferMs } from '../../../base/slow-link.ts'
import type { FetchRequest } from '../replica/index.ts'

/**
 * The pages that may still be on their way to other nodes. A fetch cannot tell a large page from a
 * lost one, and repeats its request. Answering each repeat would fill a slow link with duplicates.
 */
export class SentPages {
  /** For each peer, the last page of each partition, in the order of sending. */
  readonly #pages = new Map<NodeId, Map<PartitionId, SentPage>>()

  add(to: NodeId, partition: PartitionId, page: SentPage): void {
    const pages = this.#pages.get(to) ?? new Map<PartitionId, SentPage>()
    this.#pages.set(to, pages)
    pages.delete(partition)
    pages.set(partition, page)
  }

  /** Reports whether the request repeats one whose page may still be on its way. */
  isAnswered(from: NodeId, partition: PartitionId, request: FetchRequest, nowMs: number): boolean {
    const pages = this.#pages.get(from)
    const page = pages?.get(partition)
    if (pages === undefined || page?.turn !== request.turn) return false
    if (nowMs - page.sentMs >= TRAVEL_MS_MAX) return false
    // A page waits for the link behind the earlier pages.
    let arrivalMs = 0
    for (const earlier of pages.values()) {
      arrivalMs = Math.max(arrivalMs, earlier.sentMs) + slowTransferMs(earlier.sizeBytes)
      if (earlier === page) break
    }
    return nowMs < arrivalMs
  }

  /** Forgets the pages to `peer`, which may have been lost with their connection. */
  forget(peer: NodeId): void {
    this.#pages.delete(peer)
  }
}

type SentPage = { readonly turn: number; readonly sizeBytes: number; readonly sentMs: number }

/**
 * Longest time for which repeats are ignored. At 4 Mbit/s, the pages of `PULLS_MAX` fetches need
 * half as long. A page that the receiver has dropped is sent again after this time at the latest.
 */
const TRAVEL_MS_MAX = 30_000
