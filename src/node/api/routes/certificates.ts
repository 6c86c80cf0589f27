import { listCertificates, orderCertificates } from '../../../api-types/certificates.ts'
import { err, ok } from '../../../base/result.ts'
import type { RouteCertificates } from '../../acme/route-certificates.ts'
import { clusterFailure, conflict } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

const REFUSALS = {
  off: conflict(
    'acme-off',
    'ACME is off on this node.',
    'Set acme = true in [routing] of aether.toml on every node, restart them, and try again.',
  ),
  'old-node': conflict(
    'old-node',
    'Some nodes run a version that cannot order certificates.',
    'Upgrade them. To find them, run: aether cluster status',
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
  ]
}
