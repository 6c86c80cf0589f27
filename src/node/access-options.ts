import type { AccessSettings } from './access/access-control.ts'
import type { AnonymousAccess } from './access/policy.ts'
import type { Config } from './config/config.ts'
import { trustsLoopback } from './local-only.ts'

export function accessSettingsOf(config: Config): AccessSettings {
  const { anonymousRead, realm, signIn } = config
  return { anonymous: anonymousAccess(config), anonymousRead, realm, signIn }
}

/**
 * Returns the access level of direct requests without a token. Only a node that is local to this
 * machine can be opened. A loopback node with extra host names is not local, since others can reach
 * it, for example through a reverse proxy.
 */
export function anonymousAccess(config: Config): AnonymousAccess {
  return trustsLoopback(config) && !config.requireTokens ? 'all' : remoteAnonymousAccess(config)
}

export function remoteAnonymousAccess({ anonymousRead }: Config): AnonymousAccess {
  return anonymousRead ? 'read' : 'none'
}
