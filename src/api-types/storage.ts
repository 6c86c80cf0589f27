import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/**
 * One node's object store status. Sizes cover only the partitions that the node leads, so they can
 * be summed across nodes.
 */
const NodeStorage = z.object({
  url: z.string(),
  isMovingBack: z.boolean(),
  offloadedBytes: z.number(),
  localBytes: z.number(),
  /** False briefly after a start or failover, while the sizes are still too low. */
  isCounted: z.boolean(),
  cacheBytes: z.number(),
  /** The error that prevents content from being moved or read. */
  failure: z.optional(z.string()),
  /** The error that prevents unused objects from being deleted. */
  deletionFailure: z.optional(z.string()),
  /** Whether the node's test read from the store finished in time for this response. */
  isChecked: z.optional(z.boolean()),
})

const StorageReport = z.object({
  /** Absent for a node without an object store. The other fields apply only to such a node. */
  storage: z.optional(NodeStorage),
  /**
   * Warning, with advice, that content is in an object store although the node has none configured.
   */
  missingStore: z.optional(z.string()),
  /** True briefly after a start, until the node has determined `missingStore`. */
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
    /** Nodes that are down, did not respond in time, or run an older version. */
    silent: z.array(z.string()),
  }),
})
export type StorageStatus = Infer<typeof getStorageStatus.response>
