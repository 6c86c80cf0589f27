/** The links from a service process to its peers on other nodes. */
import { Link, TICK_MS } from './service-link.js'
import { allowsClear, connectOnce, connectWithFallback, ECHO_HELLO } from './service-peers.js'

/** @import { LinkReport, ServiceMember } from './feed.js' */
/** @import { ConnectOptions, LinksOptions, LinksView, PeerAddress } from './service-types.js' */
/** @import { PeerConnection } from './service-types.js' */

/** Length limit of a failure text. The node rejects a report with a longer text. */
const FAILURE_LENGTH_MAX = 300

/**
 * The links to this service's processes on other nodes, at the addresses in their statuses. Each
 * link sends a heartbeat every second. After five seconds without a response, the cluster status
 * reports the link. After 15 seconds, its silent connections are closed, so that their users
 * reconnect. The descriptor needs a `[links]` table.
 */
export class PeerLinks {
  #options
  /** @type {LinksView} */
  #view = {}
  /**
   * The link to each node, and the `boot` of the process there.
   * @type {Map<string, { link: Link, boot: string | undefined }>}
   */
  #peers = new Map()
  /** @type {NodeJS.Timeout | undefined} */
  #timer
  /** @type {LinkReport[]} */
  #reported = []
  #isClosed = false

  /** @param {LinksOptions} [options] */
  constructor(options = {}) {
    this.#options = options
  }

  /** Reports whether the cluster has a process that may not support encryption. */
  get allowsClear() {
    return allowsClear(this.#view)
  }

  /**
   * Updates the peers. Call it with each view from the feed.
   * @param {LinksView} view
   */
  use(view) {
    this.#view = view
    if (this.#isClosed) return
    const others = (view.members ?? []).filter(({ node }) => node !== view.self)
    for (const node of this.#peers.keys()) {
      if (others.every((member) => member.node !== node)) this.#removePeer(node)
    }
    for (const member of others) this.#updatePeer(member)
    if (this.#peers.size > 0) this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref()
  }

  /**
   * Connects like `connectToPeer`, and watches the connection for silence.
   * @param {PeerAddress} peer
   * @param {ConnectOptions} [options]
   * @returns {Promise<PeerConnection>}
   */
  async connect(peer, options = {}) {
    const { connectToOlder } = this.#options
    try {
      const connected = await connectWithFallback(this.#view, peer, { ...options, connectToOlder })
      this.#linkTo(peer.address)?.watch(connected.socket, options.answersRegularly)
      return connected
    } catch (cause) {
      this.#linkTo(peer.address)?.probeSoon()
      throw cause
    }
  }

  /** Stops the heartbeats and the reports. Connections stay open. */
  close() {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const { link } of this.#peers.values()) link.stopHeartbeats()
  }

  /**
   * Creates or updates the link to a member. A restarting node briefly has no status while its
   * process keeps running, so the last known address is kept.
   * @param {ServiceMember} member
   */
  #updatePeer({ node, status }) {
    const previous = this.#peers.get(node)
    const { address = previous?.link.address, boot = previous?.boot } = status ?? {}
    if (address === undefined) return
    if (previous !== undefined && previous.link.address !== address) this.#removePeer(node)
    const link = this.#peers.get(node)?.link ?? new Link(address)
    if (previous?.boot !== boot) link.stopHeartbeats()
    this.#peers.set(node, { link, boot })
    const { links } = this.#view
    const supportsEcho = links !== undefined && !links.olderNodes.includes(node)
    /** @param {AbortSignal} signal */
    const connectEcho = (signal) =>
      connectOnce(this.#view, { address }, { signal, hello: ECHO_HELLO })
    link.connectEcho = supportsEcho ? connectEcho : undefined
  }

  /** @param {string} node */
  #removePeer(node) {
    const { link } = /** @type {{ link: Link }} */ (this.#peers.get(node))
    link.stopHeartbeats()
    link.closeConnections()
    this.#peers.delete(node)
  }

  /** @param {string} address */
  #linkTo(address) {
    return [...this.#peers.values()].find(({ link }) => link.address === address)?.link
  }

  #tick() {
    /** @type {LinkReport[]} */
    const reports = []
    for (const [node, { link }] of this.#peers) {
      link.tick()
      const { address, state } = link
      if (state === undefined) continue
      reports.push({ node, address, failure: state.failure?.slice(0, FAILURE_LENGTH_MAX) })
    }
    if (JSON.stringify(reports) === JSON.stringify(this.#reported)) return
    for (const report of reports) this.#logChange(report)
    this.#reported = reports
    this.#options.feed?.report({ links: reports })
  }

  /** @param {LinkReport} report */
  #logChange({ node, address, failure }) {
    const { log } = this.#options
    const wasFailing = this.#reported.some(
      (report) => report.node === node && report.failure !== undefined,
    )
    if (failure !== undefined && !wasFailing) {
      log?.warn({ node, address, reason: failure }, 'cannot reach a peer instance of the service')
    } else if (failure === undefined && wasFailing) {
      log?.info({ node, address }, 'reconnected to a peer instance of the service')
    }
  }
}
