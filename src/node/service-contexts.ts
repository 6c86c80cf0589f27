import type { Logger } from 'pino'
import { Gauge, type Registry } from 'prom-client'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { CONTEXT_MOUNT } from '../slice/context/index.ts'
import { ServiceConnections } from '../slice/context/server/connections.http.ts'
import type { FeedSource } from '../slice/context/server/feed.driver.ts'
import type { AuditRecorder } from '../slice/index.ts'
import type { Authenticator } from './access/authenticator.ts'
import type { HttpServer } from './http/server.ts'

export type ServiceContextParts = {
  readonly cluster: Cluster
  readonly feed: FeedSource
  readonly authenticator: Authenticator
  readonly http: HttpServer
  readonly registry: Registry
  readonly audit: AuditRecorder
  readonly log: Logger
}

/**
 * Serves the context API to services that run in separate processes, and registers their load
 * metric.
 */
export function serveContexts(parts: ServiceContextParts): ServiceConnections {
  const { cluster, feed, authenticator, http, registry, audit, log } = parts
  const connections = new ServiceConnections({
    map: cluster.map,
    blobs: cluster.blobs,
    references: cluster.transfer.blobs,
    control: cluster.control,
    feed,
    deletionClock: cluster.deletionClock,
    verifyToken: (token) => authenticator.verify(token),
    audit,
    log,
  })
  http.mount(CONTEXT_MOUNT, (exchange) => connections.serve(exchange))
  new Gauge({
    name: 'aether_service_load',
    help: 'Autoscaling metrics for a blueprint, as reported by a service on this node.',
    labelNames: ['service', 'blueprint', 'figure'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { service, blueprint, name, value } of connections.load()) {
        this.set({ service, blueprint, figure: name }, value)
      }
    },
  })
  return connections
}
