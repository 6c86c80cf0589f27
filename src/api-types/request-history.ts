import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** The requests that a node has answered from `timeMs` on, for the length of one step. */
const RequestStep = z.object({
  timeMs: z.number(),
  requests: z.int(),
  /** Answers with a status from 500 on. */
  errors: z.int(),
  /** Percentiles of the durations, exact to a tenth. Absent if no client waited for its answer. */
  p50Ms: z.optional(z.number()),
  p95Ms: z.optional(z.number()),
})
export type RequestStep = Infer<typeof RequestStep>

const NodeHistory = z.object({
  /** When the node's process started: nothing is known of the time before. */
  sinceMs: z.number(),
  /** Oldest first. Steps without a request are left out, and the last may be incomplete. */
  steps: z.array(RequestStep),
})
export type NodeHistory = Infer<typeof NodeHistory>

export const getRequestHistory = endpoint({
  method: 'GET',
  path: '/cluster/requests',
  summary: 'Get the requests, errors and latency of each node in the last hour',
  right: 'read',
  response: z.object({
    nowMs: z.number(),
    stepMs: z.number(),
    windowMs: z.number(),
    nodes: z.array(z.extend(NodeHistory, { node: z.string() })),
    /** Nodes that are down, do not answer in time, or are of an older version. */
    silent: z.array(z.string()),
  }),
})
export type RequestHistories = Infer<typeof getRequestHistory.response>
