import { setTimeout as sleep } from 'node:timers/promises'
import { listServices, type Service, upgradeService } from '../../../api-types/services.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import type { Session } from '../../session/session.ts'

/** A version change of one service. */
export type VersionChange = {
  readonly name: string
  readonly from: string
  readonly to: string
  /** True if the service runs inside the node process, so the change needs a node restart. */
  readonly isInside: boolean
}

export async function fetchServices(
  session: Session,
): Promise<Result<readonly Service[], Failure>> {
  const response = await callApi(session.server, listServices)
  return response.ok ? ok(response.value.services) : response
}

/**
 * Requests version `to` of a service, and waits until all of its processes run that version. Does
 * not wait for a service inside the node process: the caller must restart the nodes.
 */
export async function changeVersion(
  { name, version: from, isInside, isPinned }: Service,
  to: string,
  session: Session,
  isNamed = false,
): Promise<Result<VersionChange, Failure>> {
  // Only a service that reports `isPinned` can be pinned.
  const pin = isPinned === undefined ? undefined : isNamed
  const args = { params: { name }, body: { version: to, pin } }
  const requested = await callApi(session.server, upgradeService, args)
  if (!requested.ok) return requested
  const change = { name, from, to, isInside }
  const startMs = performance.now()
  for (;;) {
    const found = await checkVersionChange(change, session)
    if (!found.ok) return found
    const { next, version } = found.value
    const target = next?.version ?? version
    if (!isInside && target !== to) {
      if (performance.now() - startMs > NODE_LAG_MS_MAX) {
        const message = `while this command was waiting, ${name} ${to} was replaced by ${target}`
        return err(refused(message, 'See what is running: aether infra list'))
      }
      await sleep(POLL_MS)
      continue
    }
    if (isInside || next === undefined) return ok(change)
    const timeoutMs = (next.nodes.length + 1) * NODE_TIMEOUT_MS
    if (performance.now() - startMs > timeoutMs) {
      const upgradedNodes = next.nodes.join(', ') || 'none'
      const message = `timed out waiting for ${name} ${to}; upgraded so far: ${upgradedNodes}`
      return err(
        refused(
          message,
          `The upgrade is still running in the background. To check its progress: aether infra list, or aether logs ${shellWord(name)}`,
        ),
      )
    }
    await sleep(POLL_MS)
  }
}

/**
 * Returns the current state of the service being changed. Fails with the cause and a fix if the new
 * version did not start.
 */
export async function checkVersionChange(
  { name, to, from, isInside }: VersionChange,
  session: Session,
): Promise<Result<Service, Failure>> {
  const services = await fetchServices(session)
  if (!services.ok) return services
  const found = services.value.find((service) => service.name === name)
  if (found === undefined) return err(refused(`the service ${name} no longer exists`))
  const { failure } = found
  if (failure?.version !== to) return ok(found)
  const { node, reason } = failure
  const log = isInside ? `the log of ${node}` : `aether logs ${shellWord(name)}`
  const next = `${node} was rolled back to ${from}. For details, see ${log}. After fixing the problem: aether infra upgrade ${shellWord(name)}`
  return err(refused(`${name} ${to} does not start on ${node}: ${reason}`, next))
}

const POLL_MS = 250

/** Behind a load balancer, the responding node may not know of the request for this long. */
const NODE_LAG_MS_MAX = 5_000

/**
 * Timeout per node. It exceeds the old process's drain time plus two start timeouts of the new
 * process.
 */
const NODE_TIMEOUT_MS = 3 * 60_000
