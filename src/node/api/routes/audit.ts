import { AUDIT_COUNT_MAX, listAudit } from '../../../api-types/audit.ts'
import { err } from '../../../base/result.ts'
import type { AuditLog } from '../../audit/audit-log.ts'
import { unanswered } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

const DEFAULT_COUNT = 50

export function auditRoutes(log: AuditLog): Route[] {
  return [
    route(listAudit, async ({ query }) => {
      const wanted = Math.floor(Number(query.count)) || DEFAULT_COUNT
      const count = Math.max(1, Math.min(wanted, AUDIT_COUNT_MAX))
      const page = await log.query({ ...query, count }, Date.now())
      return page.ok ? page : err(unanswered(page.error, 'aether cluster status'))
    }),
  ]
}
