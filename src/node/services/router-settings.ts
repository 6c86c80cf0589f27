/**
 * The settings of the bundled router on which the node acts. Their rules are here, because older
 * nodes reject a descriptor with a new key or type.
 */
import { isIP } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import type { ServiceDescriptor, SettingValues } from '../../slice/service/index.ts'
import { LETS_ENCRYPT_DIRECTORY } from '../acme/lets-encrypt.ts'
import type { Config } from '../config/config.ts'

export const ROUTER_SETTINGS = ['host', 'acme', 'acmeDirectory']

type RouterSettings = {
  readonly host?: string
  readonly acme?: boolean
  readonly acmeDirectory?: string
}

/** Throws `settings-refused` if a value of the table at `path` cannot take effect. */
export function checkRouterSettings(
  { given }: Config,
  path: readonly string[],
  values: SettingValues,
): void {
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
  if (acmeDirectory === undefined) return
  const url = URL.parse(acmeDirectory)
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '') {
    refuse('acme_directory', 'must be a URL such as "https://ca.example/acme/directory"')
  }
  if (acme === undefined) refuse('acme_directory', 'needs acme = true in the same section')
}

/** Returns the authority's directory URL, or undefined if ACME is off. */
export function acmeDirectoryOf(values: SettingValues): string | undefined {
  const { acme, acmeDirectory = LETS_ENCRYPT_DIRECTORY } = values as RouterSettings
  return acme ? new URL(acmeDirectory).href : undefined
}

/** Returns the descriptor of a router whose TLS listener needs no certificate files. */
export function withTlsListener(descriptor: ServiceDescriptor): ServiceDescriptor {
  const { https } = descriptor.listeners
  if (https === undefined) return descriptor
  const listeners = { ...descriptor.listeners, https: { ...https, onlyWith: undefined } }
  return { ...descriptor, listeners }
}
