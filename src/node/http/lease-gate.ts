/** Decides what a cluster member does with a request while it has no read lease. */
import type { ReadLease } from '../../cluster/read-lease/read-lease.driver.ts'
import { CONTEXT_MOUNT } from '../../slice/context/index.ts'
import type { Principal, Problem } from '../../slice/index.ts'

export type LeaseGate = {
  readonly lease: Pick<ReadLease, 'isHeld' | 'renewed'>
  /** The setting `cluster.serve_isolated`. */
  readonly servesIsolated: boolean
}

export const NOT_CURRENT: Problem = {
  status: 503,
  title: 'Not ready',
  kind: 'unavailable',
  detail:
    'This node cannot reach a majority of the nodes, so it may have missed a delete, a block or a ' +
    'revocation. Try another node, or try again later.',
  next: 'aether cluster status',
}

export const RESTORE_QUORUM =
  'Adding or removing a member needs a quorum, and this node has none. Start the voters that are down, and try again. ' +
  'Only if too many voters are permanently lost, stop all nodes, and run this on the node that ran last: ' +
  'aether cluster recover --config <file>'

/** Returns the response to a request for which the node has failed to get a lease. */
export function notCurrent(path: string): Problem {
  const changesMembers = path.startsWith('/api/v1/cluster/members')
  return changesMembers ? { ...NOT_CURRENT, next: RESTORE_QUORUM } : NOT_CURRENT
}

/**
 * Requests with which an operator finds and ends an outage. The paths match exactly, so that no
 * escape or dot segment leads to another handler.
 */
const FOR_OPERATORS =
  /^\/(?:metrics|api\/v1\/(?:status|stop|diagnostics|storage|cluster(?:\/requests|\/jobs)?|metrics\/instances(?:\/\w[\w.-]*)?))?(?:\?|$)/

/** The console's pages and scripts, which contain no data. */
const CONSOLE = /^\/(?:console(?:[/?]|$)|sign-in(?:\?|$))/

/** Requests of running instances. They ask the cluster where they need to. */
const FOR_INSTANCES = new RegExp(`^(?:${CONTEXT_MOUNT}|/api/v1/(?:self|maps|call)(?:[/?]|$))`)

/** Reports whether the request is served at once, with the tokens that the node knew last. */
export function needsNoLease(path: string, principal: Principal | undefined): boolean {
  if (principal?.instanceOf !== undefined && FOR_INSTANCES.test(path)) return true
  return FOR_OPERATORS.test(path) || CONSOLE.test(path)
}

/**
 * Reports whether the request is served although the node has failed to get a lease. `aether
 * status` and the console ask who their user is before they show anything.
 */
export function isServedIsolated(gate: LeaseGate, method: string | undefined, path: string) {
  if (method !== 'GET' && method !== 'HEAD') return false
  return path.startsWith('/api/') ? /^\/api\/v1\/me(?:\?|$)/.test(path) : gate.servesIsolated
}
