import type {
  AdminMethod,
  ControlStore,
  DeletionClock,
  DistributedMap,
  Feed,
  LoadFigure,
  Method,
  ServiceBlobs,
  ServiceEnvironment,
} from 'aether/slice'
import { errorStack } from '../../../base/text.ts'
import { Callee } from '../../calls/callee.driver.ts'
import type { MethodRequest } from '../replies.ts'
import { serveAdmin } from './admin.driver.ts'
import { RemoteBlobs } from './blobs.driver.ts'
import { type ConnectionOptions, NodeConnection } from './connection.tcp.ts'
import { remoteControl } from './control.driver.ts'
import { RemoteFeed } from './feed.driver.ts'
import { RemoteMap } from './map.driver.ts'

/** The parts of `SliceContext` that only services have. It connects to the node on first use. */
export class ServiceClient {
  readonly environment: ServiceEnvironment
  readonly map: DistributedMap
  readonly blobs: ServiceBlobs
  readonly control: ControlStore
  readonly feed: Feed
  readonly deletionClock: DeletionClock
  readonly #connection: NodeConnection
  readonly #log: ConnectionOptions['log']

  constructor(
    options: ConnectionOptions & { readonly service: string },
    environment: ServiceEnvironment,
  ) {
    const connection = new NodeConnection(options)
    this.#connection = connection
    this.#log = options.log
    this.environment = environment
    this.map = new RemoteMap(connection)
    this.blobs = new RemoteBlobs(connection, options.service)
    this.control = remoteControl(connection)
    const feed = new RemoteFeed(connection, options.log)
    this.feed = feed
    this.deletionClock = feed.deletionClock
  }

  reportLoad(figures: readonly LoadFigure[]): void {
    this.#connection.announce('load.report', { figures })
  }

  auditPurge(subject: string, detail: string): void {
    const warn = () =>
      this.#log.warn(
        { subject, detail },
        'could not confirm that a purge was recorded in the audit log',
      )
    this.#connection.call('audit.purge', { subject, detail }).then(({ json }) => {
      if (!json.ok) warn()
    }, warn)
  }

  /** Serves the admin methods to the node. Call it once the service has started. */
  serveAdmin(methods: readonly AdminMethod[]): void {
    serveAdmin(this.#connection, methods, this.#log)
  }

  /**
   * Serves the methods through the node only, since the process's own port has no authentication.
   */
  serveMethods(name: string, methods: Readonly<Record<string, Method>>): void {
    const failed = (method: string, cause: unknown) =>
      this.#log.error({ error: errorStack(cause) }, `${method} failed`)
    const callee = new Callee({ name, methods, failed })
    this.#connection.handle('methods.call', async (request: MethodRequest) => {
      const { method, input, waitMs, blueprint } = request
      const json = await new Promise((done) => callee.call(method, input, waitMs, done, blueprint))
      return { json }
    })
    this.#connection.announce('methods.ready', { idempotent: [...callee.idempotent] })
  }

  /** Fails the pending calls and stops the watches. */
  close(): void {
    this.#connection.close()
  }
}
