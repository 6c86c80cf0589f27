import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** The requests that a node served during the step that starts at `timeMs`. */
const RequestStep = z.object({
  timeMs: z.number(),
  requests: z.int(),
  /** Number of responses with status 500 or higher. */
  errors: z.int(),
  /** Latency percentiles, accurate to 10%. Absent if no client waited for its response. */
  p50Ms: z.optional(z.number()),
  p95Ms: z.optional(z.number()),
})
export type RequestStep = Infer<typeof RequestStep>

const NodeHistory = z.object({
  /** Start time of the node's process. There is no earlier data. */
  sinceMs: z.number(),
  /**
   * The steps, oldest first. Steps without requests are omitted, and the last may be incomplete.
   */
  steps: z.array(RequestStep),
})
export type NodeHistory = Infer<typeof NodeHistory>

export const getRequestHistory = endpoint({
  method: 'GET',
  path: '/cluster/requests',
  summary: 'Get the requests, errors and latency of each node in the last hour',
  right: 'monitor',
  response: z.object({
    nowMs: z.number(),
    stepMs: z.number(),
    windowMs: z.number(),
    nodes: z.array(z.extend(NodeHistory, { node: z.string() })),
    /** Nodes that are down, did not respond in time, or run an older version. */
    silent: z.array(z.string()),
  }),
})
export type RequestHistories = Infer<typeof getRequestHistory.response>
