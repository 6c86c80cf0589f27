import { AUDIT_COUNT_MAX, listAudit, listAuditActions } from '../../../api-types/audit.ts'
import type { Endpoint } from '../../../api-types/endpoint.ts'
import { err, ok } from '../../../base/result.ts'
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

/** The actions of builds and of the server itself, which no endpoint declares. */
const OTHER_ACTIONS = 'connect deploy give lock publish reinstate replace suspend'.split(' ')

export function auditActionsRoute(endpoints: () => readonly Endpoint[]): Route {
  return route(listAuditActions, () => {
    const declared = endpoints().flatMap(({ audit }) => (audit ? audit.action : []))
    return ok({ actions: [...new Set([...declared, ...OTHER_ACTIONS])].sort() })
  })
}
