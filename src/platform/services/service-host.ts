import type { Result } from '../../base/result.ts'
import type {
  LinkSettings,
  NodeTls,
  ServiceDescriptor,
  ServiceEnvironment,
  ServiceView,
  SettingValues,
} from '../../slice/service/index.ts'
import type { InstanceSpec } from '../runner/index.ts'
import type { HttpsReport } from '../state/report.ts'

type Refusal = { readonly detail: string }

/** Provides this node's configuration to the services that run on it. */
export type ServiceHost = {
  /** Builds a service's setup. Fails if a setting is invalid, or a certificate cannot be read. */
  setUp(service: string, descriptor: ServiceDescriptor): Promise<Result<ServiceSetup, Refusal>>
  /** Returns the ports of a service's fixed listeners, by name. */
  portsOf(
    service: string,
    descriptor: ServiceDescriptor,
  ): Result<Readonly<Record<string, number>>, Refusal>
  /**
   * Returns the settings for a service's feed, with current certificates. Undefined before `setUp`.
   */
  reloadedSettings(service: string): SettingValues | undefined
  /**
   * The loopback port for internal routes. It is known before a router runs, so that instances that
   * start earlier get the address too.
   */
  readonly internalPort: number | undefined
  tls(): NodeTls
  /** The sources of the router's certificates. */
  readonly https: {
    readonly report: Omit<HttpsReport, 'challenges'>
    readonly challenges: ServiceView['challenges']
    /** The setting `https_port`. */
    readonly configuredPort: number | undefined
    /** Returns a test for whether the router has a certificate for a host that has not expired. */
    securedHosts(): (host: string) => boolean
  }
  /** Returns the keys for the links between a service's processes. Undefined on a single node. */
  keysOf(service: string): LinkSettings['keys'] | undefined
}

/** The startup configuration of a service's process. */
export type ServiceSetup = {
  /** The settings that the service does not get through its feed. */
  readonly settings: SettingValues
  readonly environment: Omit<ServiceEnvironment, 'node'>
  /** The sockets that the runner opens for the service. */
  readonly listen: InstanceSpec['listen']
}
