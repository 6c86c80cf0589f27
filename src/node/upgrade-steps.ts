/** The changelog's required actions that apply to a server which an older release has run. */

import { existsSync, realpathSync } from 'node:fs'
import { isLoopback } from '../base/loopback.ts'
import { PREVIOUS_RELEASE } from '../base/previous-release.ts'
import { TOKEN_PREFIX } from '../base/stored-names.ts'
import type { StoredControl } from '../cluster/data-check.driver.ts'
import { FLOOR_LEVEL } from '../cluster/index.ts'
import { BUNDLED_ROUTER, decodeRecords, PLATFORM, requiredServices } from '../platform/index.ts'
import type { Bundled } from '../platform/services/catalog.driver.ts'
import type { Config } from './config/config.ts'
import { containsData } from './config/data-directory.ts'
import { readInstalledUnit, type Unit } from './config/unit-file.ts'
import { isRouterHeldBack } from './services/router-address.ts'
import { findServiceTable, selectKeys } from './services/service-settings.ts'

const SKIPS_RELEASES =
  `this server last ran a release before ${PREVIOUS_RELEASE}, whose steps this version cannot check. ` +
  'Follow "Action required" in the changelog for each release that you skip'

/**
 * Returns the steps, until all members have started with this release. Without `control`, which
 * could not be read, the settings alone decide.
 */
export function upgradeSteps(
  config: Config,
  control: StoredControl | undefined,
  services: readonly Bundled[],
  unit = readInstalledUnit(),
): string[] {
  const isNew = control
    ? control.applied.list(TOKEN_PREFIX).length === 0
    : !containsData(config.data)
  const level = control?.level ?? FLOOR_LEVEL
  if (isNew || level > FLOOR_LEVEL) return []
  const running = control && requiredServices(decodeRecords(control.applied.list(PLATFORM)))
  const inUse = services.filter(({ name }) => running?.has(name) ?? true)
  return [
    level < FLOOR_LEVEL ? SKIPS_RELEASES : undefined,
    unit && unitStep(unit),
    inUse.some(({ name }) => name === BUNDLED_ROUTER) ? routerStep(config) : undefined,
    ...inUse.map((service) => plainPortStep(config, service)),
  ].flatMap((step) => step ?? [])
}

/** The `aether` of a package or archive is a shell script, but npm links to the launcher. */
function unitStep({ path, command }: Unit): string | undefined {
  const programs = command.match(/(?<=\/bin\/sh )\/\S+\/aether\b/g) ?? []
  const program = programs.find(existsSync)
  if (program === undefined || !realpathSync(program).endsWith('.mjs')) return undefined
  return (
    `${path} runs aether with sh, which the next release will not support. ` +
    `Copy the units from this version's deploy folder again, and run systemctl daemon-reload`
  )
}

function routerStep(config: Config): string | undefined {
  if (!isRouterHeldBack(config)) return undefined
  return (
    'this node has TLS and its router has none, so this version serves applications only on loopback. ' +
    `To keep serving them to other machines without TLS, set host = "${config.host}" in [routing] of aether.toml`
  )
}

function plainPortStep(config: Config, { name: service, descriptor }: Bundled): string | undefined {
  if (descriptor?.settings['allowPlain'] === undefined) return undefined
  if (!config.autoHttps || config.tlsCertificate !== undefined) return undefined
  const found = findServiceTable(config, service, descriptor.section)
  if (!found.ok) return undefined
  const has = (name: string) => Object.keys(selectKeys(found.value, [name]).table ?? {}).length > 0
  const isReachable = !isLoopback(config.host) || config.cluster !== undefined
  if (!isReachable || !has('port') || has('allowPlain')) return undefined
  return (
    `after aether infra upgrade, the port of ${service} refuses other machines that do not use TLS, since this node has auto_https. ` +
    `If you have such clients, set allow_plain = true in [${found.value.path.join('.')}]`
  )
}
