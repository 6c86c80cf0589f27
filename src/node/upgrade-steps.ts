/** The changelog's required actions that apply to a server which an older release has run. */

import { describeEvictionChange } from '../api-types/cache-upgrade.ts'
import { parseJsonObject } from '../base/json.ts'
import { TOKEN_PREFIX } from '../base/stored-names.ts'
import type { StoredControl } from '../cluster/data-check.driver.ts'
import { reasonForNoUsers } from '../platform/agent/os-users.process.ts'
import { decodeRecords, describeCutOffRoutes, PLATFORM } from '../platform/index.ts'
import type { Bundled } from '../platform/services/catalog.driver.ts'
import { GRANT_PREFIX } from './access/grant-store.ts'
import { isLoopback } from './access/guard.ts'
import { TOKENS_REQUIRED } from './access/token-requirement.ts'
import { TRUST_PREFIX } from './access/trust/trust-store.ts'
import { whyOpenToAnyone } from './access/users/open-issuers.ts'
import { aliasesOf } from './config/automatic-https.ts'
import type { Config } from './config/config.ts'
import { containsData } from './config/data-directory.ts'
import { trustsLoopback } from './local-only.ts'
import { findServiceTable, selectKeys } from './services/service-settings.ts'

type Records = ReturnType<typeof decodeRecords>

/**
 * Returns the steps, until all members have started with this release. Without `control`, which
 * could not be read, the settings alone decide.
 */
export function upgradeSteps(
  config: Config,
  control: StoredControl | undefined,
  services: readonly Bundled[],
): string[] {
  const isNew = control
    ? control.applied.list(TOKEN_PREFIX).length === 0
    : !containsData(config.data)
  if (isNew || control?.isKnownByAll('sign-in-links')) return []
  const records = decodeRecords(control?.applied.list(PLATFORM) ?? [])
  const oidc = config.signIn?.oidc
  return [
    loopbackStep(config, control),
    metricsStep(config, control),
    evictionStep(records),
    backupStep(config, records),
    aliasStep(config),
    releaseTokenStep(config, control),
    oidc && whyOpenToAnyone(oidc),
    ...services.map((service) => plainPortStep(config, service)),
    ...describeCutOffRoutes(records).map((effect) => `after aether infra upgrade, ${effect}`),
  ].flatMap((step) => step ?? [])
}

function loopbackStep(config: Config, control: StoredControl | undefined): string | undefined {
  const hasSetting = Object.keys(config.given.pick(['require_tokens'])).length > 0
  const wasClosed = config.packageDefaults ?? control?.applied.get(TOKENS_REQUIRED)
  if (!trustsLoopback(config) || hasSetting || wasClosed !== undefined) return undefined
  return (
    'this version requires tokens on localhost too, so builds without one get 401. After the upgrade, give them one: ' +
    'aether setup maven --write (or gradle, sbt). Or, to let anyone who reaches the port deploy and delete, ' +
    'set require_tokens = false in aether.toml'
  )
}

function metricsStep(config: Config, control: StoredControl | undefined): string | undefined {
  const grants = (control?.applied.list(GRANT_PREFIX) ?? []).map(({ value }) =>
    parseJsonObject(value),
  )
  const readsAll = grants.some(
    (grant) => grant?.['subject'] === 'anonymous' && !grant['repository'] && !grant['groupId'],
  )
  if (!config.anonymousRead && !readsAll) return undefined
  return (
    'anonymous downloads do not open /metrics or the cluster status in this version. If your monitoring sends no token, ' +
    'give it one: aether token create prometheus --role read'
  )
}

function evictionStep({ blueprints }: Records): string | undefined {
  const change = describeEvictionChange(blueprints)
  return change && `${change.detail}. ${change.next}`
}

function backupStep(config: Config, { directories }: Records): string | undefined {
  if (config.backup === undefined || directories.size === 0) return undefined
  return (
    'backups now copy the data directories of applications, and keep the latest copy on the nodes too. ' +
    'Check that both have the disk space, or set backup = false for a slice after the upgrade'
  )
}

function aliasStep(config: Config): string | undefined {
  const aliases = aliasesOf(config)
  if (aliases.length === 0) return undefined
  return (
    `auto_https also orders certificates for ${aliases.join(', ')} in this version, which a public authority publishes. ` +
    'Remove the names that no client uses from hosts in aether.toml'
  )
}

function releaseTokenStep(config: Config, control: StoredControl | undefined): string | undefined {
  const hasReleaseRole = [TOKEN_PREFIX, TRUST_PREFIX]
    .flatMap((prefix) => control?.applied.list(prefix) ?? [])
    .some(({ value }) => parseJsonObject(value)?.['role'] === 'release')
  const reason = hasReleaseRole && !config.trustReleaseTokens && reasonForNoUsers(config.data)
  if (!reason) return undefined
  return (
    `this node cannot isolate applications (${reason}), so release tokens can no longer apply blueprints. ` +
    'If the Linux package or systemd units of this version are not installed yet, install them, and check again. ' +
    'Or, to accept that release tokens can become administrators, set trust_release_tokens = true in aether.toml'
  )
}

function plainPortStep(config: Config, { name: service, descriptor }: Bundled): string | undefined {
  if (descriptor?.settings['allowPlain'] === undefined) return undefined
  if (config.tlsCertificate === undefined || isLoopback(config.host)) return undefined
  const found = findServiceTable(config, service, descriptor.section)
  if (!found.ok) return undefined
  const has = (name: string) => Object.keys(selectKeys(found.value, [name]).table ?? {}).length > 0
  if (!has('port') || has('allowPlain')) return undefined
  return (
    `after aether infra upgrade, the port of ${service} refuses other machines that do not use TLS. ` +
    `Switch those clients to TLS, or set allow_plain = true in [${found.value.path.join('.')}]`
  )
}
