/**
 * The settings of the bundled router on which the node acts. Their rules are here, because older
 * nodes reject a descriptor with a new key or type.
 */
import { isIP } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import type { ServiceDescriptor, SettingValues } from '../../slice/service/index.ts'
import { DIRECTORY_RULE, isDirectoryUrl } from '../config/automatic-https.ts'
import type { Config } from '../config/config.ts'
import { findPortConflict } from './port-conflict.ts'

export const ROUTER_SETTINGS = ['host', 'acme', 'acmeDirectory']

type RouterSettings = {
  readonly host?: string
  readonly acme?: boolean
  readonly acmeDirectory?: string
}

/** Throws `settings-refused` if a value of the table at `path` cannot take effect. */
export function checkRouterSettings(
  config: Config,
  path: readonly string[],
  values: SettingValues,
): void {
  const { given } = config
  const { host, acme, acmeDirectory } = values as RouterSettings
  const refuse = (key: string, rule: string) => {
    const place = [...path, key]
    throw new AetherError(
      'settings-refused',
      given.locate(`${place.join('.')}: ${rule}`, place),
      '',
    )
  }
  if (host !== undefined && isIP(host) === 0 && !/^[a-z\d][\w.-]*$/i.test(host)) {
    refuse('host', 'must be an address of this machine without a port, such as "0.0.0.0" or "::"')
  }
  // Without `auto_https` it is only a warning, since existing servers start with such settings.
  const conflict = config.autoHttps ? findPortConflict(config) : undefined
  if (conflict !== undefined) throw new AetherError('settings-refused', conflict, '')
  if (acmeDirectory === undefined) return
  if (!isDirectoryUrl(acmeDirectory)) refuse('acme_directory', DIRECTORY_RULE)
  if (acme === undefined) {
    refuse(
      'acme_directory',
      'needs acme = true in the same section, or belongs above the first [section]',
    )
  }
  if (new URL(config.acmeDirectory ?? acmeDirectory).href !== new URL(acmeDirectory).href) {
    refuse('acme_directory', 'differs from acme_directory above the first [section]: keep only one')
  }
}

/** Returns the descriptor of a router whose TLS listener needs no certificate files. */
export function withTlsListener(descriptor: ServiceDescriptor): ServiceDescriptor {
  const { https } = descriptor.listeners
  if (https === undefined) return descriptor
  const listeners = { ...descriptor.listeners, https: { ...https, onlyWith: undefined } }
  return { ...descriptor, listeners }
}
