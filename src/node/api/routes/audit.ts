import { listAudit } from '../../../api-types/audit.ts'
import { err, ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { platformRefusal } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

const ENTRIES_DEFAULT = 50
const ENTRIES_MAX = 1_000

export function auditRoutes({ history }: Platform): Route[] {
  return [
    route(listAudit, async ({ query }) => {
      const count = Math.max(1, Math.min(Number(query.count) || ENTRIES_DEFAULT, ENTRIES_MAX))
      const entries = await history.audit(count, Date.now())
      if (entries.ok) return ok({ entries: entries.value })
      return err(platformRefusal({ kind: 'unavailable', detail: entries.error.reason }))
    }),
  ]
}
