import * as z from 'zod/mini'
import { JSON_LINES } from '../base/json.ts'
import { ListedDirectory } from './data-directories.ts'
import { endpoint, type Infer, WithPlan } from './endpoint.ts'
import { Task } from './tasks.ts'

/** The lifecycle states of slices and services. */
export const Lifecycle = z.enum([
  'LOAD',
  'LOADING',
  'LOADED',
  'ACTIVATE',
  'ACTIVATING',
  'ACTIVE',
  'DEACTIVATE',
  'DEACTIVATING',
  'FAILED',
])

const Texts = z.array(z.string())

export const Instance = z.object({
  id: z.string(),
  node: z.string(),
  blueprint: z.string(),
  slice: z.string(),
  artifact: z.string(),
  /**
   * A `leaving` instance receives no new requests. A `lost` instance is on a node that the
   * responding node cannot reach.
   */
  state: z.enum([
    'starting',
    'healthy',
    'unhealthy',
    'stopping',
    'waiting',
    'failed',
    'leaving',
    'lost',
  ]),
  lifecycle: Lifecycle,
  /** Why the instance is not healthy. */
  reason: z.optional(z.string()),
  port: z.number(),
  ports: z.optional(z.record(z.string(), z.number())),
  isWorker: z.optional(z.boolean()),
  isCanary: z.optional(z.boolean()),
  pid: z.optional(z.number()),
  startedMs: z.number(),
  healthyMs: z.optional(z.number()),
  /** How long a new worker without a health check must run, if the default applies. */
  minHealthyMs: z.optional(z.number()),
  restarts: z.number(),
  lastCrash: z.optional(z.object({ atMs: z.number(), reason: z.string() })),
  memoryBytes: z.number(),
  cpuMs: z.number(),
  requests: z.optional(z.number()),
  failures: z.optional(z.number()),
  /** The last lines of the instance's output, included while it has a problem. */
  log: z.optional(Texts),
})
export type Instance = Infer<typeof Instance>

export const SliceSummary = z.object({
  name: z.string(),
  artifact: z.string(),
  /** The Java version that the revision runs on. */
  java: z.optional(z.number()),
  /** The desired (`wanted`) and `healthy` instance counts. */
  wanted: z.number(),
  healthy: z.number(),
  /** How many of the `healthy` instances run another revision, as during a rollout. */
  outdated: z.optional(z.number()),
  /** The range within which the autoscaler adjusts `wanted`. */
  autoscaling: z.optional(z.object({ min: z.number(), max: z.number() })),
  /** Number of routed requests to all instances of the slice. */
  requests: z.number(),
  failures: z.number(),
  /** Set if one node has all of several instances although others are up. `advice` spreads them. */
  soleNode: z.optional(z.object({ node: z.string(), advice: z.string() })),
})
export type SliceSummary = Infer<typeof SliceSummary>

const Route = z.object({
  method: z.optional(z.string()),
  host: z.optional(z.string()),
  path: z.string(),
  slice: z.string(),
  call: z.optional(z.object({ method: z.string(), parameters: Texts })),
  keepsPrefix: z.optional(z.boolean()),
  skipsRewrite: z.optional(z.boolean()),
})

const BlueprintSummary = z.object({
  name: z.string(),
  /** Absent for the default environment. */
  environment: z.optional(z.string()),
  revision: z.number(),
  /** This version's number in the history. It is lower after a restart or an automatic rollback. */
  historyRevision: z.optional(z.number()),
  state: z.enum(['changing', 'healthy', 'degraded', 'failed', 'deleting']),
  /** Set if the state is `healthy` only because every slice is scaled to 0. */
  isPaused: z.optional(z.boolean()),
  /** When the rollout of the revision or canary began. Absent once it has ended. */
  rolloutStartedMs: z.optional(z.number()),
  slices: z.array(SliceSummary),
  routes: z.array(Route),
  /** The canary revision, which runs alongside this one and receives `percent` of the requests. */
  canary: z.optional(
    z.object({
      revision: z.number(),
      percent: z.number(),
      /** Whether all canary instances have stayed healthy for `minHealthyMs`. */
      hasStarted: z.optional(z.boolean()),
      slices: z.array(SliceSummary),
    }),
  ),
})

const RolloutFailure = z.object({
  revision: z.number(),
  slice: z.string(),
  instance: z.optional(z.string()),
  reason: z.string(),
  log: Texts,
})

export const BlueprintStatus = z.extend(BlueprintSummary, {
  ...WithPlan,
  /** Recent revisions that never became healthy, or were stopped as canaries. */
  failedRevisions: z.optional(z.array(z.number())),
  appliedMs: z.number(),
  by: z.string(),
  requires: z.array(z.object({ service: z.string(), range: z.optional(z.string()) })),
  /** The URLs of the blueprint's routes on the responding node. */
  urls: Texts,
  /** The routes that the slices' code has registered. `routes` has those of `[routing]`. */
  registeredRoutes: z.optional(z.array(Route)),
  /** Entries of `[routing]` that can be removed, because slices register the same routes. */
  superfluous: z.optional(Texts),
  /** Routes that take requests from other blueprints, or lose some. Absent for a viewer. */
  routeWarnings: z.optional(Texts),
  instances: z.array(Instance),
  /** How long instances of the latest revision, which may be the canary, must stay healthy. */
  minHealthyMs: z.optional(z.number()),
  /** The longest start and stop timeouts among the blueprint's slices. */
  startTimeoutMs: z.optional(z.number()),
  stopTimeoutMs: z.optional(z.number()),
  /** Why the last change failed or was rolled back. */
  failure: z.optional(RolloutFailure),
  /** The latest decisions of the autoscaler, oldest first. */
  scalingDecisions: z.optional(
    z.array(
      z.object({
        atMs: z.number(),
        slice: z.string(),
        from: z.number(),
        to: z.number(),
        /** `up`, `down`, `lack-of-memory`, `unreported` or `reported`. */
        kind: z.optional(z.string()),
        reason: z.string(),
      }),
    ),
  ),
  /** Required services that are not ACTIVE yet. `failedServices` is the subset that failed. */
  waitingFor: Texts,
  failedServices: z.optional(Texts),
  /** Why no node can run a missing instance of a degraded blueprint. */
  unplaced: z.optional(z.string()),
  /** A message for each slice whose Java version is missing on a node. */
  missingJavas: z.optional(Texts),
  /** The task that the rollout or the canary is waiting for. */
  awaitedTask: z.optional(Task),
  /** Unfinished and recent tasks, oldest first. */
  tasks: z.optional(z.array(Task)),
  /** Data directories that no instance uses. */
  detachedDirectories: z.optional(z.array(ListedDirectory)),
})
export type BlueprintStatus = Infer<typeof BlueprintStatus>

/** One version of a blueprint. */
export const Revision = z.object({
  name: z.string(),
  revision: z.number(),
  appliedMs: z.number(),
  by: z.string(),
  slices: z.array(z.object({ name: z.string(), artifact: z.string(), instances: z.number() })),
})
export type Revision = Infer<typeof Revision>

/** The effect of applying a blueprint on one of its slices. */
export const SliceChange = z.object({
  slice: z.string(),
  /** The kind of change. `scaled` means the same build with a different instance count. */
  kind: z.enum(['new', 'replaced', 'scaled', 'unchanged', 'removed']),
  instances: z.number(),
  /**
   * The current (`from`) and new (`to`) artifact. They may be equal if only the digest changes, as
   * with a SNAPSHOT.
   */
  from: z.optional(z.string()),
  to: z.optional(z.string()),
  /** The Java version that the slice will run on. */
  java: z.optional(z.number()),
})
export type SliceChange = Infer<typeof SliceChange>

export const AppliedRevision = z.extend(Revision, {
  ...WithPlan,
  changes: z.optional(z.array(SliceChange)),
  superfluous: z.optional(Texts),
  /** Routes that will take requests from other blueprints, or lose some. */
  routeWarnings: z.optional(Texts),
  /** The parsed tables of the blueprint file, with all defaults filled in. */
  settings: z.optional(z.record(z.string(), z.unknown())),
  /** The dependency coordinates of each thin slice in class path order, by slice name. */
  classPaths: z.optional(z.record(z.string(), Texts)),
  /** Set if nothing has changed, so that `revision` is the existing revision. */
  isUnchanged: z.optional(z.boolean()),
  /** The id of the `[before_rollout]` task that this request has started. */
  startedTask: z.optional(z.string()),
  /** Warnings. */
  notes: z.optional(Texts),
})
export type AppliedRevision = Infer<typeof AppliedRevision>

export const LogLine = z.object({
  instance: z.string(),
  timeMs: z.number(),
  stream: z.enum(['stdout', 'stderr', 'aether']),
  text: z.string(),
})
export type LogLine = Infer<typeof LogLine>

/** A boolean query parameter, which is enabled by the value `true`. */
const BooleanParameter = z.optional(
  z.pipe(
    z.string(),
    z.transform((text) => text === 'true'),
  ),
)

export const listBlueprints = endpoint({
  method: 'GET',
  path: '/blueprints',
  summary: 'List the blueprints that you may view, with their state, slices and routes',
  right: 'view',
  response: z.object({ blueprints: z.array(BlueprintSummary) }),
})

export const applyBlueprint = endpoint({
  method: 'POST',
  path: '/blueprints',
  summary:
    'Apply a blueprint; if `canary` is set, only that percentage of requests goes to the new version',
  right: 'release',
  audit: { action: 'apply' },
  query: z.object({
    'dry-run': BooleanParameter,
    ...WithPlan,
    /** Lets a new blueprint take over the data and permissions of a deleted one of its name. */
    inherit: BooleanParameter,
    canary: z.optional(z.coerce.number().check(z.multipleOf(1), z.gte(1), z.lte(100))),
  }),
  body: { mediaType: 'application/toml' },
  usage: 'The canary percentage must be a whole number from 1 to 100.',
  status: 202,
  otherStatuses: { 200: 'The dry run found no errors' },
  response: AppliedRevision,
})

export const getBlueprint = endpoint({
  method: 'GET',
  path: '/blueprints/{name}',
  summary: 'Get the slices and instances of a blueprint, and why its last change failed',
  right: 'view',
  response: BlueprintStatus,
})

export const deleteBlueprint = endpoint({
  method: 'DELETE',
  path: '/blueprints/{name}',
  summary: 'Delete a blueprint; data=true also deletes its maps and data directories',
  right: 'administer',
  audit: { action: 'delete' },
  query: z.object({ data: BooleanParameter, ...WithPlan }),
  response: z.extend(Revision, {
    /** With `data`, the logs, tokens and grants that remain. */
    notes: z.optional(Texts),
  }),
})

export const getBlueprintHistory = endpoint({
  method: 'GET',
  path: '/blueprints/{name}/history',
  summary: 'List the retained revisions',
  right: 'release',
  response: z.object({
    versions: z.array(
      z.extend(Revision, {
        hasFailed: z.boolean(),
        failure: z.optional(RolloutFailure),
        /** Whether it was a canary until it was stopped, or another version was applied. */
        isEndedCanary: z.optional(z.boolean()),
        text: z.string(),
      }),
    ),
    /** The revision that a rollback restores by default. Absent if there is none, or a canary. */
    rollbackRevision: z.optional(z.number()),
  }),
})

export const restartBlueprint = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/restart',
  summary: 'Perform a rolling restart of one slice or all slices',
  right: 'administer',
  audit: { action: 'restart' },
  body: z.strictObject({ slice: z.optional(z.string()) }),
  usage:
    'The request body must specify "slice" to restart one slice, or be {} to restart all slices.',
  status: 202,
  response: Revision,
})

export const scaleBlueprint = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/scale',
  summary: "Set a slice's instance count until its blueprint is applied again",
  right: 'administer',
  audit: { action: 'scale' },
  body: z.strictObject({ slice: z.string(), instances: z.int().check(z.gte(0), z.lte(100)) }),
  usage: 'The request body must specify "slice" and "instances" (0 to 100).',
  status: 202,
  response: Revision,
})

export const promoteCanary = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/promote',
  summary: 'Replace the current version with the canary',
  right: 'release',
  audit: { action: 'promote' },
  query: z.object(WithPlan),
  status: 202,
  response: Revision,
})

export const rollBackBlueprint = endpoint({
  method: 'POST',
  path: '/blueprints/{name}/rollback',
  summary: 'Roll back to the previous revision, or to the revision that you specify',
  right: 'release',
  audit: { action: 'rollback' },
  body: z.strictObject({
    revision: z.optional(z.int().check(z.gte(1))),
    /** Accepts a revision that has a blocked jar. */
    allowBlocked: z.optional(z.boolean()),
    /** Only returns the version that the rollback would return to. */
    dryRun: z.optional(z.boolean()),
    ...WithPlan,
  }),
  usage:
    'The request body must specify "revision" to choose a revision, or be {} to roll back to the previous revision.',
  status: 202,
  otherStatuses: { 200: 'The dry run found no errors' },
  response: z.extend(Revision, {
    ...WithPlan,
    /** Set if the rollback only stops the canary. */
    stopsCanary: z.optional(z.boolean()),
    /** The history's number of the version that the rollback returns to. */
    targetRevision: z.optional(z.number()),
    /** Warnings, such as changed secrets and blocked versions. */
    notes: z.optional(Texts),
  }),
})

export const getBlueprintLog = endpoint({
  method: 'GET',
  path: '/blueprints/{name}/log',
  summary: 'Get the latest log lines of all instances; follow=true streams new lines',
  right: 'view',
  query: z.object({
    lines: z.optional(z.string()),
    follow: BooleanParameter,
    /** Earliest time of the lines to return, in milliseconds since the Unix epoch. */
    sinceMs: z.optional(z.coerce.number().check(z.gte(0))),
    slice: z.optional(z.string()),
    instance: z.optional(z.string()),
  }),
  response: { mediaType: JSON_LINES, schema: LogLine },
})

export const listInstances = endpoint({
  method: 'GET',
  path: '/instances',
  summary: 'List all instances in the cluster',
  right: 'administer',
  response: z.object({ instances: z.array(Instance) }),
})
