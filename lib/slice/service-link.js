/**
 * One path to the process on another node: its data connections, plus one for heartbeats. Time is
 * counted in ticks, so that a stall of this process is not mistaken for a peer failure.
 */
import { reasonOf } from './service-peers.js'

/** @import { Socket } from 'node:net' */
/** @import { ConnectEcho, WatchedConnection } from './internal.js' */

export const TICK_MS = 1_000

/**
 * Ticks of silence after which the link is reported as failing. A process restart takes less time.
 */
const FAILING_TICKS = 5

/**
 * Ticks of silence after which connections are closed. This exceeds the time for which a script may
 * block the cache service.
 */
const DEADLINE_TICKS = 15

/** A connection's share of a slow link, and the longest that a request is given to cross it. */
const SLOW_BYTES_PER_TICK = 100_000
const SEND_TICKS_MAX = 60

/** Tolerance for a connection whose last bytes arrived after the last heartbeat response. */
const SLACK_TICKS = 2

/**
 * Interval of connection probes. An open connection does not show that DNS, the port and the
 * certificate still work for new connections.
 */
const PROBE_TICKS = 30

/** Heartbeat payload. It exceeds an Ethernet frame, to detect paths that drop large packets. */
const HEARTBEAT = Buffer.alloc(2_048)

export class Link {
  address
  /**
   * Opens a heartbeat connection, which the peer echoes. Undefined if the peer does not support it.
   * @type {ConnectEcho | undefined}
   */
  connectEcho
  /**
   * The watched connections, with `bytesRead` at the last tick and the ticks since it last grew.
   * @type {Map<Socket, WatchedConnection>}
   */
  #connections = new Map()
  /** @type {Socket | undefined} */
  #echo
  #awaitedBytes = 0
  #unansweredTicks = 0
  /** Ticks since the last heartbeat response on any connection. */
  #silentTicks = 0
  #hasResponded = false
  /** @type {AbortController | undefined} */
  #attempt
  #ticksUntilProbe = 0
  /**
   * The error of the last connection attempt. `#failedTicks` counts from the first failure in a
   * row.
   * @type {string | undefined}
   */
  #connectError
  #failedTicks = 0
  #isProbed
  /** Whether the process there has offered to relay connections. */
  isRelay = false

  /**
   * @param {string} address
   * @param {{ isProbed?: boolean }} [options]
   */
  constructor(address, { isProbed = true } = {}) {
    this.address = address
    this.#isProbed = isProbed
  }

  /** Reports whether the recent heartbeats were answered, and the last connection attempt too. */
  get isResponding() {
    return this.#hasResponded && this.#silentTicks <= SLACK_TICKS && !this.hasConnectError
  }

  get hasConnectError() {
    return this.#connectError !== undefined
  }

  get hasConnections() {
    return this.#connections.size > 0
  }

  /** @param {Socket} socket */
  has(socket) {
    return this.#connections.has(socket)
  }

  /** Returns `{ failure }` for a failing link, `{}` for a healthy link, or undefined if unknown. */
  get state() {
    if (this.connectEcho === undefined) return undefined
    if (Math.max(this.#silentTicks, this.#failedTicks) > FAILING_TICKS) {
      return { failure: this.#connectError ?? 'it is not responding' }
    }
    return this.#hasResponded ? {} : undefined
  }

  /**
   * Closes the socket when the link goes silent. With `answersRegularly`, it also closes the socket
   * when only that socket goes silent.
   * @param {Socket} socket
   * @param {boolean | undefined} answersRegularly
   */
  watch(socket, answersRegularly) {
    if (socket.destroyed) return
    this.#connections.set(socket, { answersRegularly, bytesRead: 0, quietTicks: 0, sendTicks: 0 })
    socket.on('close', () => this.#connections.delete(socket))
  }

  /** Schedules a connection probe for the next tick. */
  probeSoon() {
    this.#ticksUntilProbe = 0
  }

  tick() {
    if (this.connectEcho === undefined) this.stopHeartbeats()
    else this.#tickHeartbeat()
    this.#closeSilent()
  }

  /** Closes the connections of a link that fails by silence, except those that still get data. */
  closeIfSilent() {
    if (this.#silentTicks <= FAILING_TICKS) return
    for (const [socket, { quietTicks }] of this.#connections) {
      if (quietTicks >= FAILING_TICKS - SLACK_TICKS) this.#timeOut(socket)
    }
  }

  /** Stops the heartbeats, and resets the link's health state. */
  stopHeartbeats() {
    this.#attempt?.abort()
    this.#echo?.destroy()
    this.#silentTicks = 0
    this.#hasResponded = false
    this.#connectError = undefined
    this.#failedTicks = 0
  }

  closeConnections() {
    for (const socket of this.#connections.keys()) socket.destroy()
  }

  #tickHeartbeat() {
    this.#silentTicks++
    if (this.#connectError !== undefined) this.#failedTicks++
    if (this.#awaitedBytes <= 0) {
      this.#sendHeartbeat()
    } else {
      this.#unansweredTicks++
      // The tick that sent the heartbeat also counts towards the deadline.
      if (this.#unansweredTicks >= DEADLINE_TICKS - 1) this.#echo?.destroy()
    }
    this.#ticksUntilProbe--
    const isDue = (this.#isProbed && this.#ticksUntilProbe <= 0) || !this.#hasEcho
    if (isDue && this.#attempt === undefined) void this.#connect()
  }

  get #hasEcho() {
    return this.#echo?.destroyed === false
  }

  #sendHeartbeat() {
    if (!this.#hasEcho) return
    this.#awaitedBytes = HEARTBEAT.length
    this.#unansweredTicks = 0
    this.#echo?.write(HEARTBEAT)
  }

  async #connect() {
    const attempt = new AbortController()
    this.#attempt = attempt
    try {
      const connectEcho = /** @type {ConnectEcho} */ (this.connectEcho)
      const { socket, isRelay } = await connectEcho(attempt.signal)
      this.isRelay = isRelay
      this.#connectError = undefined
      this.#failedTicks = 0
      this.#ticksUntilProbe = PROBE_TICKS
      // Keep the old connection: only it can reveal that a firewall has dropped connection state.
      if (this.#hasEcho || attempt.signal.aborted) socket.destroy()
      else this.#useEcho(socket)
    } catch (thrown) {
      if (attempt.signal.aborted) return
      const { cause } = /** @type {Error} */ (thrown)
      this.#connectError = reasonOf(cause ?? thrown)
    } finally {
      this.#attempt = undefined
    }
  }

  /** @param {Socket} socket */
  #useEcho(socket) {
    this.#echo = socket.unref()
    socket.on('data', ({ length }) => {
      this.#awaitedBytes -= length
      if (this.#awaitedBytes > 0) return
      this.#silentTicks = 0
      this.#hasResponded = true
    })
    this.#sendHeartbeat()
  }

  /**
   * Closes the connections that have been silent for too long. On a silent link, a connection that
   * still receives data stays open, because it was opened after the failure.
   */
  #closeSilent() {
    const isLinkSilent = this.#silentTicks >= DEADLINE_TICKS
    // `quietTicks` lags `#silentTicks` by the tick that first sees the last bytes.
    const quietTicksMax = isLinkSilent ? DEADLINE_TICKS - 1 - SLACK_TICKS : DEADLINE_TICKS
    for (const [socket, watched] of this.#connections) {
      watched.quietTicks = socket.bytesRead === watched.bytesRead ? watched.quietTicks + 1 : 0
      watched.bytesRead = socket.bytesRead
      const mayTimeOut = isLinkSilent || watched.answersRegularly
      // The peer cannot answer before it has the whole request, which takes long on a slow link.
      if (watched.quietTicks <= 1) watched.sendTicks = socket.writableLength / SLOW_BYTES_PER_TICK
      const extraTicks = isLinkSilent ? 0 : Math.min(watched.sendTicks, SEND_TICKS_MAX)
      if (mayTimeOut && watched.quietTicks >= quietTicksMax + extraTicks) this.#timeOut(socket)
    }
  }

  /** @param {Socket} socket */
  #timeOut(socket) {
    socket.destroy(new Error(`the peer at ${this.address} stopped responding`))
  }
}
