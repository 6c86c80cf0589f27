import type {
  AdminMethod,
  ControlStore,
  DeletionClock,
  DistributedMap,
  Feed,
  LoadFigure,
  ServiceBlobs,
  ServiceEnvironment,
} from 'aether/slice'
import { serveAdmin } from './admin.driver.ts'
import { RemoteBlobs } from './blobs.driver.ts'
import { type ConnectionOptions, NodeConnection } from './connection.tcp.ts'
import { remoteControl } from './control.driver.ts'
import { RemoteFeed } from './feed.driver.ts'
import { RemoteMap } from './map.driver.ts'

/** The parts of `SliceContext` that only a service has. It connects on first use. */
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
    const log = () => this.#log.warn({ subject, detail }, 'a purge may be missing in the audit log')
    this.#connection
      .call('audit.purge', { subject, detail })
      .then(({ json }) => json.ok || log(), log)
  }

  /** Call it when the service has started. */
  serveAdmin(methods: readonly AdminMethod[]): void {
    serveAdmin(this.#connection, methods, this.#log)
  }

  /** Fails the waiting calls and ends the watches. */
  close(): void {
    this.#connection.close()
  }
}
