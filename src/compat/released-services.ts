/** Descriptors and configuration for the services that were hard-coded in the 0.2.0 platform. */
import { assert } from '../base/assert.ts'
import { utf8 } from '../base/bytes.ts'
import {
  parseDescriptor,
  type ServiceDescriptor,
  type ServiceEnvironment,
  type SettingValues,
} from '../slice/service/index.ts'

export const CACHING = 'caching'
export const ROUTING = 'http-routing'

const DESCRIPTORS = new Map([
  [
    CACHING,
    `memory_setting = "memory"
    data_directory = true
    placement = true
    subscribe = ["tokens"]
    lease = false
    settings.port = { type = "port" }
    settings.memory = { type = "bytes", default = "256MB" }
    listeners.redis = { port_setting = "port", port_offset = 10000 }
    variables.REDIS_URL = "redis://default:{token}@127.0.0.1:{port:redis}"
    variables.SPRING_DATA_REDIS_URL = "redis://default:{token}@127.0.0.1:{port:redis}"
    on_delete.directory = "caches/{blueprint_sha256}"`,
  ],
  [
    ROUTING,
    `upgrade = "overlap"
    subscribe = ["routes"]
    settings.port = { type = "port" }
    settings.https_port = { type = "port" }
    settings.certificates = { type = "certificates" }
    settings.acme_port = { type = "port", reload = true }
    settings.https_redirect = { type = "boolean", default = true, reload = true }
    settings.trusted_proxies = { type = "networks", reload = true }
    settings.access_log = { type = "boolean", default = true, reload = true }
    listeners.http = { port_setting = "port", first_port = 8000 }
    listeners.https = { port_setting = "https_port", first_port = 8443, only_with = "certificates" }`,
  ],
])

const descriptorCache = new Map<string, ServiceDescriptor>()

/**
 * Returns the descriptor for a service whose jar has none. User-defined services get the defaults.
 */
export function releasedDescriptor(service: string): ServiceDescriptor {
  const text = DESCRIPTORS.get(service) ?? ''
  const cached = descriptorCache.get(text)
  if (cached !== undefined) return cached
  const parsed = parseDescriptor(utf8(text))
  assert(parsed.ok, `the descriptor for ${service} is valid`)
  descriptorCache.set(text, parsed.value)
  return parsed.value
}

type Setup = {
  readonly settings: SettingValues
  readonly environment: Omit<ServiceEnvironment, 'node'>
  readonly listen: object | undefined
}

/**
 * Returns the configuration of a 0.2.0 service. Its JSON must match what 0.2.0 produced byte for
 * byte, or the runner would restart the process.
 */
export function releasedConfiguration(service: string, setup: Setup): SettingValues {
  const { settings, environment, listen } = setup
  if (service === ROUTING) return { listen, address: environment.host }
  if (service !== CACHING) return {}
  const { port, bind = [], address } = environment.listeners['redis'] ?? {}
  return {
    port,
    memoryBytes: settings['memory'],
    hosts: bind.flatMap((binding) => ('host' in binding ? binding.host : [])),
    isOpen: environment.isLocal,
    address: address?.replace(/[[\]]/g, ''),
  }
}
