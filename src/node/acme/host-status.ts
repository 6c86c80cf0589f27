/** Describes each host's certificate for the API and the metrics. Does no I/O. */
import type { HostCertificate } from '../../api-types/certificates.ts'
import { ORDER_COMMAND } from '../../api-types/certificates-text.ts'
import type { RouteHost } from '../../platform/index.ts'
import type { HostRecord, IssuedCertificate } from './records.ts'
import { firstAttemptMs, isFromWrongClock, overdueMs, progressAt } from './schedule.ts'
import {
  expiryIn,
  fileExpiryMs,
  findExclusion,
  findObstacle,
  hostsToOrder,
  isAlias,
  isRepository,
  type Survey,
} from './survey.ts'

type Status = Omit<HostCertificate, 'host' | 'blueprints'>

export function hostStatuses(survey: Survey): HostCertificate[] {
  const ordered = new Set(hostsToOrder(survey))
  return survey.hosts.map((routeHost) => {
    const { host, blueprints } = routeHost
    if (isRepository(host, survey)) {
      const status = orderStatus(routeHost, survey)
      // Nothing else provides the TLS of `public_url`. An alias may be meant for the own port.
      const isNeeded = status.state === 'unmanaged' && !isAlias(host, survey)
      const state = isNeeded ? 'missing' : status.state
      return { host, blueprints, isRepository: true, ...status, state }
    }
    const file = ordered.has(host) ? undefined : fileStatus(host, survey)
    return { host, blueprints, ...(file ?? orderStatus(routeHost, survey)) }
  })
}

/** Returns the status of a host that has a file on every node, or an expired file on any. */
function fileStatus(host: string, survey: Survey): Status | undefined {
  for (const { id, https } of survey.nodes) {
    const expiresMs = https && expiryIn(https.files, host)
    if (expiresMs === undefined || expiresMs > survey.nowMs) continue
    const reason = `the file on ${id} has not been renewed`
    const next = 'renew the certificate file, or remove it from certificates in [routing]'
    return { state: 'expired', source: 'file', expiresMs, obstacle: { kind: 'file', reason, next } }
  }
  const expiresMs = fileExpiryMs(host, survey)
  return expiresMs === undefined ? undefined : { state: 'valid', source: 'file', expiresMs }
}

function orderStatus(routeHost: RouteHost, survey: Survey): Status {
  const { directory = '', records, nowMs } = survey
  const record = records.get(routeHost.host)
  const issued = record?.certificate && issuedStatus(record.certificate, nowMs)
  const exclusion = findExclusion(routeHost, survey)
  if (exclusion !== undefined) {
    const reason = withMissingFiles(exclusion.reason, routeHost.host, survey)
    return { state: 'unmanaged', ...issued, obstacle: { ...exclusion, reason } }
  }
  const status: Status = issued ?? { state: 'missing' }
  const obstacle = findObstacle(routeHost.host, survey)
  if (obstacle) return { ...status, obstacle }
  const next = isAlias(routeHost.host, survey) ? FIX_ALIAS : `fix the cause, and ${RETRY}`
  return { ...status, ...nextAttempt(directory, record, nowMs, next) }
}

const RETRY = `to retry at once, run: ${ORDER_COMMAND}`
const FIX_ALIAS = `point the name at this server, or remove it from hosts. A client's request brings the next attempt forward; ${RETRY}`

function withMissingFiles(reason: string, host: string, { nodes }: Survey): string {
  const holders = nodes.filter(({ https }) => https && expiryIn(https.files, host) !== undefined)
  if (holders.length === 0) return reason
  return `${reason}, and its file is only on ${holders.map(({ id }) => id).join(', ')}`
}

function issuedStatus(certificate: IssuedCertificate, nowMs: number): Status {
  let state: Status['state'] = 'valid'
  if (nowMs >= overdueMs(certificate)) state = 'overdue'
  if (nowMs >= certificate.untilMs) state = 'expired'
  return { state, source: 'acme', expiresMs: certificate.untilMs }
}

function nextAttempt(
  directory: string,
  record: HostRecord | undefined,
  nowMs: number,
  next: string,
): Pick<Status, 'obstacle' | 'nextOrderMs' | 'isOrdering'> {
  const progress = progressAt(directory, record)
  if (isFromWrongClock(progress, nowMs)) return { nextOrderMs: nowMs }
  const { claim, failure } = progress ?? {}
  const obstacle = failure && ({ kind: failure.kind, reason: failure.reason, next } as const)
  if (claim !== undefined) return { obstacle, isOrdering: true }
  const dueMs = failure?.retryMs ?? firstAttemptMs(directory, record)
  return { obstacle, nextOrderMs: Math.max(dueMs, nowMs) }
}
