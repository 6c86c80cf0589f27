import type { AccessSettings } from './access/access-control.ts'
import type { AnonymousAccess } from './access/policy.ts'
import type { Config } from './config/config.ts'
import { isForThisMachine } from './stop-delay.ts'

export function accessSettingsOf(config: Config): AccessSettings {
  const { anonymousRead, realm, signIn } = config
  return { anonymous: anonymousAccess(config), anonymousRead, realm, signIn }
}

/**
 * Open on loopback, which only users of this machine reach; closed everywhere else. A node with
 * further names is reachable for others, for instance through a proxy on this machine.
 */
export function anonymousAccess(config: Config): AnonymousAccess {
  return isForThisMachine(config) && !config.requireTokens ? 'all' : accessFromElsewhere(config)
}

export function accessFromElsewhere({ anonymousRead }: Config): AnonymousAccess {
  return anonymousRead ? 'read' : 'none'
}
