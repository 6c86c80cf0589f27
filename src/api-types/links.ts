import * as z from 'zod/mini'
import type { Infer } from './endpoint.ts'

/** The connections from a process on one node to its peer on another node. */
export const Link = z.object({
  /** The service that owns the link. Absent for the link between the nodes themselves. */
  service: z.optional(z.string()),
  from: z.string(),
  to: z.string(),
  /** The destination, as `host:port`. */
  address: z.string(),
  isEncrypted: z.boolean(),
  /**
   * The link's state. `unchecked` means that one side runs a version without heartbeats, or has not
   * reported yet.
   */
  state: z.enum(['up', 'failing', 'unchecked']),
  /** For a failing link, the cause (`failure`) and the consequence (`effect`). */
  failure: z.optional(z.string()),
  effect: z.optional(z.string()),
  /** For a failing link, the node that relays its traffic, if any. */
  through: z.optional(z.string()),
})
export type Link = Infer<typeof Link>
