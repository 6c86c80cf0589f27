import type { Message } from './frame.ts'
import {
  CALL_CHANNEL,
  type Channel,
  CONSENSUS_CHANNEL,
  DISK_CLOCK_CHANNEL,
  HEARTBEAT_CHANNEL,
  MAP_CHANNEL,
  READ_LEASE_CHANNEL,
  RELAY_CHANNEL,
  REPLICA_CHANNEL,
} from './transport.ts'

/**
 * A bounded queue of outgoing messages, with priority lanes. Disk clocks go first, then consensus
 * and heartbeats, then replication and map calls, then bulk data. Each lane has its own limit.
 */
export class SendQueue {
  readonly #clocks: Lane
  readonly #consensus: Lane
  readonly #map: Lane
  readonly #bulk: Lane
  /** Map and bulk lanes that have rejected a message, so a sender is waiting for them to drain. */
  readonly #blockedLanes = new Set<Lane>()

  constructor(limits: QueueLimits) {
    this.#clocks = new Lane(limits.consensusQueueBytes)
    this.#consensus = new Lane(limits.consensusQueueBytes)
    this.#map = new Lane(limits.mapQueueBytes)
    this.#bulk = new Lane(limits.bulkQueueBytes)
  }

  /** Queues the payload. Returns false if its lane is full. */
  add(channel: Channel, payload: Uint8Array): boolean {
    const lane = this.#laneOf(channel)
    const isAdded = lane.add({ channel, payload })
    if (lane !== this.#consensus && !isAdded) this.#blockedLanes.add(lane)
    return isAdded
  }

  /**
   * Removes and returns the next messages to send, up to `bytesMax` including their overhead.
   * Returns at least one message, unless the queue is empty.
   */
  take(bytesMax: number): readonly Message[] {
    const taken: Message[] = []
    let bytes = 0
    for (const lane of [this.#clocks, this.#consensus, this.#map, this.#bulk]) {
      for (let head = lane.head; head !== undefined; head = lane.head) {
        bytes += costOf(head)
        if (bytes > bytesMax && taken.length > 0) return taken
        taken.push(head)
        lane.removeHead()
      }
    }
    return taken
  }

  /**
   * Reports whether a lane that rejected a message has become empty, and resets that lane so that
   * it is reported only once. The consensus lane is never reported.
   */
  drained(): boolean {
    if (this.#blockedLanes.size === 0) return false
    const drained = [...this.#blockedLanes].filter((lane) => lane.isEmpty)
    for (const lane of drained) this.#blockedLanes.delete(lane)
    return drained.length > 0
  }

  #laneOf(channel: Channel): Lane {
    switch (channel) {
      case DISK_CLOCK_CHANNEL:
        return this.#clocks
      case CONSENSUS_CHANNEL:
      case HEARTBEAT_CHANNEL:
      case READ_LEASE_CHANNEL:
        return this.#consensus
      case REPLICA_CHANNEL:
      case MAP_CHANNEL:
      case RELAY_CHANNEL:
      // A caller waits for each of these messages, so they must not queue behind upload chunks.
      case CALL_CHANNEL:
        return this.#map
      default:
        return this.#bulk
    }
  }
}

type QueueLimits = {
  readonly consensusQueueBytes: number
  readonly mapQueueBytes: number
  readonly bulkQueueBytes: number
}

/** A FIFO queue with a byte limit. An empty lane accepts any payload, however large. */
class Lane {
  readonly #bytesMax: number
  #messages: Message[] = []
  #headIndex = 0
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get isEmpty(): boolean {
    return this.#headIndex === this.#messages.length
  }

  add(message: Message): boolean {
    const bytes = this.#bytes + costOf(message)
    if (bytes > this.#bytesMax && !this.isEmpty) return false
    this.#bytes = bytes
    this.#messages.push(message)
    return true
  }

  get head(): Message | undefined {
    return this.#messages[this.#headIndex]
  }

  /** Removes the first message. The lane must not be empty. */
  removeHead(): void {
    const message = this.#messages[this.#headIndex] as Message
    this.#bytes -= costOf(message)
    this.#headIndex++
    // Compact the array only once half of it is consumed, so that removal is O(1) on average.
    if (this.#headIndex >= this.#messages.length / 2) {
      this.#messages = this.#messages.slice(this.#headIndex)
      this.#headIndex = 0
    }
  }
}

/** Memory overhead per message. Counting it limits the number of small messages. */
const MESSAGE_OVERHEAD_BYTES = 128

function costOf({ payload }: Message): number {
  return payload.length + MESSAGE_OVERHEAD_BYTES
}
