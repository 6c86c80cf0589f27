/** A node's stores and HTTP server with the contexts of services, on a disk twin. */
import { hash } from 'node:crypto'
import { pino } from 'pino'
import { createBlobStore } from '../../../src/cluster/blob/blob-store.driver.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { Guard } from '../../../src/node/access/guard.ts'
import { HttpServer } from '../../../src/node/http/server.ts'
import { NodeMetrics } from '../../../src/node/metrics/metrics.ts'
import { ServiceClient } from '../../../src/slice/context/client/service-client.driver.ts'
import { CONTEXT_MOUNT } from '../../../src/slice/context/index.ts'
import { ServiceConnections } from '../../../src/slice/context/server/connections.http.ts'
import { BlobCache } from '../../../src/storage/blob-cache.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { resideOnTwin } from '../../cluster/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'

const SILENT = pino({ level: 'silent' })
const METRICS = new NodeMetrics('0')

/** The token of an instance is its owner here: `service.flags`, or the name of a blueprint. */
const INSTANCES = {
  ownerOf: (token) => (token.includes(' ') ? undefined : token),
  requiresRepository: () => false,
  mayOwnLater: () => false,
  isInstance: () => false,
}

const READER = { name: 'reader', role: 'read', sha256: hash('sha256', 'of reader') }

async function openStores({ engine, highWater, chunks }) {
  const map = await openReplicatedMap({ engine, highWater, self: 'node-1' })
  const blobs = createBlobStore({
    manifests: map.space('blobs'),
    chunks,
    cache: new BlobCache(64 * 1_024 ** 2),
  })
  return { tenant: { map, blobs }, close: () => map.close() }
}

export class ContextNode {
  url = ''
  connections
  /** What the node has logged as warnings. */
  readonly warnings = []
  readonly audited = []
  /** What services have reported, in order. */
  readonly reports = []
  /** How far the time of the cluster is ahead of this machine's clock. */
  clusterAheadMs = 0
  readonly #clients = []
  readonly #watchers = new Set()
  readonly #sockets = new Set()
  #view
  #stores
  #control = hostReplicated(1)
  #http
  #port

  static async open() {
    const node = new ContextNode()
    node.#stores = await resideOnTwin(openStores)
    node.#port = await freePort()
    node.url = `http://127.0.0.1:${node.#port}`
    await node.start()
    return node
  }

  /** The ports as the node itself uses them. */
  get inside() {
    return { ...this.#stores.tenant, control: this.#control.tenant }
  }

  client(service = 'flags', options = {}) {
    const token = `service.${service}`
    const client = new ServiceClient({ url: this.url, token, service, log: SILENT, ...options }, {})
    this.#clients.push(client)
    return client
  }

  /** Gives all services this view. */
  publish(view) {
    this.#view = view
    for (const listener of this.#watchers) listener(view)
  }

  /** The tokens that the node knows, besides that of `reader`. */
  useTokens(tokens) {
    this.#http.useAccess({ tokens: [READER, ...tokens] })
  }

  async start() {
    const { map, blobs, control } = this.inside
    const authenticator = new Authenticator('none')
    authenticator.useInstances(INSTANCES)
    this.#http = new HttpServer({
      guard: new Guard('127.0.0.1', []),
      authenticator,
      metrics: METRICS,
      logger: SILENT,
      tls: undefined,
      idleMs: 620_000,
      pathPrefix: '',
      fallback: (_request, response) => response.end(),
    })
    this.useTokens([])
    const connections = new ServiceConnections({
      map,
      blobs,
      references: blobs,
      control,
      feed: {
        watch: (_service, listener) => this.#watch(listener),
        report: (service, report) => this.reports.push({ service, ...report }),
      },
      deletionClock: {
        reachedMs: () => Date.now() + this.clusterAheadMs,
        stampMs: () => Date.now() + this.clusterAheadMs,
      },
      audit: { enqueue: (event) => this.audited.push(event) },
      verifyToken: (token) => authenticator.verify(token),
      log: { warn: (fields, message) => this.warnings.push({ ...fields, message }) },
    })
    this.connections = connections
    this.#http.mount(CONTEXT_MOUNT, (exchange) => {
      this.#sockets.add(exchange.request.socket)
      connections.serve(exchange)
    })
    await this.#http.listen('127.0.0.1', this.#port)
  }

  /** Stops as planned; `start` goes on with what is on the disk. */
  async stop() {
    await this.#stopServing()
    this.#stores = await this.#stores.restart()
    this.#control = await this.#control.restart()
  }

  async restart() {
    await this.stop()
    await this.start()
  }

  /** Ends the connections without a warning, as the death of the node does. */
  cut() {
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Reads no more from the connections until the result is called. */
  freeze() {
    for (const socket of this.#sockets) socket.pause()
    return () => {
      for (const socket of this.#sockets) socket.resume()
    }
  }

  async close() {
    for (const client of this.#clients) client.close()
    this.cut()
    await this.#stopServing()
    await this.#stores.close()
    await this.#control.close()
  }

  async #stopServing() {
    await this.connections.close()
    await this.#http.close()
  }

  #watch(listener) {
    this.#watchers.add(listener)
    if (this.#view !== undefined) listener(this.#view)
    return () => this.#watchers.delete(listener)
  }
}

export function newWrite() {
  return { requestId: crypto.randomUUID() }
}

/** Writes one entry of the partition key `p`. */
export function putValue(space, sortKey, value, options = newWrite()) {
  return space.write('p', [{ kind: 'put', sortKey, value: Buffer.from(value) }], options)
}
