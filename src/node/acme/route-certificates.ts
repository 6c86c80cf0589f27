import type { Logger } from 'pino'
import type { CertificateList, CertificateObstacle } from '../../api-types/certificates.ts'
import type { RequestId } from '../../base/ids.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { ORDERS_RESUMED } from '../../base/stored-names.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { parseAddress } from '../../cluster/wire/index.ts'
import { type HttpsReport, routeHostsOf } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { RESTORE } from '../backup/control-keys.ts'
import { aliasesOf, HTTPS_PORT, httpsAddressOf } from '../config/automatic-https.ts'
import type { Config } from '../config/config.ts'
import { hostStatuses } from './host-status.ts'
import type { Issuer } from './issuer.ts'
import { isLetsEncrypt } from './lets-encrypt.ts'
import { accountKeyOf } from './records.ts'
import { withDemand, withoutBackOff, withRenewalRequest } from './schedule.ts'
import { type Authority, authorityOf } from './settings.ts'
import type { AcmeStore } from './store.ts'
import {
  findExclusion,
  findObstacle,
  hostsToOrder,
  isAutomatic,
  type Survey,
  type SurveyedRepository,
} from './survey.ts'

export type RouteCertificatesOptions = {
  readonly config: Config
  /** The program's version. */
  readonly version: string
  /** Whether `acme` is set in `[routing]`. */
  readonly isOnForRoutes: boolean
  readonly cluster: Cluster
  readonly platform: Platform
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly newRequestId: () => RequestId
}

/** What the router gets from the cluster's orders. */
export type Issued = Pick<AcmeStore, 'challenges'> & {
  readonly certificates: () => AcmeStore['certificates']
}

type OrderRefusal = Unavailable | OutcomeUnknown | { readonly kind: 'off' | 'held' }

type RenewalRefusal =
  | { readonly kind: 'off' | 'unknown-host' | 'file' | 'changed' }
  | { readonly kind: 'obstacle'; readonly obstacle: CertificateObstacle }

/**
 * The certificates of the routes' hosts and of the repository. The code that orders them is loaded
 * only if ACME is on.
 */
export class RouteCertificates {
  readonly #options: RouteCertificatesOptions
  /** Undefined if ACME is off on this node. */
  readonly #authority: Authority | undefined
  readonly #repository: Pick<SurveyedRepository, 'url' | 'host' | 'hasDefaultPort'> | undefined
  /** The hosts whose back-off is being shortened. Such a write waits for a quorum. */
  readonly #demanded = new Set<string>()
  #store: AcmeStore | undefined
  #issuer: Issuer | undefined
  #acceptsName: Survey['acceptsName'] = () => true
  #isClosed = false

  constructor(options: RouteCertificatesOptions) {
    const { config, isOnForRoutes } = options
    const address = httpsAddressOf(config)
    this.#options = options
    this.#authority = isOnForRoutes || address ? authorityOf(config) : undefined
    this.#repository = address && {
      url: config.publicUrl ?? '',
      host: address.name,
      hasDefaultPort: address.port === HTTPS_PORT,
    }
  }

  get issued(): Issued | undefined {
    const store = this.#store
    return store && { challenges: store.challenges, certificates: () => this.#forRouter(store) }
  }

  get repositoryReport(): HttpsReport['repository'] {
    if (this.#repository === undefined || this.#authority === undefined) return undefined
    const challenges = this.#store?.tlsChallenges ?? []
    const { directory: acmeDirectory } = this.#authority
    return { url: this.#repository.url, aliases: this.#ownAliases(), acmeDirectory, challenges }
  }

  /** Brings the next order forward for a host that a client has asked for in vain. */
  onDemand(host: string): void {
    const store = this.#store
    const record = store?.records.get(host)
    const due = record && withDemand(record)
    if (store === undefined || due === undefined || this.#demanded.has(host)) return
    this.#demanded.add(host)
    store
      .write(host, due)
      .catch((err) => this.#options.log.warn({ host, err }, 'an order could not be retried'))
      .finally(() => this.#demanded.delete(host))
  }

  /**
   * Resolves when the certificates are loaded. Open the platform afterwards, or a router that has
   * survived the node's restart would be told that there are none.
   */
  async open(waitUntilAvailable: () => Promise<void>): Promise<void> {
    const { version, cluster, platform, audit, log, newRequestId } = this.#options
    const authority = this.#authority
    if (authority === undefined) return
    const { AcmeStore } = await import('./store.ts')
    const { Issuer } = await import('./issuer.ts')
    this.#acceptsName = await loadNameRule(authority.directory)
    if (this.#isClosed) return
    const { control } = cluster
    const hasRepository = this.#repository !== undefined
    const onChange = () => {
      if (hasRepository && platform.isKnown) platform.statusReports.publish()
      platform.changes.notify()
    }
    const store = new AcmeStore({ control, newRequestId, waitUntilAvailable, onChange })
    const survey = () => this.#survey()
    this.#store = store
    this.#issuer = new Issuer({
      authority,
      version,
      hasRepository,
      cluster,
      platform,
      store,
      survey,
      audit,
      log,
    })
    await store.open()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#store?.close()
    await this.#issuer?.close()
  }

  list(): CertificateList {
    const survey = this.#survey()
    const certificates = this.#options.platform.isKnown ? hostStatuses(survey) : []
    return { isAutomatic: isAutomatic(survey), certificates }
  }

  /** Allows orders on a server that 0.11.0 or older has restored, and ends the back-off of failed orders. */
  async orderNow(): Promise<Result<{ wasPaused: boolean; retried: string[] }, OrderRefusal>> {
    const { cluster, newRequestId } = this.#options
    if (this.#authority === undefined) return err({ kind: 'off' })
    const restore = await cluster.control.get(RESTORE)
    if (!restore.ok) return restore
    if (this.#options.platform.state.records.isHeld) return err({ kind: 'held' })
    const survey = this.#survey()
    if (survey.isPaused && restore.value !== undefined) {
      const put = { kind: 'put', key: ORDERS_RESUMED, value: restore.value.value } as const
      const written = await cluster.control.write([put], { requestId: newRequestId() })
      if (!written.ok && written.error.kind !== 'conflict') return err(written.error)
    }
    const retried: string[] = []
    for (const host of hostsToOrder(survey)) {
      const record = survey.records.get(host)
      const due = record && withoutBackOff(record, survey.nowMs)
      if (due === undefined) continue
      if ((await this.#store?.write(host, due)) !== undefined) retried.push(host)
    }
    return ok({ wasPaused: survey.isPaused, retried })
  }

  /** Makes a host's next order due, however new its certificate is. */
  async renewNow(host: string): Promise<Result<void, RenewalRefusal | Unavailable>> {
    const { cluster } = this.#options
    if (this.#authority === undefined) return err({ kind: 'off' })
    // The store's writes would wait for a quorum.
    const read = await cluster.control.get(RESTORE)
    if (!read.ok) return read
    const survey = this.#survey()
    const known = survey.hosts.find((it) => it.host === host)
    if (known === undefined) return err({ kind: 'unknown-host' })
    const obstacle = findExclusion(known, survey) ?? findObstacle(host, survey)
    if (obstacle !== undefined) return err({ kind: 'obstacle', obstacle })
    if (!hostsToOrder(survey).includes(host)) return err({ kind: 'file' })
    const record = survey.records.get(host)
    // An attempt that is under way has a new key, and a write would interrupt it.
    if (record === undefined || record.progress?.claim !== undefined) return ok(undefined)
    const written = await this.#store?.write(host, withRenewalRequest(record, survey.nowMs))
    return written === undefined ? err({ kind: 'changed' }) : ok(undefined)
  }

  /** Withholds the repository's keys from the router, unless a blueprint has the same host. */
  #forRouter({ certificates }: AcmeStore): AcmeStore['certificates'] {
    const own = new Set(this.#repositoryHosts())
    if (own.size === 0) return certificates
    for (const { host, isApproved } of routeHostsOf(this.#options.platform.state.records)) {
      if (isApproved) own.delete(host)
    }
    return certificates.filter(({ names }) => !names.some((it) => own.has(it)))
  }

  /** Omits a cluster address that gets no certificate, since a join has added it unasked. */
  #ownAliases(): string[] {
    const { config } = this.#options
    const clusterHost = parseAddress(config.cluster?.address ?? '')?.host
    return aliasesOf(config).filter((it) => it !== clusterHost || this.#acceptsName(it))
  }

  /** Returns the host of `public_url`, followed by the aliases of all nodes. */
  #repositoryHosts(): string[] {
    if (this.#repository === undefined) return []
    const { cluster, platform } = this.#options
    const reported = cluster.members
      .status()
      .members.flatMap(
        ({ id }) => platform.statusReports.hostReport(id)?.https?.repository?.aliases ?? [],
      )
    return [...new Set([this.#repository.host, ...this.#ownAliases(), ...reported])]
  }

  #survey(): Survey {
    const { cluster, platform, isOnForRoutes } = this.#options
    const directory = this.#authority?.directory
    const { applied } = cluster.control
    const { records } = platform.state
    const restore = applied.get(RESTORE)?.value
    const [own, routed] = [this.#repositoryHosts(), routeHostsOf(records)]
    const unrouted = own.filter((host) => !routed.some((it) => it.host === host))
    return {
      hosts: [...unrouted.map((host) => ({ host, blueprints: [], isApproved: true })), ...routed],
      repository: this.#repository && {
        ...this.#repository,
        aliases: own.slice(1),
      },
      isRepositoryOnly: !isOnForRoutes,
      nodes: cluster.members.status().members.map(({ id, state }) => ({
        id,
        isUp: state !== 'down',
        https: platform.statusReports.hostReport(id)?.https,
      })),
      directory,
      acceptsName: this.#acceptsName,
      records: this.#store?.records ?? new Map(),
      hasAccount: directory !== undefined && applied.get(accountKeyOf(directory)) !== undefined,
      // The restore state names its backup, so a restored `ORDERS_RESUMED` never matches it.
      isPaused: restore !== undefined && restore !== applied.get(ORDERS_RESUMED)?.value,
      nowMs: Date.now(),
    }
  }
}

/** Returns the rule for the names that an authority may see. A company's own may see any. */
export async function loadNameRule(directory: string): Promise<Survey['acceptsName']> {
  return isLetsEncrypt(directory) ? (await import('./public-name.ts')).isPublicName : () => true
}
