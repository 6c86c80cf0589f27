import type { Message } from './frame.ts'
import {
  CALL_CHANNEL,
  type Channel,
  CONSENSUS_CHANNEL,
  DISK_CLOCK_CHANNEL,
  HEARTBEAT_CHANNEL,
  MAP_CHANNEL,
  RELAY_CHANNEL,
  REPLICA_CHANNEL,
} from './transport.ts'

/**
 * Messages that wait for a connection, bounded. Consensus and heartbeats go first, then replicas
 * and the map, then bulk; each has its own limit.
 */
export class SendQueue {
  readonly #consensus: Lane
  readonly #map: Lane
  readonly #bulk: Lane
  /** Lanes that have refused a message, so that a sender waits for room. */
  readonly #awaited = new Set<Lane>()

  constructor(limits: QueueLimits) {
    this.#consensus = new Lane(limits.consensusQueueBytes)
    this.#map = new Lane(limits.mapQueueBytes)
    this.#bulk = new Lane(limits.bulkQueueBytes)
  }

  /** Adds the payload, unless there is no room for its kind. */
  add(channel: Channel, payload: Uint8Array): boolean {
    const lane = this.#laneOf(channel)
    const isTaken = lane.add({ channel, payload })
    if (lane !== this.#consensus && !isTaken) this.#awaited.add(lane)
    return isTaken
  }

  /**
   * The messages to send next, at most `bytesMax` with what each costs beside its payload, but at
   * least one. Empty when nothing waits.
   */
  take(bytesMax: number): readonly Message[] {
    const taken: Message[] = []
    let bytes = 0
    for (const lane of [this.#consensus, this.#map, this.#bulk]) {
      for (let head = lane.head; head !== undefined; head = lane.head) {
        bytes += costOf(head)
        if (bytes > bytesMax && taken.length > 0) return taken
        taken.push(head)
        lane.removeHead()
      }
    }
    return taken
  }

  /** Whether a refused message, other than of consensus, would be taken now; true once. */
  drained(): boolean {
    if (this.#awaited.size === 0) return false
    const drained = [...this.#awaited].filter((lane) => lane.isEmpty)
    for (const lane of drained) this.#awaited.delete(lane)
    return drained.length > 0
  }

  #laneOf(channel: Channel): Lane {
    switch (channel) {
      case CONSENSUS_CHANNEL:
      case DISK_CLOCK_CHANNEL:
      case HEARTBEAT_CHANNEL:
        return this.#consensus
      case REPLICA_CHANNEL:
      case MAP_CHANNEL:
      case RELAY_CHANNEL:
      // A caller waits for each of these, so none may queue behind the chunks of an upload.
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

/** First in, first out. One payload is always taken, however large. */
class Lane {
  readonly #bytesMax: number
  #messages: Message[] = []
  #first = 0
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get isEmpty(): boolean {
    return this.#first === this.#messages.length
  }

  add(message: Message): boolean {
    const bytes = this.#bytes + costOf(message)
    if (bytes > this.#bytesMax && !this.isEmpty) return false
    this.#bytes = bytes
    this.#messages.push(message)
    return true
  }

  get head(): Message | undefined {
    return this.#messages[this.#first]
  }

  /** There must be a head. */
  removeHead(): void {
    const message = this.#messages[this.#first] as Message
    this.#bytes -= costOf(message)
    this.#first++
    if (2 * this.#first >= this.#messages.length) {
      this.#messages = this.#messages.slice(this.#first)
      this.#first = 0
    }
  }
}

/** The memory of a payload beside its bytes, which limits the number of small ones. */
const MESSAGE_BYTES = 128

function costOf({ payload }: Message): number {
  return payload.length + MESSAGE_BYTES
}
