/**
 * The link to the process of one other node: the connections to it, and one more for heartbeats.
 * Time is counted in ticks, so that a process which was busy itself blames no peer.
 */
import { reasonOf } from './service-peers.js'

/** @import { Socket } from 'node:net' */
/** @import { ConnectEcho, WatchedConnection } from './internal.js' */

export const TICK_MS = 1_000

/** Then the link is reported as failing. A process that restarts is back sooner. */
const FAILING_TICKS = 5

/** Then the connections are given up. Longer than a script may keep the caches from answering. */
const DEADLINE_TICKS = 15

/** A connection may have received its last bytes this much later than the last heartbeat. */
const SLACK_TICKS = 2

/** Open connections say nothing of new ones, which need a name, a port and a certificate. */
const PROBE_TICKS = 30

/** More than one packet of Ethernet, so that a path which loses large packets is noticed. */
const HEARTBEAT = Buffer.alloc(2_048)

export class Link {
  address
  /**
   * Opens a connection to the peer's echo; undefined for a peer that has none.
   * @type {ConnectEcho | undefined}
   */
  connectEcho
  /**
   * By socket: `bytesRead` at the last tick, and the ticks since it has grown.
   * @type {Map<Socket, WatchedConnection>}
   */
  #connections = new Map()
  /** @type {Socket | undefined} */
  #echo
  #awaitedBytes = 0
  #unansweredTicks = 0
  /** Since a heartbeat was answered, on whichever connection. */
  #silentTicks = 0
  #hasAnswered = false
  /** @type {AbortController | undefined} */
  #attempt
  #ticksToProbe = 0
  /**
   * Why the last attempt has failed, and the ticks since the first of a row.
   * @type {string | undefined}
   */
  #refusal
  #refusedTicks = 0

  /** @param {string} address */
  constructor(address) {
    this.address = address
  }

  /** `{ failure }`, or `{}` while it works; undefined as long as that is not known. */
  get state() {
    if (this.connectEcho === undefined) return undefined
    if (Math.max(this.#silentTicks, this.#refusedTicks) > FAILING_TICKS) {
      return { failure: this.#refusal ?? 'it is not responding' }
    }
    return this.#hasAnswered ? {} : undefined
  }

  /**
   * Closes the socket when the link, or with `answersRegularly` the socket itself, goes silent.
   * @param {Socket} socket
   * @param {boolean | undefined} answersRegularly
   */
  watch(socket, answersRegularly) {
    if (socket.destroyed) return
    this.#connections.set(socket, { answersRegularly, bytesRead: 0, quietTicks: 0 })
    socket.on('close', () => this.#connections.delete(socket))
  }

  /** Checks with the next tick whether new connections can be made. */
  probeSoon() {
    this.#ticksToProbe = 0
  }

  tick() {
    if (this.connectEcho === undefined) this.stopHeartbeats()
    else this.#beat()
    this.#closeSilent()
  }

  /** Forgets what they have shown, too. */
  stopHeartbeats() {
    this.#attempt?.abort()
    this.#echo?.destroy()
    this.#silentTicks = 0
    this.#hasAnswered = false
    this.#refusal = undefined
    this.#refusedTicks = 0
  }

  closeConnections() {
    for (const socket of this.#connections.keys()) socket.destroy()
  }

  #beat() {
    this.#silentTicks++
    if (this.#refusal !== undefined) this.#refusedTicks++
    if (this.#awaitedBytes <= 0) this.#sendHeartbeat()
    else if (++this.#unansweredTicks >= DEADLINE_TICKS - 1) this.#echo?.destroy()
    const isDue = --this.#ticksToProbe <= 0 || !this.#hasEcho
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
      const { socket } = await /** @type {ConnectEcho} */ (this.connectEcho)(attempt.signal)
      this.#refusal = undefined
      this.#refusedTicks = 0
      this.#ticksToProbe = PROBE_TICKS
      // The open connection stays, since only it can show that a firewall has forgotten the others.
      if (this.#hasEcho || attempt.signal.aborted) socket.destroy()
      else this.#useEcho(socket)
    } catch (thrown) {
      if (!attempt.signal.aborted)
        this.#refusal = reasonOf(/** @type {Error} */ (thrown).cause ?? thrown)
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
      this.#hasAnswered = true
    })
    this.#sendHeartbeat()
  }

  /** A connection that still receives something is spared: it was made after the fault. */
  #closeSilent() {
    const isLinkSilent = this.#silentTicks >= DEADLINE_TICKS
    for (const [socket, watched] of this.#connections) {
      watched.quietTicks = socket.bytesRead === watched.bytesRead ? watched.quietTicks + 1 : 0
      watched.bytesRead = socket.bytesRead
      const isDead = isLinkSilent
        ? watched.quietTicks >= DEADLINE_TICKS - 1 - SLACK_TICKS
        : watched.answersRegularly && watched.quietTicks >= DEADLINE_TICKS
      if (isDead) socket.destroy(new Error(`the peer at ${this.address} stopped responding`))
    }
  }
}
