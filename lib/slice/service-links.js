/** The links from a service process to its peers on other nodes. */
import { TICK_MS } from './service-link.js'
import { Paths } from './service-paths.js'
import { allowsClear, connectOnce, connectWithFallback, ECHO_HELLO } from './service-peers.js'
import { connectThrough } from './service-tunnel.js'

/** @import { LinkReport, ServiceMember } from './feed.js' */
/** @import { ConnectOptions, LinksOptions, LinksView, PeerAddress } from './service-types.js' */
/** @import { PeerConnection } from './service-types.js' */

/** Length limit of a failure text. The node rejects a report with a longer text. */
const FAILURE_LENGTH_MAX = 300

/**
 * The links to this service's processes on other nodes, at the addresses in their statuses. Each
 * link sends a heartbeat every second. After five seconds without a response, the cluster status
 * reports the link, and new connections go through a third node that reaches both. After 15 seconds
 * at most, silent connections are closed, so that their users reconnect. The descriptor needs a
 * `[links]` table.
 */
export class PeerLinks {
  #options
  /** @type {LinksView} */
  #view = {}
  /**
   * The paths to each node, and the `boot` of the process there.
   * @type {Map<string, { paths: Paths, boot: string | undefined }>}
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
   * Connects like `connectToPeer`, through a third node if the link fails, and watches the
   * connection for silence.
   * @param {PeerAddress} peer
   * @param {ConnectOptions} [options]
   * @returns {Promise<PeerConnection>}
   */
  async connect(peer, options = {}) {
    const { connectToOlder } = this.#options
    const [node = '', known] = this.#peerAt(peer.address) ?? []
    const detour = options.withoutTls ? undefined : known?.paths.detour
    try {
      const connected = await (detour
        ? connectThrough(this.#view, { relay: detour.relay, node }, peer, options)
        : connectWithFallback(this.#view, peer, { ...options, connectToOlder }))
      const paths = this.#peerAt(peer.address)?.[1].paths
      paths?.watch(detour?.link ?? paths.direct, connected.socket, options.answersRegularly)
      return connected
    } catch (cause) {
      this.#peerAt(peer.address)?.[1].paths.direct.probeSoon()
      throw cause
    }
  }

  /**
   * Reports whether the connection goes through a third node that is no longer needed. It is closed
   * within a minute, so a pool should replace it between two requests.
   * @param {import('node:net').Socket} socket
   */
  isDraining(socket) {
    for (const { paths } of this.#peers.values()) if (paths.isDraining(socket)) return true
    return false
  }

  /** Stops the heartbeats and the reports. Connections stay open. */
  close() {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const { paths } of this.#peers.values()) paths.stopHeartbeats()
  }

  /**
   * Creates or updates the link to a member. A restarting node briefly has no status while its
   * process keeps running, so the last known address is kept.
   * @param {ServiceMember} member
   */
  #updatePeer({ node, status }) {
    const previous = this.#peers.get(node)
    const { address = previous?.paths.direct.address, boot = previous?.boot } = status ?? {}
    if (address === undefined) return
    if (previous !== undefined && previous.paths.direct.address !== address) this.#removePeer(node)
    const paths = this.#peers.get(node)?.paths ?? this.#createPaths(node, address)
    if (previous?.boot !== boot) paths.direct.stopHeartbeats()
    this.#peers.set(node, { paths, boot })
    const { links } = this.#view
    const supportsEcho = links !== undefined && !links.olderNodes.includes(node)
    /** @param {AbortSignal} signal */
    const connectEcho = (signal) =>
      connectOnce(this.#view, { address }, { signal, hello: ECHO_HELLO })
    paths.direct.connectEcho = supportsEcho ? connectEcho : undefined
  }

  /**
   * @param {string} node
   * @param {string} address
   */
  #createPaths(node, address) {
    return new Paths(address, {
      relays: () => this.#relaysTo(node),
      connectEcho: (relay, signal) =>
        connectThrough(this.#view, { relay, node }, { address }, { signal, hello: ECHO_HELLO }),
    })
  }

  /**
   * Lists the processes that this one reaches directly, and that report no failing link to
   * `target`. There are none if either end is down, since it reaches only a minority.
   * @param {string} target
   */
  #relaysTo(target) {
    const { self, members = [] } = this.#view
    const ends = members.filter(({ node }) => node === self || node === target)
    if (ends.some(({ isUp }) => isUp === false)) return []
    return members.flatMap(({ node, status }) => {
      const link = this.#peers.get(node)?.paths.direct
      const report = status?.links?.find((each) => each.node === target)
      const isUsable = node !== target && link?.isRelay && link.isResponding && !report?.failure
      return isUsable ? { node, address: link.address } : []
    })
  }

  /** @param {string} node */
  #removePeer(node) {
    const { paths } = /** @type {{ paths: Paths }} */ (this.#peers.get(node))
    paths.stopHeartbeats()
    paths.closeConnections()
    this.#peers.delete(node)
  }

  /** @param {string} address */
  #peerAt(address) {
    return this.#peers.entries().find(([, { paths }]) => paths.direct.address === address)
  }

  #tick() {
    /** @type {LinkReport[]} */
    const reports = []
    for (const [node, { paths }] of this.#peers) {
      paths.tick()
      const { direct, state } = paths
      if (state === undefined) continue
      const failure = state.failure?.slice(0, FAILURE_LENGTH_MAX)
      reports.push({ node, address: direct.address, failure, through: state.through })
    }
    if (JSON.stringify(reports) === JSON.stringify(this.#reported)) return
    for (const report of reports) this.#logChange(report)
    this.#reported = reports
    this.#options.feed?.report({ links: reports })
  }

  /** @param {LinkReport} report */
  #logChange({ node, address, failure, through }) {
    const { log } = this.#options
    const previous = this.#reported.find((report) => report.node === node)
    const wasFailing = previous?.failure !== undefined
    if (failure !== undefined && !wasFailing) {
      log?.warn({ node, address, reason: failure }, 'cannot reach a peer instance of the service')
    } else if (failure === undefined && wasFailing) {
      log?.info({ node, address }, 'reconnected to a peer instance of the service')
    }
    if (through !== undefined && through !== previous?.through) {
      log?.info({ node, through }, 'reaching a peer instance of the service through a third node')
    }
  }
}
