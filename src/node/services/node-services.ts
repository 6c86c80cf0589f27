import { X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { derivePreSharedKey } from '#pre-shared-key'
import { AetherError } from '../../base/fault.ts'
import { isLoopback } from '../../base/loopback.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import { BUNDLED_ROUTER, type ServiceHost, type ServiceSetup } from '../../platform/index.ts'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import {
  INTERNAL_LISTENER,
  isReloaded,
  isRouter,
  type NodeTls,
  type ServiceDescriptor,
  type SettingValues,
  servesInternalRoutes,
} from '../../slice/service/index.ts'
import { authorityOf } from '../acme/settings.ts'
import type { Config } from '../config/config.ts'
import { publicHostOf } from '../config/public-url.ts'
import { Certificates } from '../http/certificates.ts'
import { CertificateSources } from './certificate-sources.ts'
import { bindListeners, fixedPortOf, reachableHost } from './listeners.ts'
import { findRouterAddresses, isRouterHeldBack, routerHostOf } from './router-address.ts'
import { checkRouterSettings, ROUTER_SETTINGS, withTlsListener } from './router-settings.ts'
import {
  checkSettings,
  findServiceTable,
  type ServiceTable,
  selectKeys,
} from './service-settings.ts'

export type NodeServicesOptions = {
  readonly config: Config
  /** Whether the node serves only its own machine. */
  readonly isLocal: boolean
  readonly bundled: readonly Bundled[]
  readonly report: Report
}

/**
 * The port and certificates of the node's HTTP server. The port is known before any service starts.
 */
type HttpInfo = { readonly port: number; readonly tls: Certificates | undefined }

type Refusal = { readonly detail: string }

/** Applies this node's configuration to service descriptors. */
export class NodeServices implements ServiceHost {
  readonly https = new CertificateSources()
  #routerHost: string | undefined
  #http: HttpInfo = { port: 0, tls: undefined }
  readonly #options: NodeServicesOptions
  /** Open certificates, keyed by the paths in their setting. */
  readonly #certificates = new Map<string, Promise<Certificates>>()
  /**
   * Reloadable settings, keyed by service. A setting of type `certificates` holds a `Certificates`.
   */
  readonly #reloadableSettings = new Map<string, SettingValues>()

  /**
   * Creates an instance, and validates the settings of the bundled services. Rejects with
   * `settings-refused` or `tls-refused` if a service would not start.
   */
  static async open(options: NodeServicesOptions): Promise<NodeServices> {
    const services = new NodeServices(options)
    try {
      for (const { name, descriptor } of options.bundled) {
        if (descriptor !== undefined) await services.#checkBundled(name, descriptor)
      }
      return services
    } catch (cause) {
      await services.close()
      throw cause
    }
  }

  private constructor(options: NodeServicesOptions) {
    this.#options = options
  }

  useHttp(http: HttpInfo): void {
    this.#http = http
  }

  async setUp(
    service: string,
    declared: ServiceDescriptor,
  ): Promise<Result<ServiceSetup, Refusal>> {
    const descriptor = this.#withAcme(service, declared)
    const { config, isLocal, report } = this.#options
    const read = this.#readSettings(service, descriptor, Object.keys(descriptor.settings))
    if (!read.ok) return read
    const { values, otherKeys } = read.value
    // Only warn, because unknown settings may be meant for the service's next version.
    if (otherKeys.length > 0) report('warn', UNKNOWN_SETTINGS, { service, settings: otherKeys })
    try {
      const reloadable = await this.#openReloadable(descriptor, values)
      // Merge with the existing settings, because two versions run side by side during an upgrade.
      this.#reloadableSettings.set(service, {
        ...this.#reloadableSettings.get(service),
        ...reloadable,
      })
    } catch (cause) {
      return err({ detail: errorMessage(cause) })
    }
    const node = { host: config.host, httpPort: this.#http.port, cluster: config.cluster }
    const { listeners, listen } = bindListeners(descriptor, values, node)
    const ownHost = service === BUNDLED_ROUTER ? this.#routerHost : undefined
    const own = ownHost === undefined ? undefined : await findRouterAddresses(ownHost, node)
    const peerHost = 'host' in descriptor.settings ? own?.peerHost : undefined
    const startupSettings = Object.entries(descriptor.settings).filter(
      ([, setting]) => !isReloaded(setting),
    )
    return ok({
      settings: Object.fromEntries(startupSettings.map(([name]) => [name, values[name]])),
      environment: {
        isLocal,
        host: own?.host ?? reachableHost(node),
        peerHost,
        publicHost: publicHostOf(config),
        listeners,
      },
      listen: listen && { ...listen, host: ownHost ?? listen.host, peerHost },
    })
  }

  portsOf(service: string, descriptor: ServiceDescriptor) {
    const fixedListeners = Object.entries(descriptor.listeners).filter(
      ([, listener]) => listener.portOffset,
    )
    // Read only the port settings, so that an error in another setting does not block applications.
    const names = fixedListeners
      .flatMap(([, { portSetting, onlyWith }]) => [portSetting, onlyWith])
      .filter((name) => name !== undefined)
    const read = this.#readSettings(service, descriptor, names)
    if (!read.ok) return read
    const { values } = read.value
    const ports = fixedListeners.map(
      ([name, listener]) => [name, fixedPortOf(listener, values, this.#http.port)] as const,
    )
    return ok(Object.fromEntries(ports))
  }

  get internalPort(): number | undefined {
    for (const { name, descriptor } of this.#options.bundled) {
      if (descriptor === undefined || !servesInternalRoutes(descriptor)) continue
      const read = this.#readSettings(name, descriptor, [INTERNAL_LISTENER.portSetting])
      if (read.ok) return fixedPortOf(INTERNAL_LISTENER, read.value.values, this.#http.port)
    }
    return undefined
  }

  reloadedSettings(service: string): SettingValues | undefined {
    const settings = this.#reloadableSettings.get(service)
    if (settings === undefined) return undefined
    const current = Object.entries(settings).map(([name, value]) => {
      return [name, value instanceof Certificates ? value.current : value]
    })
    const values = Object.fromEntries(current)
    return service === BUNDLED_ROUTER ? this.https.addTo(values) : values
  }

  tls(): NodeTls {
    const text = (pem: Uint8Array) => Buffer.from(pem).toString()
    const clusterTls = this.#options.config.cluster?.tls
    const http = this.#http.tls?.current[0]
    return {
      cluster: clusterTls && {
        certificate: text(clusterTls.certificate),
        key: text(clusterTls.key),
        authority: text(clusterTls.authority),
      },
      http: http && { certificate: http.chain, key: http.key },
      hasAutoHttps: this.#options.config.autoHttps || undefined,
    }
  }

  keysOf(service: string) {
    const { cluster } = this.#options.config
    if (cluster === undefined) return undefined
    const secrets = [cluster.secret, ...(cluster.previousSecret ? [cluster.previousSecret] : [])]
    return secrets.map((secret) => derivePreSharedKey(secret, `service ${service}`))
  }

  /**
   * Returns the expiry times of the certificates in use, keyed by setting for the node's
   * certificates and by path for those of services. After a failed renewal, the times differ from
   * the files.
   */
  certificateExpiries(): ReadonlyMap<string, number> {
    const { cluster, http } = this.tls()
    const expiries = new Map<string, number>()
    const addExpiry = (setting: string, pem: string | undefined) => {
      try {
        if (pem !== undefined) expiries.set(setting, new X509Certificate(pem).validToDate.getTime())
      } catch {
        // TLS accepts an authority file without a certificate. Skip it, so that the other metrics
        // still work.
      }
    }
    addExpiry('tls_certificate', http?.certificate)
    addExpiry('cluster.tls_certificate', cluster?.certificate)
    addExpiry('cluster.tls_authority', cluster?.authority)
    for (const value of [...this.#reloadableSettings.values()].flatMap(Object.values)) {
      if (!(value instanceof Certificates)) continue
      for (const { path, untilMs } of value.current) expiries.set(path, untilMs)
    }
    return expiries
  }

  async close(): Promise<void> {
    for (const opened of await Promise.allSettled(this.#certificates.values())) {
      if (opened.status === 'fulfilled') opened.value.close()
    }
  }

  /**
   * Validates a bundled service's settings. Unknown keys are errors only in a service's own
   * top-level section, as in all other top-level sections.
   */
  async #checkBundled(service: string, declared: ServiceDescriptor): Promise<void> {
    const { config } = this.#options
    const table = findServiceTable(config, service, declared.section)
    if (!table.ok) throw new AetherError('settings-refused', table.error.detail, '')
    if (service === BUNDLED_ROUTER) this.#readRouterSettings(table.value, declared)
    const descriptor = this.#withAcme(service, declared)
    const isOwnSection = table.value.path.length === 1
    const declaredOnly = selectKeys(table.value, Object.keys(descriptor.settings))
    const values = checkSettings(config, isOwnSection ? table.value : declaredOnly, descriptor)
    if (!values.ok) throw new AetherError('settings-refused', values.error.detail, '')
    const { certificates } = await this.#openReloadable(descriptor, values.value)
    if (service === BUNDLED_ROUTER && certificates instanceof Certificates) {
      this.https.configuredPort = values.value['httpsPort'] as number | undefined
      this.https.files = certificates
    }
  }

  #readRouterSettings(table: ServiceTable, descriptor: ServiceDescriptor): void {
    const { config } = this.#options
    const values = checkSettings(config, selectKeys(table, ROUTER_SETTINGS), descriptor)
    if (!values.ok) throw new AetherError('settings-refused', values.error.detail, '')
    checkRouterSettings(config, table.path, values.value)
    // With `auto_https`, a member's `host` stays on loopback, where no other router reaches it.
    const isPrivate = isRouterHeldBack(config) || (config.autoHttps && isLoopback(config.host))
    this.#routerHost = isPrivate
      ? routerHostOf(config)
      : (values.value['host'] as string | undefined)
    this.https.acmeDirectory = values.value['acme'] ? authorityOf(config).directory : undefined
  }

  /** Enables the TLS listener of any version of the router, if ACME supplies its certificates. */
  #withAcme(service: string, descriptor: ServiceDescriptor): ServiceDescriptor {
    const hasAcme = service === BUNDLED_ROUTER && this.https.acmeDirectory !== undefined
    return hasAcme ? withTlsListener(descriptor) : descriptor
  }

  #readSettings(service: string, descriptor: ServiceDescriptor, names: readonly string[]) {
    const { config, bundled } = this.#options
    const section = bundled.find(({ name }) => name === service)?.descriptor?.section
    const table = findServiceTable(config, service, section)
    if (!table.ok) return table
    const selected = selectKeys(table.value, names)
    const values = checkSettings(config, selected, descriptor)
    return values.ok ? ok({ values: values.value, otherKeys: selected.others }) : values
  }

  /**
   * Returns the reloadable settings, with certificates opened. The node reads the certificates,
   * because the service's user may not have permission.
   */
  async #openReloadable(
    descriptor: ServiceDescriptor,
    values: SettingValues,
  ): Promise<SettingValues> {
    const reloadable: Record<string, unknown> = {}
    const hasAcmeClient = isRouter(descriptor) && values['acmePort'] !== undefined
    for (const [name, setting] of Object.entries(descriptor.settings)) {
      if (!isReloaded(setting)) continue
      const value = values[name]
      reloadable[name] =
        setting.type === 'certificates'
          ? await this.#openCertificates(value as string[], hasAcmeClient)
          : value
    }
    return reloadable
  }

  #openCertificates(
    configuredPaths: readonly string[],
    mayBeEmpty: boolean,
  ): Promise<Certificates> {
    const paths = configuredPaths.map((path) => resolve(path))
    const key = JSON.stringify(paths)
    const open = mayBeEmpty ? Certificates.openOrAwait : Certificates.open
    const opening = this.#certificates.get(key) ?? open(paths, this.#options.report)
    this.#certificates.set(key, opening)
    opening.catch(() => this.#certificates.delete(key))
    return opening
  }
}

const UNKNOWN_SETTINGS =
  'the running version of a service does not support some of the configured settings'
