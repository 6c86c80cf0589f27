import { roughDuration } from '../base/duration.ts'
import type { HostCertificate } from './certificates.ts'

export const ORDER_COMMAND = 'aether route order-certificates'

/** Describes a host's certificate, as in `expires in 89 d`. */
export function describeExpiry({ state, expiresMs }: HostCertificate, nowMs: number): string {
  if (expiresMs === undefined) return 'none'
  if (state === 'expired') return `expired ${roughDuration(nowMs - expiresMs)} ago`
  const expiry = `expires in ${roughDuration(expiresMs - nowMs)}`
  return state === 'overdue' ? `${expiry}, renewal overdue` : expiry
}

/** Describes what happens next to a host's certificate, or what prevents it. */
export function describeOutlook(certificate: HostCertificate, nowMs: number): string {
  const { source, obstacle, isOrdering, nextOrderMs } = certificate
  if (isOrdering) return obstacle ? `retrying after: ${obstacle.reason}` : 'being ordered'
  if (nextOrderMs === undefined) return obstacle?.reason ?? 'from a file'
  const when = nextOrderMs > nowMs ? `in ${roughDuration(nextOrderMs - nowMs)}` : 'is queued'
  if (obstacle) return `the order failed (retry ${when}): ${obstacle.reason}`
  return `${source === undefined ? 'the order' : 'renewal'} ${when}`
}
