import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** Limit on entries per response. */
export const AUDIT_COUNT_MAX = 1_000

const Text = z.optional(z.string())
const TimeMs = z.optional(z.coerce.number().check(z.gte(0), z.lte(Date.UTC(9999, 0))))

export const AuditEntry = z.object({
  timeMs: z.number(),
  by: z.string(),
  /** The client's address. Empty for actions that the server initiates. */
  from: z.string(),
  action: z.string(),
  subject: z.string(),
  detail: Text,
  artifact: z.optional(
    z.object({
      change: z.enum(['deployed', 'deleted']),
      repository: z.string(),
      path: z.string(),
      groupId: Text,
      artifactId: Text,
      version: Text,
      classifier: Text,
      extension: Text,
      sha256: Text,
      sizeBytes: z.optional(z.number()),
    }),
  ),
})
export type AuditEntry = Infer<typeof AuditEntry>

/** Reports whether an entry is about an artifact in the repository `name`, or mentions that name. */
export function concernsRepository(
  { artifact, subject, detail }: Pick<AuditEntry, 'artifact' | 'subject' | 'detail'>,
  name: string,
): boolean {
  if (artifact?.repository === name) return true
  const words = `${subject} ${detail ?? ''}`.split(/[\s,;=()]+/)
  return words.some((word) => word === name || word.startsWith(`${name}/`))
}

export const listAudit = endpoint({
  method: 'GET',
  path: '/audit',
  summary:
    'List audit log entries, newest first. For the next page, set `after` to the `next` value from the response',
  right: 'administer',
  query: z.object({
    count: Text,
    by: Text,
    /** Text to search for in the name of the user or token. */
    byText: Text,
    action: Text,
    /** Text to search for in the subject, the detail and the coordinates. */
    subject: Text,
    /** Selects entries that concern this repository's artifacts or mention its name. */
    repository: Text,
    sinceMs: TimeMs,
    untilMs: TimeMs,
    after: z.optional(z.string().check(z.regex(/^\d{15} [\x21-\x7e]{0,100}$/))),
  }),
  response: z.object({ entries: z.array(AuditEntry), next: Text }),
})

export const listAuditActions = endpoint({
  method: 'GET',
  path: '/audit/actions',
  summary: 'List the actions that audit log entries can have',
  right: 'administer',
  response: z.object({ actions: z.array(z.string()) }),
})
