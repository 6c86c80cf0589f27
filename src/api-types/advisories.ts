/** Schemas for security advisories and their findings in components. */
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
  /** The affected library, or an artifact that contains it, as `g:a` or `g:a:v`. */
  artifact: z.string(),
  reason: z.string(),
  /**
   * Why the artifact is not affected. If absent, the artifact is affected and the risk is accepted.
   */
  justification: z.optional(z.enum(JUSTIFICATIONS)),
  by: z.string(),
  timeMs: z.number(),
  untilMs: z.number(),
})
export type Dismissal = Infer<typeof Dismissal>

/** An exemption, which lets proxy repositories serve a library version despite its advisories. */
export const Exemption = z.object({
  /** The exempted version, as `g:a:v`. */
  component: z.string(),
  reason: z.string(),
  by: z.string(),
  timeMs: z.number(),
  untilMs: z.number(),
})
export type Exemption = Infer<typeof Exemption>

export const Finding = z.object({
  advisory: AdvisorySummary,
  /** The affected component, as `g:a:v`. */
  component: z.string(),
  /** The next version of the component that the advisory lists as fixed. */
  fixedIn: z.optional(z.string()),
  dismissal: z.optional(Dismissal),
  /** Whether the component was identified only by its file name. */
  isProbable: z.optional(z.boolean()),
})
export type Finding = Infer<typeof Finding>

/** The status of the loaded advisory set. */
export const AdvisorySetStatus = z.object({
  records: z.int(),
  /** Origin of the set: a URL, a file name or a bundle. */
  source: z.string(),
  /** When the set was loaded (`updatedMs`), and last confirmed to be current (`checkedMs`). */
  updatedMs: z.number(),
  checkedMs: z.number(),
  /**
   * Time of the latest change to any record. It shows the real age of a set loaded from an old
   * file.
   */
  newestMs: z.number(),
  /** Attribution notices that the records' licences require. */
  attribution: z.array(z.string()),
  isDaily: z.boolean(),
  /** The error of the last download, if it failed. */
  failure: z.optional(z.object({ timeMs: z.number(), detail: z.string() })),
})
export type AdvisorySetStatus = Infer<typeof AdvisorySetStatus>
