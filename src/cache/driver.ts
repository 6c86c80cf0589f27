import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { askNode } from '../slice/ask-node.http.ts'
import { Administration } from './administration.driver.ts'
import { type CacheReport, reportOf } from './administration.ts'
import { CacheMetrics, type Metrics } from './cache-metrics.ts'
import { Caches } from './caches.ts'
import { CacheFiles } from './persistent/cache-files.disk.ts'
import { type ProcessUsage, Service } from './redis/index.ts'
import { RedisServer } from './redis/server/server.tcp.ts'
import { Group } from './replication/group.driver.ts'
import { copyCommands } from './replication/index.ts'
import { scriptGuards } from './script-guard.driver.ts'
import type { CacheServiceConfig, ClusterView } from './service-config.ts'
import { NOBODY, Users } from './users.ts'

/** The context from the module host. */
type Context = {
  readonly configuration: unknown
  readonly log: { warn(fields: Readonly<Record<string, unknown>>, message: string): void }
  readonly metrics: Metrics
  readonly platform: { readonly url: string; readonly token: string }
}

type Settings = {
  /** For everything that the caches keep together. */
  readonly memoryBytes: number
  readonly hosts: readonly string[]
  readonly port: number
  /** Whether clients may come without a token. */
  readonly isOpen: boolean
  /** `host:port` for the processes of other nodes; undefined on a single node. */
  readonly address?: string
}

const stopped = new AbortController()
let key: string | undefined
/** When the node has answered last. */
let answeredMs = performance.now()
let server: RedisServer | undefined
let group: Group | undefined
let files: CacheFiles | undefined
let administration: Administration | undefined
/** Ends the current question to the node, so that it hears news at once. */
let asking = new AbortController()

/** Keeps the caches of this node, while a blueprint requires it. */
export const slice = {
  methods: {
    list: method(async (administration) => ({
      caches: await administration.list(),
      memory: administration.memory,
    })),
    stats: method(async (administration, { name }) => found(await administration.stats(name))),
    clear: method(async (administration, { name }) => {
      const { name: whole, entries } = found(await administration.clear(name))
      return { name: whole, cleared: entries }
    }),
  },

  async start(context: Context): Promise<void> {
    const { memoryBytes, hosts, port, isOpen, address } = context.configuration as Settings
    files = new CacheFiles(process.cwd(), (reason) =>
      context.log.warn({ reason }, 'a persistent cache cannot be written, and goes on in memory'),
    )
    const caches = new Caches({
      journals: files,
      bytesMax: memoryBytes,
      nowMs: nowMs(),
      seed: [randomBytes(4).readInt32LE(), randomBytes(4).readInt32LE()],
    })
    files.restore(caches)
    administration = new Administration(caches, () => group)
    const users = new Users(isOpen, () => group !== undefined && isNodeAway())
    const service = new Service({
      caches,
      valueBytesMax: VALUE_BYTES_MAX,
      userOf: (name, token) => users.find(name, token),
      random: () => randomInt(2 ** 32),
      process: { id: process.pid, port, usage: processUsage },
      scriptGuard: scriptGuards(),
    })
    server = new RedisServer({
      service,
      caches,
      limits: { argumentBytesMax: VALUE_BYTES_MAX, requestBytesMax: 2 * VALUE_BYTES_MAX },
      anonymous: (from) => users.anonymous(from),
      nowMs,
    })
    const take = (table: CacheServiceConfig) => {
      key = table.key
      users.use(table)
      if (table.declared !== undefined) caches.registry.declare({ ...table.declared, [NOBODY]: {} })
      if (table.cluster === undefined) {
        for (const cache of caches.list()) caches.applySettings(cache)
        return
      }
      group ??= join(table.cluster, caches, service)
      group.use(table.cluster)
    }
    await follow(context, take, 'once')
    for (const host of hosts) await server.listen(host, port)
    void follow(context, take, 'always', address)
    setInterval(() => tidy(caches), TICK_MS).unref()
    const metrics = new CacheMetrics(context.metrics)
    const show = () => metrics.show((group?.led() ?? caches.list()).map(reportOf))
    setInterval(show, METRICS_MS).unref()
  },

  async stop(): Promise<void> {
    stopped.abort()
    group?.close()
    await server?.close()
    await files?.close()
  },
}

/** Takes part in the caches of the cluster. */
function join(view: ClusterView, caches: Caches, service: Service): Group {
  const joined = new Group(view, {
    ...{ caches, changed: () => asking.abort() },
    loadedScripts: service.loadedScripts,
  })
  service.places = joined
  service.peerCommands = copyCommands({
    caches,
    table: () => joined.table,
    led: () => joined.led(),
    heardFrom: (node, epoch) => joined.heardFrom(node, epoch),
    copyTo: (cache, node) => joined.copyTo(cache, node),
  })
  return joined
}

/** Other nodes may have revoked tokens since. */
function isNodeAway(): boolean {
  return performance.now() - answeredMs > AWAY_MS
}

/** Without clients too, what has expired makes room. */
function tidy(caches: Caches): void {
  if (caches.advance(nowMs())) setImmediate(tidy, caches)
}

type Given = { readonly key: string; readonly name: string }

/** A method for administrators, whom the node knows: it alone has the key. */
function method(answer: (administration: Administration, given: Given) => Promise<object>) {
  return {
    idempotent: true,
    async invoke(given: Given): Promise<object> {
      if (administration === undefined || key === undefined || given?.key !== key) {
        throw refusal('forbidden', 'only administrators may do that: aether cache')
      }
      return answer(administration, given)
    },
  }
}

function found(answer: CacheReport | string): CacheReport {
  if (typeof answer === 'string') throw refusal('refused-input', answer)
  return answer
}

function refusal(kind: string, message: string): Error {
  return Object.assign(new Error(message), { name: 'CallError', kind })
}

/**
 * Gets from the node who may use the caches and who else keeps them, and again after each change. While the node is away, the last answer
 * counts.
 */
async function follow(
  { platform, log }: Context,
  take: (table: CacheServiceConfig) => void,
  mode: 'once' | 'always',
  address?: string,
): Promise<void> {
  let version = ''
  while (!stopped.signal.aborted) {
    asking = new AbortController()
    const query = new URLSearchParams({ after: version })
    if (group !== undefined && address !== undefined) {
      query.set('report', JSON.stringify(group.report(address)))
    }
    const signals = [stopped.signal, asking.signal, AbortSignal.timeout(ANSWER_MS)]
    try {
      const question = { method: 'GET', path: `/api/v1/caches?${query}` }
      const { status, body } = await askNode(platform, question, AbortSignal.any(signals))
      if (status === 200) {
        const table = JSON.parse(body) as CacheServiceConfig
        version = table.version
        take(table)
        answeredMs = performance.now()
        if (mode === 'once') return
      } else {
        log.warn({ status }, 'the node refuses to tell who may use the caches')
        await sleep(RETRY_MS)
      }
    } catch {
      if (!asking.signal.aborted) await sleep(RETRY_MS)
    }
  }
}

function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return { rssBytes: process.memoryUsage.rss(), userMs: user / 1_000, systemMs: system / 1_000 }
}

/** In whole milliseconds since 1970, and without the jumps of the system's clock. */
function nowMs(): number {
  return Math.floor(performance.timeOrigin + performance.now())
}

/** Ten times what people keep in caches. Larger things are files. */
const VALUE_BYTES_MAX = 16 * 1_024 ** 2
const TICK_MS = 100
/** As often as the node hears of them. */
const METRICS_MS = 5_000
/** The node answers after 25 s at the latest. */
const ANSWER_MS = 35_000
/** Longer than a restart of the node between two answers. */
const AWAY_MS = 60_000
const RETRY_MS = 250
