import { HOLD_TEXT, TAKE_OVER_ADVICE } from '../../../api-types/backup-pause-text.ts'
import {
  listCertificates,
  orderCertificates,
  renewCertificate,
} from '../../../api-types/certificates.ts'
import { err, ok } from '../../../base/result.ts'
import type { RouteCertificates } from '../../acme/route-certificates.ts'
import { clusterFailure, conflict, notFound } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

const REFUSALS = {
  off: conflict(
    'acme-off',
    'ACME is off on this node.',
    'Set auto_https = true, or acme = true in [routing], in aether.toml on every node. Restart them, and try again.',
  ),
  file: conflict(
    'certificate-file',
    'The certificate of this host comes from a file.',
    'Replace the file, or remove it from certificates in [routing] of aether.toml.',
  ),
  held: conflict('held', `Nothing was ordered: ${HOLD_TEXT}.`, TAKE_OVER_ADVICE),
  changed: conflict('conflict', 'The order of this host has just changed.', 'Try again.'),
  'unknown-host': notFound(
    'Neither a route nor auto_https has this host. To list the hosts, run: aether route list',
  ),
}

export function certificateRoutes(certificates: RouteCertificates): Route[] {
  return [
    route(listCertificates, () => ok(certificates.list())),

    route(orderCertificates, async () => {
      const ordered = await certificates.orderNow()
      if (ordered.ok) return ordered
      const { error } = ordered
      return err('reason' in error ? clusterFailure(error, 'Try again.') : REFUSALS[error.kind])
    }),

    route(renewCertificate, async ({ params }) => {
      const host = params.host.toLowerCase()
      const renewed = await certificates.renewNow(host)
      if (renewed.ok) {
        const status = certificates.list().certificates.find((it) => it.host === host)
        return status === undefined ? err(REFUSALS['unknown-host']) : ok(status)
      }
      const { error } = renewed
      if (error.kind === 'unavailable') return err(clusterFailure(error, 'Try again.'))
      if (error.kind !== 'obstacle') return err(REFUSALS[error.kind])
      const { reason, next } = error.obstacle
      return err(conflict('not-ordered', `Nothing is ordered for this host: ${reason}.`, next))
    }),
  ]
}
