import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { askNode } from '../slice/ask-node.http.ts'
import { HttpRouter } from './proxy/router.http.ts'
import type { RouteTable } from './table/route-table.ts'

/** The context from the module host. */
type Context = {
  readonly configuration: unknown
  readonly log: { warn(fields: Readonly<Record<string, unknown>>, message: string): void }
  readonly platform: { readonly url: string; readonly token: string }
}

/** `address` is for the routers of other nodes. */
type Settings = {
  readonly address: string
  readonly listen?: { readonly tlsPorts?: readonly number[] }
}

let router: HttpRouter | undefined
let telling: NodeJS.Timeout | undefined
const stopped = new AbortController()

/** Routes requests from outside to the instances of slices, on every node while a blueprint requires it. */
export const slice = {
  methods: {},

  async start(context: Context): Promise<void> {
    const { address } = context.configuration as Settings
    router = new HttpRouter(context.log)
    const port = await router.listenOn(SOCKET)
    const origin = `http://${address.includes(':') ? `[${address}]` : address}:${port}`
    await follow(context, router, origin, 'once')
    await listenWithTls(context, router)
    void follow(context, router, origin, 'always')
    telling = setInterval(() => void reportTraffic(context, router), REPORT_INTERVAL_MS)
  },

  async stop(): Promise<void> {
    stopped.abort()
    await router?.close()
    clearInterval(telling)
  },
}

/** The files that the runner passes on. Another router may have them too, which is replaced by this one. */
const SOCKET = 3
const TLS_SOCKET = 4

async function listenWithTls({ configuration, log }: Context, target: HttpRouter): Promise<void> {
  if ((configuration as Settings).listen?.tlsPorts === undefined) return
  if (process.env['LISTEN_FDS'] === '2') await target.listenWithTls({ fd: TLS_SOCKET })
  else log.warn({}, RUNNER_TOO_OLD)
}

const RUNNER_TOO_OLD =
  'no TLS yet: the process aether-runner is of an older version. End it, which restarts all instances of this node'

/** Gets the routes from the node, and again after each change. While the node is away, the last ones stay in use. */
async function follow(
  { platform, log }: Context,
  target: HttpRouter,
  origin: string,
  mode: 'once' | 'always',
): Promise<void> {
  while (!stopped.signal.aborted) {
    const query = new URLSearchParams({
      after: target.version,
      busy: target.busy.map((name) => name.replace(/:\d+$/, '')).join(),
      router: origin,
      // It can carry out routes to methods.
      calls: '',
      // It knows hosts and registered routes.
      hosts: '',
      // It knows routes that keep their prefix.
      prefixes: '',
    })
    try {
      // A busy router is answered many times a second.
      const headers = { 'If-None-Match': `"${target.version}"` }
      const asked = { method: 'GET', path: `/api/v1/routes?${query}`, headers }
      const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(ANSWER_MS)])
      const answer = await askNode(platform, asked, signal)
      if (answer.status === 304) continue
      const isGiven = answer.status === 200
      if (isGiven) target.use(JSON.parse(answer.body) as RouteTable)
      else log.warn({ status: answer.status }, 'the node refuses to tell its routes')
      if (isGiven && mode === 'once') return
      if (!isGiven) await sleep(RETRY_MS)
    } catch {
      await sleep(RETRY_MS)
    }
  }
}

/** The node answers after 25 s at the latest. */
const ANSWER_MS = 35_000
const RETRY_MS = 250

/** For the node's `/metrics`, which Prometheus usually reads every 15 s. What fails is told the next time. */
async function reportTraffic({ platform }: Context, from: HttpRouter | undefined): Promise<void> {
  const asked = {
    method: 'PUT',
    path: `/api/v1/self/${process.env['PORT']}/traffic`,
    body: JSON.stringify({ run: RUN, ...from?.traffic }),
  }
  await askNode(platform, asked, AbortSignal.timeout(REPORT_INTERVAL_MS)).catch(() => undefined)
}

const REPORT_INTERVAL_MS = 5_000
const RUN = randomUUID()
