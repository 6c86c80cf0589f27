import type { CachePlacement } from '../cache-placement.ts'
import type { Locations, PeerAddress } from '../redis/index.ts'
import { RedisConnection } from '../redis/protocol/connection.tcp.ts'
import { LEASE_MS } from './leadership.ts'

export type PeerOptions = {
  readonly self: string
  readonly node: string
  readonly address: PeerAddress
  readonly links: Locations['links']
  /** Returns the epoch of this process's placement table. */
  readonly epoch: () => number
  /** Called with the peer's placement epoch when it responds to the heartbeat sent at `sentMs`. */
  readonly onHeartbeat: (epoch: number, sentMs: number) => void
  /** Called with the peer's placement table after it has reported a newer epoch. */
  readonly onTable: (table: CachePlacement) => void
  /** Called after each successful connect or reconnect. */
  readonly onConnected: (link: RedisConnection) => void
}

/**
 * The connection to another node's caching process. It reconnects when lost, and sends regular
 * heartbeats.
 */
export class Peer {
  readonly address: PeerAddress
  readonly #options: PeerOptions
  readonly #timer: NodeJS.Timeout
  #connection: RedisConnection | undefined
  #isAuthenticated = false
  /** Boot id of the process that was last connected. Empty before the first connection. */
  #boot = ''
  #lastHeartbeatMs = Number.NEGATIVE_INFINITY
  #isRefused = false

  constructor(options: PeerOptions) {
    this.#options = options
    this.address = options.address
    this.#timer = setInterval(() => this.#poll(), HEARTBEAT_INTERVAL_MS).unref()
    this.#poll()
  }

  /**
   * The authenticated connection, or undefined while disconnected. Each reconnect creates a new
   * object.
   */
  get link(): RedisConnection | undefined {
    return this.#isAuthenticated ? this.#connection : undefined
  }

  get isReached(): boolean {
    return performance.now() - this.#lastHeartbeatMs < LEASE_MS
  }

  /**
   * Reports whether the process with this boot id has definitely exited: its address refuses
   * connections, or a different process listens there.
   */
  hasExited(boot: string): boolean {
    const isReplaced = this.#boot !== '' && this.#boot !== boot
    return this.#isRefused || isReplaced
  }

  /** Sends a heartbeat with this process's epoch. It arrives after all earlier requests. */
  sendHeartbeat(): void {
    const { self, epoch, onHeartbeat } = this.#options
    const sentMs = performance.now()
    this.link?.request(['aether.beat', self, epoch()], (reply) => {
      if (typeof reply !== 'number') return
      this.#lastHeartbeatMs = sentMs
      onHeartbeat(reply, sentMs)
      if (reply > epoch()) void this.fetchTable()
    })
  }

  async fetchTable(): Promise<void> {
    const reply = await this.link?.ask('aether.table')
    if (!(reply instanceof Uint8Array)) return
    this.#options.onTable(JSON.parse(Buffer.from(reply).toString()))
  }

  close(): void {
    clearInterval(this.#timer)
    this.#connection?.close()
  }

  #poll(): void {
    if (this.#connection === undefined) void this.#connect()
    else this.sendHeartbeat()
  }

  async #connect(): Promise<void> {
    const { address, links } = this.#options
    const connection = new RedisConnection({
      to: (signal) => links.connect(address, { signal, answersRegularly: true }),
      closed: (reason) => {
        this.#connection = undefined
        this.#isAuthenticated = false
        // Node.js includes the system error code in the message of a socket error.
        this.#isRefused = reason.includes('ECONNREFUSED')
      },
    })
    this.#connection = connection
    const boot = await connection.authenticated
    if (boot === undefined) return
    this.#isRefused = false
    this.#boot = boot
    this.#isAuthenticated = true
    this.#options.onConnected(connection)
    this.sendHeartbeat()
  }
}

const HEARTBEAT_INTERVAL_MS = LEASE_MS / 4
