import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** The `[storage]` of one node. The sizes are of the partitions that it leads, so they add up. */
const NodeStorage = z.object({
  url: z.string(),
  isMovingBack: z.boolean(),
  offloadedBytes: z.number(),
  localBytes: z.number(),
  /** False for a moment after a start or a failover, while the sizes are too low. */
  isCounted: z.boolean(),
  cacheBytes: z.number(),
  /** Why content does not move, or cannot be read. */
  failure: z.optional(z.string()),
  /** Why unused objects are not deleted. */
  deletionFailure: z.optional(z.string()),
  /** Whether the node's attempt to read from the store has ended in time for this answer. */
  isChecked: z.optional(z.boolean()),
})

const StorageReport = z.object({
  /** Absent for a node without an object store. The other fields are of such a node. */
  storage: z.optional(NodeStorage),
  /** Says that content is in an object store all the same, and what to do. */
  missingStore: z.optional(z.string()),
  /** True for a moment after a start, while the node does not know that yet. */
  isCounting: z.optional(z.boolean()),
})
export type StorageReport = Infer<typeof StorageReport>

export const getStorageStatus = endpoint({
  method: 'GET',
  path: '/storage',
  summary: 'Get object store and disk usage',
  right: 'administer',
  response: z.object({
    nodes: z.array(z.extend(StorageReport, { node: z.string() })),
    /** Nodes that are down, do not answer in time, or are of an older version. */
    silent: z.array(z.string()),
  }),
})
export type StorageStatus = Infer<typeof getStorageStatus.response>
