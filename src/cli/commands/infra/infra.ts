import { resolve } from 'node:path'
import { describeOutage } from '../../../api-types/cluster-strength.ts'
import * as api from '../../../api-types/services.ts'
import { VERSION } from '../../../base/program-version.disk.ts'
import { err, ok } from '../../../base/result.ts'
import { compareVersions } from '../../../base/service-version.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { formatGav } from '../../../maven/index.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { readServiceJar, readSliceJar } from '../../../slice/jar.disk.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { fetchClusterStatus } from '../cluster/admin.ts'
import { warnOfOutdated } from '../cluster/node-versions.ts'
import { RollingRestart } from '../cluster/restart.ts'
import { deployService } from '../deploy/deploy.ts'
import { changeVersion, fetchServices, type VersionChange } from './service-versions.ts'

export type UpgradeFlags = {
  /** Seconds to wait for all nodes to run the same version as this CLI. */
  readonly waitForNodes?: number
}

/** Implements `aether infra list`, which lists the services that a blueprint can require. */
export async function listServices(session: Session): CommandOutcome {
  const response = await callApi(session.server, api.listServices)
  if (!response.ok) return response
  const { services, installable = [] } = response.value
  const rows = services.map((service) => {
    const { name, version, newer = '' } = service
    return [name, version, stateOf(service), newer]
  })
  const notes = services.flatMap(notesOn)
  if (services.some(({ newer }) => newer !== undefined)) {
    notes.push('To run the newer versions: aether infra upgrade [name]')
  }
  for (const name of installable) {
    notes.push(`${name} is also available: aether infra install ${shellWord(name)}`)
  }
  const table = plainTable(['service', 'version', 'state', 'newer'], rows)
  const text = [table, ...(notes.length > 0 ? ['', ...notes] : [])].join('\n')
  return ok({ data: response.value, text })
}

/**
 * Implements `aether infra install`. Installs a bundled service by name, or stores a custom service
 * jar in the repository `infra`.
 */
export async function install(nameOrJar: string, session: Session): CommandOutcome {
  if (nameOrJar.endsWith('.jar')) return installJar(nameOrJar, session)
  if (session.repository !== undefined) {
    warn(session, '--repository has no effect on a service that comes with Aether')
  }
  const response = await callApi(session.server, api.installService, { body: { name: nameOrJar } })
  if (!response.ok) return response
  const { name, version, newer } = response.value
  const text =
    newer === undefined
      ? `${name} ${version} is installed. Blueprints can list it in "requires".`
      : `${name} ${newer} is installed, but ${version} is still running. To upgrade: aether infra upgrade ${shellWord(name)}`
  return ok({ data: response.value, text })
}

/**
 * Implements `aether infra upgrade`. Upgrades services to the given or newest version, one node at
 * a time.
 */
export async function upgrade(
  name: string | undefined,
  version: string | undefined,
  { waitForNodes }: UpgradeFlags,
  session: Session,
): CommandOutcome {
  if (waitForNodes !== undefined) {
    const rollout = new RollingRestart(session, { timeout: waitForNodes })
    const upgraded = await rollout.untilAllRun(VERSION)
    if (!upgraded.ok) return upgraded
  }
  const services = await fetchServices(session)
  if (!services.ok) return services
  const selected = services.value.filter((service) => name === undefined || service.name === name)
  if (selected.length === 0) {
    const names = services.value.map((service) => service.name).join(', ')
    return err(refused(`there is no service ${name}; available services: ${names}`))
  }
  const status = await fetchClusterStatus(session)
  if (!status.ok) return status
  const outdated = warnOfOutdated(status.value, session)
  const restart = new RollingRestart(session)
  const changes: VersionChange[] = []
  const pinNotes: string[] = []
  for (const service of selected) {
    const targetVersion = version ?? service.newer ?? bundledTarget(service)
    if (targetVersion === undefined) continue
    const isNamed = version !== undefined
    const isRunning = targetVersion === service.version
    const pins = isNamed || targetVersion !== service.bundled
    const changesPin = service.isPinned === !pins
    // A service that has never run follows the newest version, until one is named.
    const namesUnused = isNamed && service.state === 'AVAILABLE'
    if (isRunning && !changesPin && !namesUnused) continue
    if (!isRunning) restart.print(`${service.name}: ${service.version} → ${targetVersion}`)
    const changed = await changeVersion(service, targetVersion, session, isNamed)
    if (!changed.ok) return changed
    if (!isRunning) changes.push(changed.value)
    if (changesPin) pinNotes.push(describePin(service.name, pins))
  }
  const inProcessChanges = changes.filter(({ isInside }) => isInside)
  if (inProcessChanges.length > 0) {
    const restarted = await restart.restartAll(status.value, inProcessChanges)
    if (!restarted.ok) return restarted
  }
  const upgradedLines = changes.map(({ name, to }) => `${name} ${to} runs on all nodes`)
  const scope = 'outdated' in outdated ? `on ${status.value.self}` : 'available'
  const upToDateLines = selected.map(({ name, version, newer }) =>
    newer === undefined
      ? `${name} ${version} is the newest version ${scope}`
      : `${name} ${version} is already running`,
  )
  return ok({
    data: { upgraded: changes, ...outdated },
    text: [...(upgradedLines.length > 0 ? upgradedLines : upToDateLines), ...pinNotes].join('\n'),
  })
}

/**
 * Returns the bundled version if a standalone node's repository should return to it. An upgrade
 * never replaces a newer version that an administrator has chosen.
 */
function bundledTarget({ version, bundled, isPinned }: api.Service): string | undefined {
  if (bundled === undefined || isPinned === undefined) return undefined
  return isPinned && compareVersions(version, bundled) > 0 ? undefined : bundled
}

function describePin(name: string, isPinned: boolean): string {
  return isPinned
    ? `${name} is pinned: it keeps its version when another version of Aether is installed`
    : `${name} follows the installed version of Aether again`
}

/** Validates and deploys a service jar. Its manifest has the coordinates, so it needs no POM. */
async function installJar(jar: string, session: Session): CommandOutcome {
  const path = resolve(session.environment.cwd, jar)
  const slice = await readSliceJar(path)
  if (!slice.ok) return err(refused(`${jar} is not a service: ${slice.error.detail}`))
  if (slice.value.manifest.groupId !== SERVICE_GROUP) {
    const detail = `${jar} is not a service: its Slice-Artifact ${formatGav(slice.value.manifest)} has the wrong groupId`
    return err(refused(detail, `Services must have the groupId ${SERVICE_GROUP}.`))
  }
  const serviceJar = await readServiceJar(path)
  if (!serviceJar.ok) return err(refused(`${jar} is not a service: ${serviceJar.error.detail}`))
  return deployService(jar, slice.value.manifest, session)
}

function stateOf({ state, lifecycle, outages }: api.Service): string {
  if (state !== 'ACTIVE' || outages === undefined) return lifecycle ?? state
  return `ACTIVE, not on ${outages.map(({ node }) => node).join(', ')}`
}

function notesOn({ name, next, failure, isPinned, refusal, outages = [] }: api.Service): string[] {
  const notes: string[] = []
  if (isPinned) notes.push(describePin(name, true))
  if (refusal) notes.push(`${name} did not move to the bundled version: ${refusal.reason}`)
  for (const { node, reason, error } of outages) {
    notes.push(describeOutage({ service: name, node, reason }))
    if (error !== undefined) notes.push(`  ${error}`)
  }
  if (next !== undefined) {
    const where = next.nodes.length === 0 ? 'no node yet' : next.nodes.join(', ')
    notes.push(`${name} ${next.version} runs on ${where}`)
  }
  if (failure !== undefined) {
    const { version, node, reason } = failure
    notes.push(`${name} ${version} did not start on ${node}: ${reason}`)
  }
  return notes
}
