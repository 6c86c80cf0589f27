import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

const AuditEntry = z.object({
  timeMs: z.number(),
  by: z.string(),
  from: z.string(),
  action: z.string(),
  subject: z.string(),
  detail: z.optional(z.string()),
})

export const listAudit = endpoint({
  method: 'GET',
  path: '/audit',
  summary: 'List who changed what, when and from where, newest first',
  right: 'administer',
  query: z.object({ count: z.optional(z.string()) }),
  response: z.object({ entries: z.array(AuditEntry) }),
})
