import {
  type HostCertificate,
  listCertificates,
  orderCertificates,
  renewCertificate,
} from '../../../api-types/certificates.ts'
import { describeExpiry, describeOutlook } from '../../../api-types/certificates-text.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Fetches the certificates of all hosts, or of one blueprint's. */
export async function fetchCertificates({ server }: Session, blueprint?: string) {
  const listed = await callApi(server, listCertificates)
  if (!listed.ok) return listed
  const { certificates } = listed.value
  return ok(certificates.filter((it) => !blueprint || it.blueprints.includes(blueprint)))
}

/** Formats the hosts as a table after an empty line, followed by what to do about them. */
export function certificateLines(certificates: readonly HostCertificate[]): string[] {
  if (certificates.length === 0) return []
  const nowMs = Date.now()
  const rows = certificates.map((it) => [
    it.host,
    describeExpiry(it, nowMs),
    describeOutlook(it, nowMs),
  ])
  const byAdvice = Map.groupBy(certificates, ({ obstacle }) => obstacle?.next)
  const advice = [...byAdvice].flatMap(([next, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${others.length} more`
    return next === undefined ? [] : plain(`For ${first?.host}${more}: ${next}`)
  })
  const table = plainTable(['host', 'certificate', 'status'], rows)
  return advice.length === 0 ? ['', table] : ['', table, '', ...advice]
}

/** Implements `aether route order-certificates`. */
export async function order(session: Session): CommandOutcome {
  const ordered = await callApi(session.server, orderCertificates)
  if (!ordered.ok) return ordered
  const certificates = await fetchCertificates(session)
  if (!certificates.ok) return certificates
  const { wasPaused, retried } = ordered.value
  const lines: string[] = []
  if (wasPaused) lines.push('This restored server now orders and renews certificates.')
  if (retried.length > 0) {
    lines.push(plain(`Retrying ${retried.join(', ')}. To see the result, run: aether route list`))
  }
  if (lines.length === 0) lines.push(NOTHING_CHANGED)
  const text = [...lines, ...certificateLines(certificates.value)].join('\n')
  return ok({ data: { ...ordered.value, certificates: certificates.value }, text })
}

/** Implements `aether route renew-certificate`. */
export async function renew(host: string, { server }: Session): CommandOutcome {
  const renewed = await callApi(server, renewCertificate, { params: { host } })
  if (!renewed.ok) return renewed
  const requested = `Requested a new certificate for ${renewed.value.host}. To see the result, run: aether route list`
  const text = [plain(requested), ...certificateLines([renewed.value])].join('\n')
  return ok({ data: renewed.value, text })
}

const NOTHING_CHANGED =
  'Nothing has changed: orders were not paused, and no failed order may be retried now.'
