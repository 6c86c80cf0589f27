import { errorMessage } from '../base/text.ts'
import type { HostedSlice } from '../bootstrap/hosted-slice.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { PlatformCalls } from '../platform/calls/calls.driver.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { Target } from '../slice/calls/attempts.driver.ts'
import type { CallFailure } from '../slice/calls/index.ts'
import { type CallOutcome, unsent } from '../slice/calls/link.driver.ts'
import { grantHint } from '../slice/challenge.http.ts'
import type { ServiceConnections } from '../slice/context/server/connections.http.ts'
import type { Principal } from '../slice/index.ts'
import { repositoryMethods } from './artifacts.ts'
import { NOT_CURRENT } from './http/lease-gate.ts'
import type { LoadedSlices } from './slices.ts'

/**
 * Creates the dispatcher for method calls from this node's instances and administrators. Calls go
 * to other instances, to services, or to the repository inside the node.
 */
export function createPlatformCalls(
  cluster: Cluster,
  platform: Platform,
  { repository }: LoadedSlices,
  connections: ServiceConnections,
): PlatformCalls {
  return new PlatformCalls({
    network: cluster.network,
    self: cluster.members.status().self,
    isViewComplete: () => platform.isKnown,
    view: () => ({ records: platform.state.records, reports: platform.statusReports.reports }),
    restarting: () => platform.statusReports.restartingNode(),
    untilRequestsDiverted: () => platform.untilRequestsDiverted(),
    changes: platform.changes,
    inside(service, caller) {
      if (service !== repository.name) return undefined
      return createTarget(async (method, input) => {
        const isCurrent = cluster.lease.isHeld || (await cluster.lease.renewed())
        if (!isCurrent) return unsent('overloaded', NOT_CURRENT.detail)
        return callRepository(repository, method, input, caller)
      })
    },
    perBlueprint(service) {
      if (!platform.services.versionHere(service)?.descriptor?.blueprintMethods) return undefined
      return (blueprint) =>
        createTarget((method, input, waitMs) =>
          connections.callMethod(service, { blueprint, method, input, waitMs }),
        )
    },
  })
}

function createTarget(
  run: (method: string, input: string, waitMs: number) => Promise<CallOutcome>,
): Target {
  return {
    waiting: 0,
    call(method, body, waitMs, respond) {
      void run(method, `${body}`, waitMs).then(respond)
    },
  }
}

async function callRepository(
  repository: HostedSlice,
  method: string,
  body: string,
  caller: Principal,
): Promise<CallOutcome> {
  try {
    const input = JSON.parse(body || '{}')
    const response = await repositoryMethods(repository).answer({ method, input, caller })
    if (response.ok) return { ok: true, value: JSON.stringify(response.value), mayRepeat: true }
    const { kind, detail } = response.error
    const hint = kind === 'forbidden' ? grantHint(caller.instanceOf) : ''
    const error = { kind: FAILURE_KINDS[kind] ?? 'refused-input', detail: detail + hint }
    return { ok: false, error, mayRepeat: false }
  } catch (cause) {
    if (cause instanceof SyntaxError) return unsent('refused-input', 'the input is not JSON')
    return unsent('no-instance', errorMessage(cause))
  }
}

/** Maps repository errors to call failures. Unlisted errors are reported as invalid input. */
const FAILURE_KINDS: Readonly<Record<string, CallFailure['kind']>> = {
  forbidden: 'forbidden',
  unavailable: 'overloaded',
  'outcome-unknown': 'outcome-unknown',
  'no-space': 'failed',
  corrupt: 'failed',
}
