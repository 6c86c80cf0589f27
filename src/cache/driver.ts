import { randomBytes, randomInt } from 'node:crypto'
import type { Slice, SliceContext } from 'aether/slice'
import { PeerLinks } from 'aether/slice/service'
import { assert } from '../base/assert.ts'
import { countBuffersAsHeap } from '../base/garbage-collector.process.ts'
import type { Jobs } from '../base/jobs.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import { TokenCheck } from '../slice/service/index.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { CacheMetrics } from './cache-metrics.ts'
import { Caches } from './caches.ts'
import { blueprintMethods } from './calls/blueprint-methods.driver.ts'
import { LoopbackClients } from './calls/loopback-clients.driver.ts'
import { adminMethods } from './control/admin-methods.ts'
import { Administration } from './control/administration.driver.ts'
import { reportOf } from './control/administration.ts'
import { type ClusterView, configOf, statusOf } from './control/service-config.ts'
import { CacheBackups } from './persistent/cache-backups.disk.ts'
import { CacheFiles } from './persistent/cache-files.disk.ts'
import { type ProcessUsage, Service } from './redis/index.ts'
import type { ConnectionParts } from './redis/server/client-connection.tcp.ts'
import { RedisServer } from './redis/server/server.tcp.ts'
import { Group, type GroupOptions } from './replication/group.driver.ts'
import { copyCommands } from './replication/index.ts'
import { scriptGuards } from './script-guard.driver.ts'
import { DEFAULT_SPACE, Users } from './users.ts'

/** Service settings, as declared in `service.toml`. */
type Settings = {
  /** Memory limit for all caches together, in bytes. */
  readonly memory: number
  readonly allowPlain: boolean
}

let jobs: Jobs | undefined
let server: RedisServer | undefined
let peerLinks: PeerLinks | undefined
let group: Group | undefined
let files: CacheFiles | undefined
let loopback: LoopbackClients | undefined
let administration: Administration | undefined

/** The caching service. It holds this node's caches, and runs while a blueprint requires it. */
export const slice: Slice = {
  admin: adminMethods(() => administration),
  blueprintMethods: blueprintMethods(() => {
    assert(loopback !== undefined, 'received a call before the caching service had started')
    return loopback
  }),

  async start(context) {
    countBuffersAsHeap()
    const { configuration, environment, feed, log } = context
    const { memory, allowPlain } = configuration as Settings
    const { bind = [], port = 0 } = environment.listeners['redis'] ?? {}
    files = new CacheFiles(process.cwd(), (reason) =>
      log.warn({ reason }, 'cannot write a persistent cache to disk; continuing in memory only'),
    )
    const caches = new Caches({
      journals: files,
      bytesMax: memory,
      nowMs: nowMs(),
      seed: [randomBytes(4).readInt32LE(), randomBytes(4).readInt32LE()],
    })
    files.restore(caches)
    const backups = new CacheBackups(context, caches, files)
    await backups.open()
    const load = backups.loadPatiently.bind(backups)
    const tokens = new TokenCheck({ feed, clock: { nowMs: Date.now }, timers: systemClock })
    const password = randomBytes(32).toString('hex')
    const users = new Users(environment.isLocal, tokens, password)
    const service = new Service({
      caches,
      valueBytesMax: VALUE_BYTES_MAX,
      userOf: (name, token) => users.find(name, token),
      random: () => randomInt(2 ** 32),
      process: { id: process.pid, port, usage: processUsage },
      scriptGuard: scriptGuards(),
    })
    const parts: ConnectionParts = {
      service,
      caches,
      limits: { argumentBytesMax: VALUE_BYTES_MAX, requestBytesMax: 2 * VALUE_BYTES_MAX },
      anonymous: (from) => users.anonymous(from),
      nowMs,
    }
    server = new RedisServer(parts, { allowPlain })
    const { listener } = server
    const links = new PeerLinks({ feed, log })
    peerLinks = links
    const changed = () => reportStatus(context)
    await feed.watch((view) => {
      const { declared, revisions, cluster } = configOf(view)
      users.use(view)
      listener.use(view)
      links.use(view)
      caches.declare({ ...declared, [DEFAULT_SPACE]: {} }, revisions)
      if (cluster === undefined) {
        for (const cache of caches.list()) caches.applySettings(cache)
        return
      }
      group ??= joinGroup(cluster, service, { boot: listener.boot, caches, links, changed, load })
      group.use(cluster)
      changed()
    })
    if (group === undefined) for (const name of backups.unloaded) await backups.load(name)
    await listener.listen(bind)
    const create = (cache: string) => {
      // In a cluster, the primary creates a cache on first use.
      if (group === undefined) caches.open(cache)
    }
    loopback = new LoopbackClients({ port, password, create })
    administration = new Administration(caches, () => group, backups)
    startJobs(context, caches)
  },

  async stop() {
    peerLinks?.close()
    group?.close()
    await jobs?.close()
    await server?.close()
    await files?.close()
  },
}

/** Joins the cluster's replication group, and connects the Redis service to it. */
function joinGroup(
  view: ClusterView,
  service: Service,
  options: Omit<GroupOptions, 'scripts'>,
): Group {
  const joined = new Group(view, { ...options, scripts: service.scripts })
  service.places = joined
  service.peerCommands = copyCommands({
    caches: options.caches,
    table: () => joined.table,
    led: () => joined.led(),
    mayAnswer: () => joined.mayAnswer,
    heardFrom: (node, epoch) => joined.heardFrom(node, epoch),
    copyTo: (cache, node) => joined.copyTo(cache, node),
  })
  return joined
}

/** Starts the background jobs that remove expired entries and update the metrics. */
function startJobs(context: SliceContext, caches: Caches): void {
  jobs = serviceJobs(context)
  const failure = 'background work failed'
  jobs.start({
    name: 'expiry',
    intervalMs: EXPIRY_INTERVAL_MS,
    run: () => removeExpired(caches),
    failure,
  })
  const metrics = new CacheMetrics(context.metrics)
  const updateMetrics = () => {
    const primaryCaches = group?.led() ?? caches.list()
    metrics.update(primaryCaches.map(reportOf))
  }
  jobs.start({ name: 'metrics', intervalMs: METRICS_INTERVAL_MS, run: updateMetrics, failure })
}

function reportStatus({ feed, environment }: SliceContext): void {
  const address = environment.listeners['redis']?.address ?? ''
  if (group !== undefined) feed.report({ status: statusOf(group.report(address)) })
}

/** Removes expired entries, so that their memory is freed even when no commands arrive. */
function removeExpired(caches: Caches): void {
  if (caches.advance(nowMs())) setImmediate(removeExpired, caches)
}

function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { rssBytes: process.memoryUsage.rss(), userMs: user / 1_000, systemMs: system / 1_000 }
}

/** Returns the time in whole milliseconds since 1970, unaffected by jumps of the system clock. */
function nowMs(): number {
  return Math.floor(performance.timeOrigin + performance.now())
}

/** Maximum value size, far more than cached values usually need. Larger data belongs in files. */
const VALUE_BYTES_MAX = 16 * 1_024 ** 2
/** Interval of background expiry. Each command also removes expired entries. */
const EXPIRY_INTERVAL_MS = 1_000
/** Metrics update interval. It matches the interval at which metrics are sent to the node. */
const METRICS_INTERVAL_MS = 5_000
