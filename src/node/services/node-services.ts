import { X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { derivePreSharedKey } from '#pre-shared-key'
import { AetherError } from '../../base/fault.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import type { ServiceHost, ServiceSetup } from '../../platform/index.ts'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import {
  isReloaded,
  type NodeTls,
  type ServiceDescriptor,
  type SettingValues,
} from '../../slice/service/index.ts'
import type { Config } from '../config/config.ts'
import { publicHostOf } from '../config/public-url.ts'
import { Certificates } from '../http/certificates.ts'
import { bindListeners, fixedPortOf, reachableHost } from './listeners.ts'
import { checkSettings, givenTableOf, selectKeys } from './service-settings.ts'

export type NodeServicesOptions = {
  readonly config: Config
  /** Whether the node serves only its own machine. */
  readonly isLocal: boolean
  readonly bundled: readonly Bundled[]
  readonly report: Report
}

/** The node's HTTP server; its port is known before anything is started. */
type HttpFacts = { readonly port: number; readonly tls: Certificates | undefined }

type Refusal = { readonly detail: string }

/** Applies the configuration of this node to the descriptors of services. */
export class NodeServices implements ServiceHost {
  #http: HttpFacts = { port: 0, tls: undefined }
  readonly #options: NodeServicesOptions
  /** Keyed by the paths that a setting names. */
  readonly #certificates = new Map<string, Promise<Certificates>>()
  /** By service. A setting of the type `certificates` has its `Certificates` here. */
  readonly #reloaded = new Map<string, SettingValues>()

  /** Rejects with `settings-refused` or `tls-refused` when a bundled service could not start. */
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

  useHttp(http: HttpFacts): void {
    this.#http = http
  }

  async setUp(
    service: string,
    descriptor: ServiceDescriptor,
  ): Promise<Result<ServiceSetup, Refusal>> {
    const { config, isLocal, report } = this.#options
    const read = this.#read(service, descriptor, Object.keys(descriptor.settings))
    if (!read.ok) return read
    const { values, others } = read.value
    // Unknown settings may be meant for the service's next version.
    if (others.length > 0) report('warn', UNKNOWN_SETTINGS, { service, settings: others })
    try {
      const reloaded = await this.#openReloaded(descriptor, values)
      // While two versions run, each finds its own settings.
      this.#reloaded.set(service, { ...this.#reloaded.get(service), ...reloaded })
    } catch (cause) {
      return err({ detail: errorMessage(cause) })
    }
    const node = { host: config.host, httpPort: this.#http.port, cluster: config.cluster }
    const { listeners, listen } = bindListeners(descriptor, values, node)
    const atStart = Object.entries(descriptor.settings).filter(([, it]) => !isReloaded(it))
    return ok({
      settings: Object.fromEntries(atStart.map(([name]) => [name, values[name]])),
      environment: {
        isLocal,
        host: reachableHost(node),
        publicHost: publicHostOf(config),
        listeners,
      },
      listen,
    })
  }

  portsOf(service: string, descriptor: ServiceDescriptor) {
    const fixed = Object.entries(descriptor.listeners).filter(([, it]) => it.portOffset)
    // A fault in another setting of the service does not keep applications from starting.
    const names = fixed.flatMap(([, it]) => [it.portSetting ?? [], it.onlyWith ?? []].flat())
    const read = this.#read(service, descriptor, names)
    if (!read.ok) return read
    const { values } = read.value
    const ports = fixed.map(
      ([name, it]) => [name, fixedPortOf(it, values, this.#http.port)] as const,
    )
    return ok(Object.fromEntries(ports))
  }

  reloadedSettings(service: string): SettingValues | undefined {
    const settings = this.#reloaded.get(service)
    if (settings === undefined) return undefined
    const current = Object.entries(settings).map(([name, value]) => {
      return [name, value instanceof Certificates ? value.current : value]
    })
    return Object.fromEntries(current)
  }

  tls(): NodeTls {
    const text = (pem: Uint8Array) => Buffer.from(pem).toString()
    const inner = this.#options.config.cluster?.tls
    const http = this.#http.tls?.current[0]
    return {
      cluster: inner && {
        certificate: text(inner.certificate),
        key: text(inner.key),
        authority: text(inner.authority),
      },
      http: http && { certificate: http.chain, key: http.key },
    }
  }

  keysOf(service: string) {
    const { cluster } = this.#options.config
    if (cluster === undefined) return undefined
    const secrets = [cluster.secret, ...(cluster.previousSecret ? [cluster.previousSecret] : [])]
    return secrets.map((secret) => derivePreSharedKey(secret, `service ${service}`))
  }

  /** Of the certificates in use, which after a failed renewal are not those in the files. */
  certificateExpiries(): ReadonlyMap<string, number> {
    const { cluster, http } = this.tls()
    const expiries = new Map<string, number>()
    const note = (setting: string, pem: string | undefined) => {
      try {
        if (pem !== undefined) expiries.set(setting, new X509Certificate(pem).validToDate.getTime())
      } catch {
        // TLS accepts an authority's file without a certificate; the other metrics must not fail.
      }
    }
    note('tls_certificate', http?.certificate)
    note('cluster.tls_certificate', cluster?.certificate)
    note('cluster.tls_authority', cluster?.authority)
    for (const value of [...this.#reloaded.values()].flatMap(Object.values)) {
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

  /** A section of its own is checked strictly, as all other sections are. */
  async #checkBundled(service: string, descriptor: ServiceDescriptor): Promise<void> {
    const { config } = this.#options
    const given = givenTableOf(config, service, descriptor.section)
    if (!given.ok) throw new AetherError('settings-refused', given.error.detail, '')
    const isOwnSection = given.value.path.length === 1
    const known = selectKeys(given.value, Object.keys(descriptor.settings))
    const values = checkSettings(config, isOwnSection ? given.value : known, descriptor)
    if (!values.ok) throw new AetherError('settings-refused', values.error.detail, '')
    await this.#openReloaded(descriptor, values.value)
  }

  #read(service: string, descriptor: ServiceDescriptor, names: readonly string[]) {
    const { config, bundled } = this.#options
    const section = bundled.find(({ name }) => name === service)?.descriptor?.section
    const given = givenTableOf(config, service, section)
    if (!given.ok) return given
    const selected = selectKeys(given.value, names)
    const values = checkSettings(config, selected, descriptor)
    return values.ok ? ok({ values: values.value, others: selected.others }) : values
  }

  /** The node reads the certificates, since the user of a service may not. */
  async #openReloaded(
    { settings }: ServiceDescriptor,
    values: SettingValues,
  ): Promise<SettingValues> {
    const reloaded: Record<string, unknown> = {}
    for (const [name, setting] of Object.entries(settings)) {
      if (!isReloaded(setting)) continue
      const value = values[name]
      reloaded[name] = setting.type === 'certificates' ? await this.#open(value as string[]) : value
    }
    return reloaded
  }

  #open(given: readonly string[]): Promise<Certificates> {
    const paths = given.map((path) => resolve(path))
    const key = JSON.stringify(paths)
    const opening = this.#certificates.get(key) ?? Certificates.open(paths, this.#options.report)
    this.#certificates.set(key, opening)
    opening.catch(() => this.#certificates.delete(key))
    return opening
  }
}

const UNKNOWN_SETTINGS =
  'the running version of a service does not support some of the configured settings'
