/**
 * Endpoints called by instances, which identify themselves by port. See
 * docs/reference/details/slice-protocol.md.
 */
import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

const JSON_BODY = { mediaType: 'application/json' } as const

export const getSelf = endpoint({
  method: 'GET',
  path: '/self/{port}',
  summary: 'Describe the calling instance',
  right: 'instance',
  response: z.object({
    id: z.string(),
    blueprint: z.string(),
    name: z.string(),
    artifact: z.optional(z.string()),
    digest: z.optional(z.string()),
    configuration: z.record(z.string(), z.unknown()),
  }),
})

export const putMetrics = endpoint({
  method: 'PUT',
  path: '/self/{port}/metrics',
  summary: 'Submit all metrics of the calling instance',
  right: 'instance',
  audit: false,
  body: JSON_BODY,
  // Enough for a thousand values with their labels.
  bodyBytesMax: 512 * 1_024,
})

export const putRoutes = endpoint({
  method: 'PUT',
  path: '/self/{port}/routes',
  summary: 'Register all routes of the calling instance',
  right: 'instance',
  audit: false,
  body: JSON_BODY,
  // About twice the limit on the stored routes, since the request's JSON may contain whitespace.
  bodyBytesMax: 128 * 1_024,
})

export const putTraffic = endpoint({
  method: 'PUT',
  path: '/self/{port}/traffic',
  summary:
    'Report traffic statistics for all routes to the node. Services that subscribe to route changes use this endpoint',
  right: 'instance',
  audit: false,
  body: JSON_BODY,
  // Enough for a few thousand routes.
  bodyBytesMax: 4 * 1_024 ** 2,
})
