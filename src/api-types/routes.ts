import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

const Instances = z.array(z.string())

/** A route, as listed for administrators. */
const ListedRoute = z.object({
  method: z.optional(z.string()),
  host: z.optional(z.string()),
  path: z.string(),
  blueprint: z.string(),
  slice: z.string(),
  call: z.optional(z.object({ method: z.string(), parameters: z.array(z.string()) })),
  source: z.optional(z.enum(['blueprint', 'registered'])),
  keepsPrefix: z.optional(z.literal(true)),
  skipsRewrite: z.optional(z.literal(true)),
  isSticky: z.optional(z.literal(true)),
  timeoutMs: z.optional(z.number()),
  bodyBytesMax: z.optional(z.number()),
  /** The healthy instances that receive the route's requests. */
  instances: Instances,
  canary: z.optional(z.object({ percent: z.number(), instances: Instances })),
  /** Whether another route for the same requests takes precedence. */
  isSuperseded: z.boolean(),
})
export type ListedRoute = Infer<typeof ListedRoute>

export const listRoutes = endpoint({
  method: 'GET',
  path: '/routes',
  summary: 'List the routes of all blueprints',
  right: 'administer',
  response: z.object({ routes: z.array(ListedRoute) }),
})

export const testRoute = endpoint({
  method: 'GET',
  path: '/routes/test',
  summary: 'Show which route would handle a request',
  right: 'administer',
  query: z.object({
    method: z.optional(z.string()),
    /** A path or a URL. */
    path: z.optional(z.string()),
    host: z.optional(z.string()),
  }),
  response: z.object({
    method: z.string(),
    path: z.string(),
    host: z.optional(z.string()),
    route: z.optional(ListedRoute),
    /** The error status that the router would return. Absent if an instance handles the request. */
    refusal: z.optional(z.literal([404, 405, 503])),
    others: z.array(
      z.extend(ListedRoute, {
        why: z.enum(['less-specific', 'other-method', 'superseded', 'other-environment']),
      }),
    ),
  }),
})

/** The route that would handle a request, and why the other matching routes would not. */
export type RouteTest = Infer<typeof testRoute.response>
