/** The links of a process to those of the other nodes. */
import { Link, TICK_MS } from './service-link.js'
import { allowsClear, connectInBestForm, connectOnce, ECHO_HELLO } from './service-peers.js'

/** @import { LinkReport, ServiceMember } from './feed.js' */
/** @import { ConnectOptions, LinksOptions, LinksView, PeerAddress } from './service-types.js' */
/** @import { PeerConnection } from './service-types.js' */

/** The node refuses a report with a longer text. */
const FAILURE_LENGTH_MAX = 300

/**
 * The links to the processes of this service on the other nodes, at the addresses in their
 * statuses. Each has a heartbeat every second. After five seconds without an answer the cluster's
 * status names the link; after 15 its silent connections are closed, so that their users connect
 * again. The descriptor needs a table `[links]`.
 */
export class PeerLinks {
  #options
  /** @type {LinksView} */
  #view = {}
  /**
   * By node: `link`, and the `boot` of the process there.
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

  /** Whether a process takes part that may not be able to encrypt. */
  get allowsClear() {
    return allowsClear(this.#view)
  }

  /**
   * Call it with each view of the feed.
   * @param {LinksView} view
   */
  use(view) {
    this.#view = view
    if (this.#isClosed) return
    const others = (view.members ?? []).filter(({ node }) => node !== view.self)
    for (const node of this.#peers.keys()) {
      if (others.every((member) => member.node !== node)) this.#forget(node)
    }
    for (const member of others) this.#follow(member)
    if (this.#peers.size > 0) this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref()
  }

  /**
   * As `connectToPeer`, and the link watches the connection.
   * @param {PeerAddress} peer
   * @param {ConnectOptions} [options]
   * @returns {Promise<PeerConnection>}
   */
  async connect(peer, options = {}) {
    const { connectToOlder } = this.#options
    try {
      const connected = await connectInBestForm(this.#view, peer, { ...options, connectToOlder })
      this.#linkTo(peer.address)?.watch(connected.socket, options.answersRegularly)
      return connected
    } catch (cause) {
      this.#linkTo(peer.address)?.probeSoon()
      throw cause
    }
  }

  /** Ends the heartbeats and the reports. Connections stay open. */
  close() {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const { link } of this.#peers.values()) link.stopHeartbeats()
  }

  /**
   * A node that restarts has no status for a moment, while its process goes on.
   * @param {ServiceMember} member
   */
  #follow({ node, status }) {
    const known = this.#peers.get(node)
    const { address = known?.link.address, boot = known?.boot } = status ?? {}
    if (address === undefined) return
    if (known !== undefined && known.link.address !== address) this.#forget(node)
    const link = this.#peers.get(node)?.link ?? new Link(address)
    if (known?.boot !== boot) link.stopHeartbeats()
    this.#peers.set(node, { link, boot })
    const hasEcho = this.#view.links?.olderNodes.includes(node) === false
    /** @param {AbortSignal} signal */
    const connectEcho = (signal) =>
      connectOnce(this.#view, { address }, { signal, hello: ECHO_HELLO })
    link.connectEcho = hasEcho ? connectEcho : undefined
  }

  /** @param {string} node */
  #forget(node) {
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
    const reports = [...this.#peers].flatMap(([node, { link }]) => {
      link.tick()
      const { address, state } = link
      if (state === undefined) return []
      return { node, address, failure: state.failure?.slice(0, FAILURE_LENGTH_MAX) }
    })
    if (JSON.stringify(reports) === JSON.stringify(this.#reported)) return
    for (const report of reports) this.#logChange(report)
    this.#reported = reports
    this.#options.feed?.report({ links: reports })
  }

  /** @param {LinkReport} report */
  #logChange({ node, address, failure }) {
    const { log } = this.#options
    const hasFailed = this.#reported.some((it) => it.node === node && it.failure !== undefined)
    if (failure !== undefined && !hasFailed) {
      log?.warn({ node, address, reason: failure }, 'cannot reach a peer instance of the service')
    } else if (failure === undefined && hasFailed) {
      log?.info({ node, address }, 'reconnected to a peer instance of the service')
    }
  }
}
