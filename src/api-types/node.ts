import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

export const getStatus = endpoint({
  method: 'GET',
  path: '/status',
  summary: 'Get the version of this node, and whether it is ready',
  right: 'read:somewhere',
  response: z.object({
    version: z.string(),
    ready: z.boolean(),
    /** The oldest release whose command line works with this node. Absent up to 0.12.0. */
    oldestClient: z.optional(z.string()),
  }),
})

export type NodeStatus = z.infer<typeof getStatus.response>

export const getMavenCentral = endpoint({
  method: 'GET',
  path: '/maven-central',
  summary: "Get the URL of Maven Central that Maven on this node's machine uses",
  right: 'administer',
  response: z.object({
    /** Absent if Maven is not installed, or if the URL requires credentials. */
    url: z.optional(z.string()),
    /** Whether the URL is that of a mirror in Maven's settings. */
    isMirror: z.optional(z.boolean()),
  }),
})

export type MavenCentral = z.infer<typeof getMavenCentral.response>

/** With default settings, the stop delay, requests and instances take at most a minute. */
export const STOP_TIMEOUT_MS = 120_000

export const stopNode = endpoint({
  method: 'POST',
  path: '/stop',
  summary: 'Stop this node and everything it runs',
  right: 'administer',
  audit: false,
  query: z.object({
    /**
     * The node to stop. Required in a cluster if the request passes through a proxy or load
     * balancer.
     */
    node: z.optional(z.string()),
  }),
  status: 202,
  response: z.object({
    // The node's process. A client on the same machine waits for it to exit.
    process: z.object({ pid: z.int(), start: z.string() }),
    /** The node that is stopping. Present only in a cluster of several nodes. */
    node: z.optional(z.string()),
  }),
})

export const getOpenApi = endpoint({
  method: 'GET',
  path: '/openapi.json',
  summary: 'Get this document',
  right: 'read:somewhere',
  response: z.looseObject({ openapi: z.string() }),
})
