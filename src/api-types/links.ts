import * as z from 'zod/mini'
import type { Infer } from './endpoint.ts'

/** The connections that a process on one node makes to its peer on another. */
export const Link = z.object({
  /** Absent for the link between the nodes themselves. */
  service: z.optional(z.string()),
  from: z.string(),
  to: z.string(),
  /** `host:port` that is connected to. */
  address: z.string(),
  isEncrypted: z.boolean(),
  /** `unchecked`: one end is of a version without heartbeats, or has not reported yet. */
  state: z.enum(['up', 'failing', 'unchecked']),
  /** Of a failing link: why it fails, and what fails by it. */
  failure: z.optional(z.string()),
  effect: z.optional(z.string()),
})
export type Link = Infer<typeof Link>
