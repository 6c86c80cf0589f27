/** Security advisories, and what they find in components. */
import * as z from 'zod/mini'
import { JUSTIFICATIONS, SEVERITIES } from './advisories-text.ts'
import type { Infer } from './endpoint.ts'

export const Severity = z.enum(SEVERITIES)
export type Severity = Infer<typeof Severity>

export const AdvisorySummary = z.object({
  id: z.string(),
  aliases: z.array(z.string()),
  summary: z.string(),
  severity: Severity,
})
export type AdvisorySummary = Infer<typeof AdvisorySummary>

export const Dismissal = z.object({
  advisory: z.string(),
  /** `g:a` or `g:a:v`: the affected library, or an artifact that has it. */
  artifact: z.string(),
  reason: z.string(),
  /** Why the artifact is not affected. Without one it is, and the risk is accepted. */
  justification: z.optional(z.enum(JUSTIFICATIONS)),
  by: z.string(),
  timeMs: z.number(),
  untilMs: z.number(),
})
export type Dismissal = Infer<typeof Dismissal>

/** Proxy repositories serve this version of a library in spite of its advisories. */
export const Exemption = z.object({
  /** `g:a:v` */
  component: z.string(),
  reason: z.string(),
  by: z.string(),
  timeMs: z.number(),
  untilMs: z.number(),
})
export type Exemption = Infer<typeof Exemption>

export const Finding = z.object({
  advisory: AdvisorySummary,
  /** `g:a:v` */
  component: z.string(),
  /** The next version of the component that the advisory names as fixed. */
  fixedIn: z.optional(z.string()),
  dismissal: z.optional(Dismissal),
  /** Only the name of a file says that it is the component. */
  isProbable: z.optional(z.boolean()),
})
export type Finding = Infer<typeof Finding>

/** The set of advisories that is in force. */
export const SetStatus = z.object({
  records: z.int(),
  /** A URL, a file's name, or a bundle. */
  source: z.string(),
  /** When this set arrived, and when its source was last seen to have no other. */
  updatedMs: z.number(),
  checkedMs: z.number(),
  /** The latest change of any record: the true age of a file that has lain around. */
  newestMs: z.number(),
  /** What the licences of the records ask to be said. */
  attribution: z.array(z.string()),
  isDaily: z.boolean(),
  /** Of the last download, if it has failed. */
  failure: z.optional(z.object({ timeMs: z.number(), detail: z.string() })),
})
export type SetStatus = Infer<typeof SetStatus>
