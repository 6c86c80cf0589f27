/** One machine's slow link. All its connections share it, as TCP does, in small pieces. */
import { SECOND, type World } from '../world.ts'

export class SlowLink {
  readonly address: string
  /** What has crossed the link towards the machine, and away from it. */
  readonly carriedBytes = { in: 0, out: 0 }
  readonly #world: World
  readonly #bytesPerUs: number
  readonly #freeAtUs = { in: 0, out: 0 }

  constructor(world: World, address: string, bitsPerSecond: number) {
    this.#world = world
    this.address = address
    this.#bytesPerUs = bitsPerSecond / 8 / SECOND
  }

  /** Queues a piece, and returns the time until it has crossed. */
  carry(to: string, sizeBytes: number): number {
    const direction = to === this.address ? 'in' : 'out'
    const startUs = Math.max(this.#world.now, this.#freeAtUs[direction])
    this.#freeAtUs[direction] = startUs + sizeBytes / this.#bytesPerUs
    this.carriedBytes[direction] += sizeBytes
    return this.#freeAtUs[direction] - this.#world.now
  }
}

export function piecesOf(packet: Buffer): Buffer[] {
  return Array.from({ length: Math.ceil(packet.length / PIECE_BYTES) }, (_, at) =>
    packet.subarray(at * PIECE_BYTES, (at + 1) * PIECE_BYTES),
  )
}

/** What the kernel takes from a process before the socket is full. */
export const SEND_BUFFER_BYTES = 128 * 1_024

/** As a TLS record. */
const PIECE_BYTES = 16 * 1_024
