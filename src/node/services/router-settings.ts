/**
 * The settings of the bundled router on which the node acts. Their rules are here, because older
 * nodes reject a descriptor with a new key or type.
 */
import { isIP } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import type { SettingValues } from '../../slice/service/index.ts'
import type { Config } from '../config/config.ts'

type RouterSettings = {
  readonly host?: string
}

/** Throws `settings-refused` if a value of the table at `path` cannot take effect. */
export function checkRouterSettings(
  { given }: Config,
  path: readonly string[],
  values: SettingValues,
): void {
  const { host } = values as RouterSettings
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
}
