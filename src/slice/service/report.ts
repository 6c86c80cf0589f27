import type { ServiceReport } from 'aether/slice'
import * as z from 'zod/mini'

/** Limits that keep a status small, since every report between nodes includes it. */
const TEXT_LENGTH_MAX = 300
const NAMES_MAX = 100

/** Limit of reported instances, which is more than a node can run. */
const INSTANCES_MAX = 10_000

/** Limit of reported ACME challenges. Each host has at most one. */
const CHALLENGES_MAX = 10_000

const Text = z.string().check(z.maxLength(TEXT_LENGTH_MAX))
const Names = z.optional(z.array(Text).check(z.maxLength(NAMES_MAX)))

/** The schema of `JobStatus`. */
export const JobReport = z.object({
  name: Text,
  lastRunMs: z.optional(z.number()),
  lastSuccessMs: z.optional(z.number()),
  failures: z.int().check(z.nonnegative()),
  consecutiveFailures: z.int().check(z.nonnegative()),
  lastError: z.optional(Text),
})

const Report = z.object({
  status: z.optional(
    z.object({
      address: z.optional(Text),
      boot: z.optional(Text),
      settled: z.optional(z.int()),
      reached: Names,
      features: Names,
      problem: z.optional(Text),
    }),
  ),
  links: z.optional(
    z
      .array(
        z.object({
          node: Text,
          address: Text,
          failure: z.optional(Text),
          through: z.optional(Text),
        }),
      )
      .check(z.maxLength(NAMES_MAX)),
  ),
  jobs: z.optional(z.array(JobReport).check(z.maxLength(NAMES_MAX))),
  routing: z.optional(
    z.object({
      url: Text,
      publicUrl: z.optional(Text),
      httpsPort: z.optional(z.int()),
      version: Text,
      busy: z.array(Text).check(z.maxLength(INSTANCES_MAX)),
      challenges: z.optional(z.array(Text).check(z.maxLength(CHALLENGES_MAX))),
    }),
  ),
})

/** Parses a report from a service process. Returns undefined if it is invalid. */
export function readServiceReport(report: unknown): ServiceReport | undefined {
  return z.safeParse(Report, report).data
}
