/**
 * The paths to the process on one other node: the direct link and, while that fails, a link through
 * a third node. Each has its own heartbeats, so a path is used and reported only if it works.
 */
import { Link } from './service-link.js'

/** @import { Socket } from 'node:net' */
/** @import { PathOptions, RelayAddress } from './internal.js' */

/**
 * A link through a relay. It is confirmed by its first heartbeat.
 * @typedef {{ relay: RelayAddress, link: Link, isConfirmed: boolean }} Detour
 */

/** Ticks for which the direct link must work before traffic returns to it. */
const STEADY_TICKS = 10

/** Limit of that time, which doubles whenever the link fails again within `RELAPSE_TICKS`. */
const STEADY_TICKS_MAX = 160
const RELAPSE_TICKS = 600

/** Ticks for which the connections of a former path may finish their requests. */
const DRAIN_TICKS = 60

export class Paths {
  direct
  #options
  /** @type {Detour | undefined} */
  #detour
  /**
   * Former detours that still have connections, with their remaining ticks.
   * @type {Map<Link, number>}
   */
  #draining = new Map()
  /** The relay that was tried last. */
  #lastRelay = ''
  /** @type {string | undefined} */
  #lastFailure
  #steadyTicks = 0
  #steadyTicksMin = STEADY_TICKS
  #ticksSinceReturn = Number.POSITIVE_INFINITY

  /**
   * @param {string} address
   * @param {PathOptions} options
   */
  constructor(address, options) {
    this.direct = new Link(address)
    this.#options = options
  }

  /** Returns the detour that new connections take, or undefined if they go directly. */
  get detour() {
    return this.#detour?.isConfirmed ? this.#detour : undefined
  }

  /**
   * Returns the state of the direct link. It counts as failing until traffic has returned to it.
   * @returns {{ failure?: string | undefined, through?: string } | undefined}
   */
  get state() {
    const { detour } = this
    return detour ? { failure: this.#lastFailure, through: detour.relay.node } : this.direct.state
  }

  /** @param {Socket} socket */
  isDraining(socket) {
    return this.#draining.size > 0 && this.#draining.keys().some((link) => link.has(socket))
  }

  /**
   * Watches a new connection on the path that it has taken, which may have been left meanwhile.
   * @param {Link} link
   * @param {Socket} socket
   * @param {boolean | undefined} answersRegularly
   */
  watch(link, socket, answersRegularly) {
    link.watch(socket, answersRegularly)
    const isCurrent = link === this.direct || link === this.#detour?.link
    if (!isCurrent && !this.#draining.has(link)) this.#draining.set(link, DRAIN_TICKS)
  }

  tick() {
    const { direct } = this
    direct.tick()
    const failure = direct.state?.failure
    this.#lastFailure = failure ?? this.#lastFailure
    this.#steadyTicks = direct.isResponding ? this.#steadyTicks + 1 : 0
    this.#ticksSinceReturn++
    if (this.#detour !== undefined) this.#tickDetour(this.#detour)
    if (this.#detour === undefined && failure !== undefined) this.#tryNextRelay()
    this.#tickDraining()
  }

  stopHeartbeats() {
    for (const link of this.#links) link.stopHeartbeats()
  }

  closeConnections() {
    for (const link of this.#links) link.closeConnections()
  }

  get #links() {
    return [this.direct, ...this.#draining.keys(), ...(this.#detour ? [this.#detour.link] : [])]
  }

  /** @param {Detour} detour */
  #tickDetour(detour) {
    const { link } = detour
    link.tick()
    if (!detour.isConfirmed) {
      if (this.direct.state?.failure === undefined || link.hasConnectError) return this.#leave(link)
      if (link.isResponding) this.#confirm(detour)
    }
    if (link.state?.failure !== undefined || this.direct.connectEcho === undefined) {
      this.#leave(link)
    } else if (this.#steadyTicks >= this.#steadyTicksMin) {
      this.#ticksSinceReturn = 0
      this.#leave(link)
    } else if (link.isResponding) {
      // The peer is alive, so there is no reason to wait for the connections of a silent path.
      for (const other of this.#links) other.closeIfSilent()
    }
  }

  /** @param {Detour} detour */
  #confirm(detour) {
    detour.isConfirmed = true
    if (this.#ticksSinceReturn === Number.POSITIVE_INFINITY) return
    const isRelapse = this.#ticksSinceReturn < RELAPSE_TICKS
    const doubled = Math.min(2 * this.#steadyTicksMin, STEADY_TICKS_MAX)
    this.#steadyTicksMin = isRelapse ? doubled : STEADY_TICKS
    this.#ticksSinceReturn = Number.POSITIVE_INFINITY
  }

  /** @param {Link} link */
  #leave(link) {
    this.#detour = undefined
    this.#draining.set(link, DRAIN_TICKS)
  }

  #tryNextRelay() {
    const relays = this.#options.relays()
    const last = relays.findIndex(({ node }) => node === this.#lastRelay)
    /** @type {RelayAddress | undefined} */
    const relay = relays[last + 1] ?? relays[0]
    if (relay === undefined) return
    this.#lastRelay = relay.node
    // A probe would fail at a relay's limit, and end the tunnels that work.
    const link = new Link(this.direct.address, { isProbed: false })
    link.connectEcho = (signal) => this.#options.connectEcho(relay, signal)
    this.#detour = { relay, link, isConfirmed: false }
    link.tick()
  }

  #tickDraining() {
    for (const [link, ticks] of this.#draining) {
      if (ticks > 0 && link.hasConnections) {
        link.tick()
        this.#draining.set(link, ticks - 1)
        continue
      }
      link.stopHeartbeats()
      link.closeConnections()
      this.#draining.delete(link)
    }
  }
}
