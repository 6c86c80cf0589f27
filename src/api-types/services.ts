import * as z from 'zod/mini'
import { Lifecycle } from './blueprints.ts'
import { endpoint, type Infer } from './endpoint.ts'

/** A node on which a service should be available, but is not known to be. */
export const Outage = z.object({ node: z.string(), reason: z.string() })
export type Outage = Infer<typeof Outage>

/** An infrastructure service, as listed for administrators. */
export const Service = z.object({
  name: z.string(),
  /** The description in the service's descriptor. */
  description: z.optional(z.string()),
  /** The version that is running, or that would run if a blueprint required the service. */
  version: z.string(),
  /**
   * `ACTIVE` as soon as the service is available on one node. See `outages` for the other nodes.
   */
  state: z.enum(['ACTIVE', 'STARTING', 'FAILED', 'AVAILABLE']),
  /** Absent if the service is not running. */
  lifecycle: z.optional(Lifecycle),
  /**
   * Absent if the service is available on all nodes, or is not supposed to run. `error` comes from
   * the process log.
   */
  outages: z.optional(z.array(z.extend(Outage, { error: z.optional(z.string()) }))),
  /** Whether the service runs inside the node, and so changes its version when nodes restart. */
  isInside: z.boolean(),
  /** The version that comes with this node's program. */
  bundled: z.optional(z.string()),
  /**
   * Only for the repository of a standalone node: whether an administrator has chosen its version.
   * If not, each start moves it to `bundled`.
   */
  isPinned: z.optional(z.boolean()),
  /** Why the last start did not try `bundled`. */
  refusal: z.optional(z.object({ reason: z.string(), next: z.optional(z.string()) })),
  /** The version that `aether infra upgrade` would install. */
  newer: z.optional(z.string()),
  /**
   * The version that a rolling restart would install. It is in the repository `infra`, and has not
   * failed before.
   */
  deployed: z.optional(z.string()),
  /** The version change in progress, with the nodes that have completed it. */
  next: z.optional(z.object({ version: z.string(), nodes: z.array(z.string()) })),
  /** The failure that stopped the last version change. */
  failure: z.optional(z.object({ version: z.string(), node: z.string(), reason: z.string() })),
})
export type Service = Infer<typeof Service>

export const listServices = endpoint({
  method: 'GET',
  path: '/services',
  summary:
    'List the services that blueprints can require. Also list the services that are bundled with this node but not installed yet',
  right: 'administer',
  response: z.object({ services: z.array(Service), installable: z.optional(z.array(z.string())) }),
})

export const installService = endpoint({
  method: 'POST',
  path: '/services',
  summary: 'Install a service bundled with this node',
  right: 'administer',
  audit: { action: 'install', subject: 'service {name}' },
  body: z.strictObject({ name: z.string().check(z.minLength(1)) }),
  usage: 'The request body must specify the service: {"name":"caching"}.',
  status: 201,
  response: Service,
})

export const upgradeService = endpoint({
  method: 'PUT',
  path: '/services/{name}',
  summary: "Change a service's version, one node at a time",
  right: 'administer',
  audit: { action: 'upgrade', subject: 'service {name} to {version}' },
  body: z.strictObject({
    version: z.string().check(z.minLength(1)),
    /** Keeps even the bundled version when another program is installed. */
    pin: z.optional(z.boolean()),
    /** Has no effect. The command line of 0.12.0 may send it. */
    stopEviction: z.optional(z.boolean()),
  }),
  usage: 'The request body must specify the version: {"version":"1.2.0"}.',
  status: 202,
  response: Service,
})

/** The response of a service's `data_method`. */
export const DataMethodOutput = z.object({ items: z.array(z.string()) })
