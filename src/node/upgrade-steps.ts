/** The changelog's required actions that apply to a server which an older release has run. */
import { TOKEN_PREFIX } from '../base/stored-names.ts'
import type { StoredControl } from '../cluster/data-check.driver.ts'
import { TOKENS_REQUIRED } from './access/token-requirement.ts'
import type { Config } from './config/config.ts'
import { containsData } from './config/data-directory.ts'
import { trustsLoopback } from './local-only.ts'

const CLOSED_ON_LOOPBACK =
  'this version requires tokens on localhost too, so builds without one get 401. To give them one, run: ' +
  'aether setup maven --write (or gradle, sbt). To keep the server open to anyone who reaches its port, ' +
  'set require_tokens = false in aether.toml'

/**
 * Returns the steps, until all members have started with this release. Without `control`, which
 * could not be read, the settings alone decide.
 */
export function upgradeSteps(config: Config, control: StoredControl | undefined): string[] {
  const isNew = control
    ? control.applied.list(TOKEN_PREFIX).length === 0
    : !containsData(config.data)
  if (isNew || control?.isKnownByAll('sign-in-links')) return []
  return wasOpen(config, control) ? [CLOSED_ON_LOOPBACK] : []
}

function wasOpen(config: Config, control: StoredControl | undefined): boolean {
  const hasSetting = Object.keys(config.given.pick(['require_tokens'])).length > 0
  const wasClosed = config.packageDefaults ?? control?.applied.get(TOKENS_REQUIRED)
  return trustsLoopback(config) && !hasSetting && wasClosed === undefined
}
