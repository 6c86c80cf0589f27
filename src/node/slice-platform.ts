import type { Logger } from 'pino'
import { VERSION } from '../base/program-version.disk.ts'
import type { SlicePlatform } from '../bootstrap/hosted-slice.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { HttpRemotes } from '../outbound/remotes/remotes.ts'
import type { Remotes, RepositoryHost } from '../slice/index.ts'
import type { Auditor } from './audit/auditor.ts'
import { hostingFor } from './hosting.ts'
import type { HttpServer } from './http/server.ts'
import { BUNDLED_JAVA_LIBRARY } from './java-library.ts'
import type { NodeMetrics } from './metrics/metrics.ts'
import { newRequestId } from './request-id.ts'
import type { LoadedSlices } from './slices.ts'

type SlicePlatformParts = {
  readonly cluster: Cluster
  readonly metrics: NodeMetrics
  readonly loaded: LoadedSlices
  readonly auditor: Auditor
}

/** Returns the factories for the contexts and mounts of slices that run inside the node. */
export function slicePlatform(
  { cluster, metrics, loaded: { configurations, repository }, auditor }: SlicePlatformParts,
  server: HttpServer,
  { config: { data }, logger }: { readonly config: { data: string }; readonly logger: Logger },
  host: RepositoryHost,
): SlicePlatform {
  return {
    mountsOf: (name) => server.mountsOf(name),
    contextOf: (identity, http) => ({
      identity,
      configuration: configurations.get(identity.name) ?? {},
      log: logger.child({ slice: identity.name }),
      metrics: metrics.forSlice(identity.name),
      clock: { nowMs: () => Date.now() },
      deletionClock: cluster.deletionClock,
      control: identity.name === repository.name ? cluster.lease.control : cluster.control,
      map: cluster.map,
      blobs: cluster.blobs,
      http,
      remotes: REMOTES,
      javaLibrary: BUNDLED_JAVA_LIBRARY,
      audit: auditor,
      hosting: hostingFor(identity.name, { cluster, data, newRequestId }),
      ...host,
      newRequestId,
    }),
  }
}

/**
 * Client for remote repositories. It is loaded on the first request, because it takes 4 MB and most
 * nodes never contact another server.
 */
const REMOTES: Remotes = {
  get: async (...args) => (await loadRemotes()).get(...args),
  isInternal: async (remote) => (await loadRemotes()).isInternal(remote),
  credentialsId: async (remote) =>
    (await import('../outbound/remotes/remotes.ts')).credentialsIdOf(remote),
}
let remotes: Promise<HttpRemotes> | undefined

function loadRemotes(): Promise<HttpRemotes> {
  remotes ??= import('../outbound/remotes/remotes.ts').then(
    ({ HttpRemotes }) => new HttpRemotes(VERSION),
  )
  return remotes
}
