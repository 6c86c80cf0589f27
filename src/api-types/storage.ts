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
  /** Why content does not move. */
  failure: z.optional(z.string()),
})
export type NodeStorage = Infer<typeof NodeStorage>

export const getStorageStatus = endpoint({
  method: 'GET',
  path: '/storage',
  summary: 'Get how much content is in the object store, and how much on the disks',
  right: 'administer',
  response: z.object({
    /** `storage` is absent for a node without an object store. */
    nodes: z.array(z.object({ node: z.string(), storage: z.optional(NodeStorage) })),
    /** Nodes that are down, do not answer in time, or are of an older version. */
    silent: z.array(z.string()),
  }),
})
export type StorageStatus = Infer<typeof getStorageStatus.response>
