/**
 * Detects an unused node. The Linux package starts a node as soon as it is installed, and `cluster
 * join` replaces that node if nothing has been stored on it yet.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { listBlueprints } from '../../../api-types/blueprints.ts'
import { browse } from '../../../api-types/catalog.ts'
import { listRepositories } from '../../../api-types/repositories.ts'
import { listUsers } from '../../../api-types/users.ts'
import { AetherError } from '../../../base/fault.ts'
import { readLocalAccess } from '../../../base/local-access.disk.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { Server } from '../../../client/server.ts'
import { holdsData, type SetUpOptions } from '../../../node/joining/init.ts'
import { SettingsFile } from '../../../node/joining/settings-file.ts'

/**
 * Returns a function that stops the systemd unit's node, if that is a standalone node that has run
 * before but has no artifacts, applications or users. Otherwise returns undefined. A stopped node
 * is started briefly for this check. Rejects with an AetherError if the node cannot be queried.
 */
export async function findUnusedNodeStopper(
  node: SetUpOptions,
): Promise<(() => Promise<void>) | undefined> {
  const { config } = new SettingsFile(node)
  const isStandaloneUnit = node.unitUser !== undefined && config.cluster === undefined
  if (!isStandaloneUnit || !holdsData(config)) return undefined
  const stop = () => systemctl('stop')
  const wasActive = await systemctl('is-active').then(
    () => true,
    () => false,
  )
  try {
    await systemctl('start')
    // Units of earlier releases do not provide a local access token.
    const access = readLocalAccess()
    if (access === undefined) return undefined
    const isUnused = await checkUnused(new Server(access.url, access.token, () => {}))
    if (!isUnused.ok) throw unknownState(isUnused.error.message)
    return isUnused.value ? stop : undefined
  } finally {
    if (!wasActive) await stop()
  }
}

async function checkUnused(server: Server): Promise<Result<boolean, Failure>> {
  const blueprints = await callApi(server, listBlueprints)
  if (!blueprints.ok) return blueprints
  const users = await callApi(server, listUsers)
  if (!users.ok) return users
  if (blueprints.value.blueprints.length > 0 || users.value.users.length > 0) return ok(false)
  const listed = await callRepository(server, listRepositories, {})
  if (!listed.ok) return listed
  for (const { name, type } of listed.value.repositories) {
    if (type !== 'hosted' || name === INFRA_REPOSITORY) continue
    const root = await callRepository(server, browse, { repository: name })
    if (!root.ok) return root
    if (root.value.total > 0) return ok(false)
    if (root.value.isIndexing) throw unknownState('it is still indexing its artifacts')
  }
  return ok(true)
}

async function systemctl(verb: 'is-active' | 'start' | 'stop'): Promise<void> {
  try {
    await promisify(execFile)('systemctl', [verb, 'aether'])
  } catch (cause) {
    const next = 'To see why, run: systemctl status aether'
    throw new AetherError('join-refused', errorMessage(cause).trim(), next, cause)
  }
}

function unknownState(reason: string): AetherError {
  const message = `cannot tell whether the node on this machine has stored anything: ${reason}`
  return new AetherError('join-refused', message, 'Try again. The invitation is still valid.')
}
