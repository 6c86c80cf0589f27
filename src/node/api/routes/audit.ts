import { AUDIT_COUNT_MAX, listAudit } from '../../../api-types/audit.ts'
import { err } from '../../../base/result.ts'
import type { Auditor } from '../../audit/auditor.ts'
import { clusterFailure } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

const DEFAULT_COUNT = 50

export function auditRoutes(auditor: Pick<Auditor, 'log' | 'nowMs'>): Route[] {
  return [
    route(listAudit, async ({ query }) => {
      const requested = Math.floor(Number(query.count)) || DEFAULT_COUNT
      const count = Math.max(1, Math.min(requested, AUDIT_COUNT_MAX))
      const page = await auditor.log.query({ ...query, count }, auditor.nowMs())
      return page.ok ? page : err(clusterFailure(page.error, 'aether cluster status'))
    }),
  ]
}
