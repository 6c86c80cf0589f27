import type { Logger } from 'pino'
import type { Job } from '../../base/jobs.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { errorMessage } from '../../base/text.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { isLeader, LEASE_MS } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { openAccount } from './account.ts'
import { type Account, AcmeClient } from './client.ts'
import { AcmeError } from './messages.ts'
import { obtainCertificate } from './order.ts'
import type { ChallengeType, PlacedOrder } from './records.ts'
import {
  ATTEMPT_TIMEOUT_MS,
  type ClaimedRecord,
  isObsolete,
  nextHost,
  withClaim,
  withFailure,
} from './schedule.ts'
import type { Authority } from './settings.ts'
import type { AcmeStore } from './store.ts'
import { challengeTypesOf, findObstacle, hostsToOrder, type Survey } from './survey.ts'

export type IssuerOptions = {
  readonly authority: Authority
  readonly version: string
  /** Whether this node has `auto_https`. */
  readonly hasRepository: boolean
  readonly cluster: Pick<Cluster, 'jobs' | 'members' | 'deletionClock'>
  readonly platform: Platform
  readonly store: AcmeStore
  readonly survey: () => Survey
  readonly audit: AuditRecorder
  readonly log: Logger
}

/** Interval at which the leader looks for renewals and retries. */
const INTERVAL_MS = 5_000

/** Interval of the requests for reports while an order waits for other nodes. */
const REFRESH_INTERVAL_MS = 60_000

/** Time between the starts of two attempts, which keeps requests below the authority's rate. */
const START_SPACING_MS = 1_000

/** Further interruptions count as a failure, so that a crash loop backs off too. */
const INTERRUPTIONS_MAX = 2

/** How long the router of a node that is down may still get requests: its lease, and its exit. */
const ROUTER_OUTLIVES_MS = LEASE_MS + 3_000

/** Orders and renews certificates while this node is the leader. Hosts never wait for each other. */
export class Issuer {
  readonly #options: IssuerOptions
  readonly #job: Job
  readonly #attempts = new Map<string, Promise<void>>()
  /** Concurrent registrations of one key could create several accounts. */
  readonly #registration = new SingleFlight<Account>()
  #refreshedMs = performance.now()

  constructor(options: IssuerOptions) {
    this.#options = options
    this.#job = options.cluster.jobs.start({
      name: 'certificate-orders',
      intervalMs: INTERVAL_MS,
      run: (signal) => this.#run(signal),
      failure: 'certificates could not be ordered',
    })
    options.platform.changes.listen(() => this.#job.wake(START_SPACING_MS))
  }

  /** Interrupts the attempts, which the next leader continues. */
  async close(): Promise<void> {
    await this.#job.close()
    this.#options.platform.changes.notify()
    await Promise.all(this.#attempts.values())
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { authority, cluster, platform, store, log } = this.#options
    if (!platform.isKnown) return
    await this.#askForMissingReports()
    const status = cluster.members.status()
    if (!isLeader(status)) return
    const survey = this.#options.survey()
    if (survey.isPaused) return
    const { directory } = authority
    const wanted = hostsToOrder(survey)
    const firstDueOf = (hosts: readonly string[]) =>
      nextHost({
        directory,
        hosts: hosts.filter((it) => !this.#attempts.has(it)),
        records: store.records,
        peers: survey.nodes.flatMap(({ id, isUp }) => (isUp && id !== status.self ? id : [])),
        nowMs: survey.nowMs,
      })
    if (firstDueOf(wanted) === undefined) return this.#deleteObsolete(new Set(wanted))
    const host = firstDueOf(wanted.filter((it) => findObstacle(it, survey) === undefined))
    if (host === undefined) return this.#refreshReports()
    const claim = { directory, node: status.self, nowMs: survey.nowMs }
    const attempt = this.#attempt(host, withClaim(store.records.get(host), claim), signal)
      .catch((cause) => log.error({ host, reason: errorMessage(cause) }, ORDER_FAILED))
      .finally(() => this.#attempts.delete(host))
    this.#attempts.set(host, attempt)
  }

  /** Without applications, nothing else asks for the reports of nodes that have started earlier. */
  async #askForMissingReports(): Promise<void> {
    const { hasRepository, platform, survey } = this.#options
    const isMissing = hasRepository && survey().nodes.some(({ isUp, https }) => isUp && !https)
    if (isMissing) await platform.statusReports.ask()
  }

  /** Asks the nodes again, since a report that was lost would hold up the orders forever. */
  async #refreshReports(): Promise<void> {
    if (performance.now() - this.#refreshedMs < REFRESH_INTERVAL_MS) return
    this.#refreshedMs = performance.now()
    await this.#options.platform.statusReports.ask()
  }

  async #deleteObsolete(wanted: ReadonlySet<string>): Promise<void> {
    const { cluster, store } = this.#options
    const reachedMs = cluster.deletionClock.reachedMs()
    for (const [host, record] of store.records) {
      if (!wanted.has(host) && isObsolete(record, reachedMs)) await store.write(host, undefined)
    }
  }

  /** Makes one attempt. Each write depends on the previous one, so only one node can proceed. */
  async #attempt(host: string, claimed: ClaimedRecord, closing: AbortSignal): Promise<void> {
    const { store, audit, log } = this.#options
    let record = claimed
    let revision = await store.write(host, record)
    if (revision === undefined) return
    const save = async (order: PlacedOrder) => {
      record = { ...record, progress: { ...record.progress, order } }
      revision = await store.write(host, record, revision)
      if (revision === undefined) throw new Error('another node has taken over the order')
    }
    const outcome = await this.#obtain(host, claimed, save, closing)
    if (revision === undefined || closing.aborted) return
    if (outcome instanceof AcmeError) {
      log.warn({ host, reason: outcome.message }, ORDER_FAILED)
      await store.write(host, withFailure(record, outcome.failure, Date.now()), revision)
      return
    }
    const issued = { certificate: outcome, orderedMs: record.orderedMs }
    if ((await store.write(host, issued, revision)) === undefined) return
    log.info({ host, expires: new Date(outcome.untilMs) }, 'a certificate was issued')
    await audit.record({ by: 'aether', action: 'set', subject: `certificate ${host}` })
  }

  /** Resolves with the certificate, or with the error that ended the attempt. */
  async #obtain(
    host: string,
    { progress: { directory, claim, order: saved } }: ClaimedRecord,
    save: (order: PlacedOrder) => Promise<void>,
    closing: AbortSignal,
  ) {
    if ((claim?.interruptions ?? 0) > INTERRUPTIONS_MAX) {
      return new AcmeError('refused', 'the ordering node has stopped several times')
    }
    const signal = AbortSignal.any([closing, AbortSignal.timeout(ATTEMPT_TIMEOUT_MS)])
    try {
      const account = await this.#registration.run(directory, () => this.#openAccount(closing))
      const client = new AcmeClient(account, signal)
      const issued = await obtainCertificate({
        client,
        host,
        challengeTypes: challengeTypesOf(host, this.#options.survey()),
        saved,
        save,
        untilServed: (token, type) => this.#untilServed(token, type, signal),
      })
      return { directory, ...issued }
    } catch (cause) {
      if (cause instanceof AcmeError) return cause
      const reason = signal.aborted
        ? 'the authority has not finished the order'
        : errorMessage(cause)
      return new AcmeError('unavailable', reason)
    }
  }

  async #openAccount(signal: AbortSignal): Promise<Account> {
    const { authority, version, store } = this.#options
    const key = await store.accountKey(authority.directory)
    if (key === undefined) throw new Error('the account key could not be stored')
    const url = store.accountUrl(authority.directory, key)
    const account = await openAccount(authority, { key, url, version }, signal)
    await store.keepAccountUrl(authority.directory, key, account.url)
    return account
  }

  /**
   * Waits until every router or listener that the authority may reach has confirmed a challenge. One
   * that does not start delays the orders, but must not prevent them.
   */
  async #untilServed(token: string, type: ChallengeType, signal: AbortSignal): Promise<void> {
    const { changes, statusReports } = this.#options.platform
    const confirmations = () =>
      statusReports
        .hosts()
        .filter(({ downMs }) => downMs < ROUTER_OUTLIVES_MS)
        .map(({ id }) => statusReports.hostReport(id)?.https)
        .map((https) =>
          (type === 'http-01' ? https : https?.repository)?.challenges?.includes(token),
        )
    const isServed = () => signal.aborted || confirmations().every(Boolean)
    await changes.until(isServed, ROUTER_OUTLIVES_MS)
    if (confirmations().some(Boolean)) return
    throw new Error(`no ${type === 'http-01' ? 'router' : 'node'} has received the challenge`)
  }
}

const ORDER_FAILED = 'a certificate order failed; the previous certificate, if any, remains in use'
