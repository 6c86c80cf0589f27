/** Entry point of the `messaging` service process. */

import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BlueprintCall, ServiceStatus, ServiceView, Slice, SliceContext } from 'aether/slice'
import { PeerLinks, ServiceListener } from 'aether/slice/service'
import { utf8 } from '../base/bytes.ts'
import type { Timer } from '../base/clock.ts'
import { deletionClockOf } from '../base/deletion-clock.ts'
import type { Jobs } from '../base/jobs.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import { describePlainRefusal, forbiddenResponse, TokenCheck } from '../slice/service/index.ts'
import { serviceJobs } from '../slice/service/service-jobs.driver.ts'
import { adminMethods } from './api/admin-methods.ts'
import { blueprintMethods } from './api/blueprint-methods.ts'
import type { ApiResult } from './api/operation.ts'
import { parseReply } from './api/reply.http.ts'
import { ApiServer } from './api/server.http.ts'
import { Brokers } from './brokers.ts'
import { ReadAhead } from './consumers/read-ahead.ts'
import type { Gateway } from './gateway.tcp.ts'
import { KafkaServer } from './kafka/server.tcp.ts'
import { reportLoad } from './load-report.ts'
import { BlockCache } from './log/block-cache.ts'
import type { Stores } from './log/stores.ts'
import { TailBudget } from './log/tail-budget.ts'
import { Logins } from './logins.ts'
import { Ownership } from './ownership.ts'
import { Peers } from './peers.http.ts'
import { byProtocol, isHttp } from './protocol-detection.tcp.ts'
import { NOT_OWNER } from './refusal.ts'
import { Router } from './router.driver.ts'
import { Warnings } from './warnings.ts'

const SECTION = 'services.messaging'

const MAINTENANCE_INTERVAL_MS = 1_000
const NODE_CHECK_INTERVAL_MS = 100

/** Load report interval. The autoscaler ignores reports that are older than eight seconds. */
const LOAD_REPORT_INTERVAL_MS = 2_000

/** Grace period on stop, so that writes in progress get their responses. */
const STOP_GRACE_MS = 300

class Messaging {
  readonly router: Router
  blueprints: readonly string[] = []
  readonly #context: SliceContext
  readonly #brokers: Brokers
  readonly #links: PeerLinks
  readonly #peers: Peers
  readonly #logins: Logins
  readonly #listener: ServiceListener
  readonly #warnings: Warnings
  readonly #jobs: Jobs
  /** Status to report, derived from the latest cluster view. */
  #status: ServiceStatus = {}
  #lastStatusJson = ''
  #nodeCheck: Timer | undefined
  #isStopped = false

  constructor(context: SliceContext) {
    const { feed, log, configuration } = context
    this.#context = context
    this.#jobs = serviceJobs(context)
    const stores = createStores(context)
    this.#warnings = stores.warnings
    const brokers = new Brokers(stores)
    const logins = new Logins(
      new TokenCheck({ feed, clock: { nowMs: Date.now }, timers: systemClock }),
    )
    const accept = byProtocol({
      kafka: (socket) => kafka.accept(socket),
      http: (socket) => api.accept(socket),
      unsupported: (protocol) =>
        this.#warnOnce({ protocol }, 'a client used a protocol other than Kafka or HTTP'),
    })
    const plainRefusal = (socket: Socket, first: Uint8Array) => {
      const detail = describePlainRefusal(SECTION)
      if (isHttp(first)) {
        return forbiddenResponse('application/json', JSON.stringify({ kind: 'forbidden', detail }))
      }
      // Kafka has a place for a message only after the client has sent its token.
      kafka.logRefusal(socket, detail)
      return ''
    }
    this.#listener = new ServiceListener({
      section: SECTION,
      plainRefusal: configuration['allowPlain'] ? undefined : plainRefusal,
      accept,
      acceptPeer: (socket) => api.acceptPeer(socket),
    })
    this.#links = new PeerLinks({ feed, log })
    this.#peers = new Peers(this.#links)
    const router = new Router(brokers, this.#peers, feed)
    const gateway: Gateway = {
      login: (user, token) => logins.login(user, token),
      route: (blueprint, note) => router.route(blueprint, note),
    }
    const advertise = configuration['advertise'] as string | undefined
    const kafka = new KafkaServer({ gateway, log, advertise })
    const api = new ApiServer({ router, brokers, logins, peers: this.#peers, kafka, log })
    this.router = router
    this.#brokers = brokers
    this.#logins = logins
  }

  async start(): Promise<void> {
    const { feed, environment } = this.#context
    // The listener must know the node's certificate before its first client arrives.
    await feed.watch((view) => this.#listener.use(view))
    await this.#listener.listen(environment.listeners['api']?.bind ?? [])
    await feed.watch((view) => this.#applyView(view))
    const failure = 'background work failed'
    const maintain = () => {
      this.#brokers.maintain()
      this.#reportStatus()
    }

    this.#jobs.start({
      name: 'maintenance',
      intervalMs: MAINTENANCE_INTERVAL_MS,
      run: maintain,
      failure,
    })
    this.#jobs.start({
      name: 'load-report',
      intervalMs: LOAD_REPORT_INTERVAL_MS,
      run: () => reportLoad(this.#context, this.#brokers.all()),
      failure,
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#nodeCheck?.cancel()
    this.#links.close()
    this.router.use(undefined)
    await Promise.all([
      this.#jobs.close(),
      this.#listener.close(STOP_GRACE_MS),
      sleep(STOP_GRACE_MS),
    ])
  }

  #applyView(view: ServiceView): void {
    if (this.#isStopped) return
    const checkNode = () => this.router.checkNode()
    if (!view.isAlone) this.#nodeCheck ??= systemClock.every(NODE_CHECK_INTERVAL_MS, checkNode)
    const { environment } = this.#context
    const ownership = new Ownership(view, this.#listener.boot)
    this.blueprints = Object.keys(view.blueprints).sort()
    this.#logins.use(view)
    this.#peers.use(view)
    this.router.use(ownership)
    this.#brokers.maintain()
    for (const share of ownership.malformedShares) {
      this.#warnOnce(share, 'ignored an invalid share entry: write it as "<name>:<blueprint>"')
    }
    this.#status = {
      boot: this.#listener.boot,
      address: environment.listeners['api']?.address,
      // All data is in the cluster's stores. There is nothing to copy to other processes, so every
      // placement epoch is settled immediately.
      settled: view.placement?.epoch,
    }
    this.#reportStatus()
  }

  #reportStatus(): void {
    const status = { ...this.#status, problem: this.#brokers.outages.problem }
    const statusJson = JSON.stringify(status)
    if (statusJson !== this.#lastStatusJson) this.#context.feed.report({ status })
    this.#lastStatusJson = statusJson
  }

  #warnOnce(fields: object, message: string): void {
    this.#warnings.warn(fields, message, Number.POSITIVE_INFINITY)
  }
}

let messaging: Messaging | undefined

export const slice: Slice = {
  admin: adminMethods({
    blueprints: () => messaging?.blueprints ?? [],
    call: (blueprint, path, input) =>
      post({ blueprint, signal: new AbortController().signal }, path, input),
  }),
  blueprintMethods: blueprintMethods(post),

  async start(context) {
    const starting = new Messaging(context)
    await starting.start()
    messaging = starting
  },

  stop: () => messaging?.stop(),
}

/** Runs an HTTP API operation for a blueprint. */
async function post<T>(
  { blueprint, signal }: Pick<BlueprintCall, 'blueprint' | 'signal'>,
  path: string,
  input: object,
): Promise<ApiResult<T>> {
  if (messaging === undefined) return NOT_OWNER
  const call = { blueprint, path, body: utf8(JSON.stringify(input)) }
  return parseReply(await messaging.router.call(call, signal))
}

function createStores(context: SliceContext): Stores {
  const { map, blobs, clock, log, newRequestId } = context
  return {
    space: map.space('logs'),
    blobs,
    blocks: new BlockCache(blobs),
    tails: new TailBudget(),
    readAhead: new ReadAhead(),
    clock,
    deletionClock: deletionClockOf(context),
    timers: systemClock,
    logger: log,
    warnings: new Warnings(log, systemClock),
    auditPurge: (subject, detail) => context.auditPurge?.(subject, detail),
    newRequestId,
    newId,
  }
}

function newId(): string {
  return randomBytes(16).toString('hex')
}
