import { isIPv6 } from 'node:net'
import { httpsAddressOf } from '../config/automatic-https.ts'
import type { Config } from '../config/config.ts'
import { routerSettingOf } from '../config/router-setting.ts'
import { routerHostOf } from './router-address.ts'

/** Describes a port that both the repository and the router need, and the ways out. */
export function findPortConflict(config: Config): string | undefined {
  const https = httpsAddressOf(config)
  const listeners = [{ setting: 'port', host: config.host, port: config.port }]
  if (https) listeners.push({ setting: 'public_url', host: https.host ?? '::', port: https.port })
  for (const { setting, host, port } of listeners) {
    const key = findRouterPort(config, host, port)
    if (key === undefined) continue
    const otherPort = port === 8443 ? 9443 : 8443
    const sentence =
      `the repository (${setting}) and the router (${key} in [routing]) both need port ${port} of the same address, so no application could be served. ` +
      `Either give the repository another port in ${setting}, such as ${otherPort}, ` +
      'or give each its own address with host above the first [section] and host in [routing]'
    return config.given.locate(sentence, [setting])
  }
  return undefined
}

/** Returns the key in `[routing]` with which the router needs this port of `host`, if any. */
export function findRouterPort(config: Config, host: string, port: number): string | undefined {
  if (!overlap(host, routerHostOf(config))) return undefined
  return ['port', 'https_port'].find((it) => Number(routerSettingOf(config, it)) === port)
}

function overlap(one: string, other: string): boolean {
  const [a = '', b = ''] = [one, other].map((it) => (it === 'localhost' ? '127.0.0.1' : it))
  return covers(a, b) || covers(b, a)
}

function covers(listener: string, address: string): boolean {
  return listener === address || listener === '::' || (listener === '0.0.0.0' && !isIPv6(address))
}
