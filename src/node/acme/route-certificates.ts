import type { Logger } from 'pino'
import type { CertificateList } from '../../api-types/certificates.ts'
import type { RequestId } from '../../base/ids.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { BUNDLED_ROUTER, descriptorOf, routeHostsOf } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { RESTORE } from '../backup/control-keys.ts'
import { hostStatuses } from './host-status.ts'
import type { Issuer } from './issuer.ts'
import { isLetsEncrypt } from './lets-encrypt.ts'
import { accountKeyOf, RESUMED } from './records.ts'
import { withoutBackOff } from './schedule.ts'
import type { AcmeStore } from './store.ts'
import { hostsToOrder, isAutomatic, type Survey } from './survey.ts'

export type RouteCertificatesOptions = {
  /** The authority's directory URL, or undefined if ACME is off on this node. */
  readonly directory: string | undefined
  readonly cluster: Cluster
  readonly platform: Platform
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly newRequestId: () => RequestId
}

/** What the router gets from the cluster's orders. */
export type Issued = Pick<AcmeStore, 'certificates' | 'challenges'>

type OrderRefusal = Unavailable | OutcomeUnknown | { readonly kind: 'off' | 'old-node' }

/** The certificates of the routes' hosts. The code that orders them is loaded only if ACME is on. */
export class RouteCertificates {
  readonly #options: RouteCertificatesOptions
  #store: AcmeStore | undefined
  #issuer: Issuer | undefined
  #acceptsName: Survey['acceptsName'] = () => true
  #isClosed = false

  constructor(options: RouteCertificatesOptions) {
    this.#options = options
  }

  get issued(): Issued | undefined {
    return this.#store
  }

  /**
   * Resolves when the certificates are loaded. Open the platform afterwards, or a router that has
   * survived the node's restart would be told that there are none.
   */
  async open(waitUntilAvailable: () => Promise<void>): Promise<void> {
    const { directory, cluster, platform, audit, log, newRequestId } = this.#options
    if (directory === undefined) return
    const { AcmeStore } = await import('./store.ts')
    const { Issuer } = await import('./issuer.ts')
    this.#acceptsName = await loadNameRule(directory)
    if (this.#isClosed) return
    const { control } = cluster
    const onChange = () => platform.changes.notify()
    const store = new AcmeStore({ control, newRequestId, waitUntilAvailable, onChange })
    const survey = () => this.#survey()
    this.#store = store
    this.#issuer = new Issuer({ directory, cluster, platform, store, survey, audit, log })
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

  /** Allows orders on a restored server, and ends the back-off of failed orders. */
  async orderNow(): Promise<Result<{ wasPaused: boolean; retried: string[] }, OrderRefusal>> {
    const { directory, cluster, newRequestId } = this.#options
    if (directory === undefined) return err({ kind: 'off' })
    if (!cluster.isKnownByAll('acme')) return err({ kind: 'old-node' })
    const restore = await cluster.control.get(RESTORE)
    if (!restore.ok) return restore
    const survey = this.#survey()
    if (survey.isPaused && restore.value !== undefined) {
      const put = { kind: 'put', key: RESUMED, value: restore.value.value } as const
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

  #survey(): Survey {
    const { directory, cluster, platform } = this.#options
    const { applied } = cluster.control
    const { records } = platform.state
    const { current, next } = records.services.get(BUNDLED_ROUTER)?.record ?? {}
    const restore = applied.get(RESTORE)?.value
    return {
      hosts: routeHostsOf(records),
      nodes: cluster.members.status().members.map(({ id, state }) => ({
        id,
        isUp: state !== 'down',
        https: platform.statusReports.hostReport(id)?.https,
      })),
      directory,
      acceptsName: this.#acceptsName,
      records: this.#store?.records ?? new Map(),
      isKnownByAll: cluster.isKnownByAll('acme'),
      isRouterOutdated: [current, next].some(
        (version) => version && !('acme' in descriptorOf(BUNDLED_ROUTER, version).settings),
      ),
      hasAccount: directory !== undefined && applied.get(accountKeyOf(directory)) !== undefined,
      // The restore state names its backup, so a restored `RESUMED` never matches it.
      isPaused: restore !== undefined && restore !== applied.get(RESUMED)?.value,
      nowMs: Date.now(),
    }
  }
}

/** Returns the rule for the names that an authority may see. A company's own may see any. */
export async function loadNameRule(directory: string): Promise<Survey['acceptsName']> {
  return isLetsEncrypt(directory) ? (await import('./public-name.ts')).isPublicName : () => true
}
