import * as z from 'zod'
import { internalHostOf } from '../../base/internal-host.ts'
import { NAME, NAME_RULE, sliceNameOf } from './artifact.ts'
import { type BeforeRollout, BeforeRolloutSettings, beforeRolloutOf } from './before-rollout.ts'
import { type CacheConfigs, readCaches } from './caches.ts'
import type { Fault } from './fault.ts'
import { DurationOrZero } from './quantities.ts'
import { type Route, RouteSettings, routeOf } from './route.ts'
import { patternOf, routeKey } from './route-pattern.ts'
import { contradictionsIn, SliceSettings, sliceOf } from './slice.ts'
import { keyOf, type SliceSpec } from './slice-spec.ts'

/** An application, as described by its TOML file. */
export type Blueprint = {
  readonly name: string
  /** The scope of short call names; undefined for the default environment. */
  readonly environment?: string | undefined
  /** Default host for routes that specify none. It is already applied to `routes` and `slices`. */
  readonly routeHost?: string | undefined
  /** Infrastructure services that must be running first. */
  readonly requires: readonly Requirement[]
  readonly slices: readonly SliceSpec[]
  readonly routes: readonly Route[]
  /**
   * How long instances must stay healthy before this version counts as healthy; see
   * `minHealthyMsOf`.
   */
  readonly minHealthyMs?: number | undefined
  readonly beforeRollout?: BeforeRollout | undefined
  /** The settings from `[caches]`. */
  readonly caches?: CacheConfigs | undefined
  /** The raw `[services.<name>]` tables. Each service's descriptor defines the allowed settings. */
  readonly services?: Readonly<Record<string, Readonly<Record<string, unknown>>>> | undefined
}

/**
 * Returns a service's settings from built-in blueprint sections. Only `caching` has such a section,
 * `[caches]`.
 */
export function builtInSettingsFor(
  { caches }: Pick<Blueprint, 'caches'>,
  service: string,
  revisions: object,
): object {
  return service === 'caching' ? { caches, revisions } : {}
}

/** Returns the blueprint's `min_healthy_time`, or the default. */
export function minHealthyMsOf({ minHealthyMs }: Pick<Blueprint, 'minHealthyMs'>): number {
  return minHealthyMs ?? DEFAULT_MIN_HEALTHY_MS
}

/** Returns the `min_healthy_time` for a new worker without a health check. */
export function workerMinHealthyMsOf({ minHealthyMs }: Pick<Blueprint, 'minHealthyMs'>): number {
  return minHealthyMs ?? DEFAULT_WORKER_MIN_HEALTHY_MS
}

/** Reports whether the slice has `port = false` and no health check. */
export function isUncheckedWorker({ isWorker, health }: SliceSpec): boolean {
  return isWorker === true && health === undefined
}

export type Requirement = {
  readonly service: string
  /**
   * A version range in npm syntax. The running service must match it, and is never upgraded to
   * satisfy it.
   */
  readonly range?: string | undefined
}

const RouteHost = z.string().transform((host, context) => {
  const pattern = patternOf({ host, path: '/' })
  if (pattern.ok) return pattern.value.host
  context.addIssue('must be a host name without a port, such as "staging.shop.example"')
  return z.NEVER
})

export const DEFAULT_ENVIRONMENT = 'default'

/**
 * Default `min_healthy_time`. Most programs that fail after opening their port do so within a
 * second or two.
 */
const DEFAULT_MIN_HEALTHY_MS = 5_000

/**
 * Default `min_healthy_time` of a worker without a health check. Such a worker is healthy as soon
 * as it runs, so this time has to cover its whole start, including a database connection that times
 * out after 30 seconds.
 */
const DEFAULT_WORKER_MIN_HEALTHY_MS = 60_000

const File = z.strictObject({
  blueprint: z.strictObject({
    /** Required. The blueprint name, made of lowercase letters, digits and dashes. */
    name: z.string().regex(NAME, `must have ${NAME_RULE}`),
    /** Such as `"staging"`. Calls by short name reach only slices of the same environment. */
    environment: z.string().regex(NAME, `must have ${NAME_RULE}`).default(DEFAULT_ENVIRONMENT),
    /** The default host for routes that specify none, including self-registered routes. */
    routeHost: RouteHost.optional(),
    /** Required services. `"caching@^1.2"` also constrains the version. */
    requires: z.array(z.string()).default([]),
    /**
     * How long new instances must stay healthy before old instances are stopped. The default is 5
     * seconds, or 60 seconds for a worker without a health check.
     */
    minHealthyTime: z.optional(DurationOrZero),
  }),
  slices: z.record(z.string(), SliceSettings),
  beforeRollout: BeforeRolloutSettings.optional(),
  routing: z.record(z.string(), RouteSettings).default({}),
  caches: z.record(z.string(), z.unknown()).default({}),
  services: z.record(z.string(), z.record(z.string(), z.unknown())).optional(),
})

export { File as BlueprintFile }

/** Builds a blueprint from the file's tables. Returns the valid parts together with all errors. */
export function readBlueprint(file: z.output<typeof File>): {
  readonly blueprint: Blueprint
  readonly faults: readonly Fault[]
} {
  const { name, environment, routeHost, requires, minHealthyTime } = file.blueprint
  const slices = Object.entries(file.slices).map(([key, settings]) =>
    sliceOf(key, settings, routeHost),
  )
  const validSlices = slices.filter(isValid)
  const routingLines = Object.entries(file.routing).map(([key, target]) => ({
    key,
    route: readRoute(key, target, file, validSlices),
  }))
  const routes = routingLines.map(({ route }) => route)
  const requirements = requires.map((text, index) => parseRequirement(text, index))
  const hasCaching = requirements.some((it) => isValid(it) && it.service === 'caching')
  const { caches, faults: cacheFaults } = readCaches(file.caches, hasCaching)
  // Skip the task if a slice is invalid: the task may refer to that slice, which has its own error.
  const task =
    file.beforeRollout && slices.every(isValid)
      ? beforeRolloutOf(file.beforeRollout, validSlices)
      : undefined
  const results = [
    ...cacheFaults,
    ...(task ? [task] : []),
    ...unrequiredServiceFaults(file.services, requirements),
    ...slices,
    ...validSlices.flatMap(contradictionsIn),
    ...routes,
    ...requirements,
    ...duplicateSliceFaults(slices),
    ...duplicateRouteFaults(routingLines),
  ]
  const blueprint = {
    name,
    environment: environment === DEFAULT_ENVIRONMENT ? undefined : environment,
    routeHost,
    requires: requirements.filter(isValid),
    slices: validSlices,
    routes: routes.filter(isValid),
    minHealthyMs: minHealthyTime,
    beforeRollout: task && isValid(task) ? task : undefined,
    caches,
    services: file.services,
  }
  return { blueprint, faults: results.filter(isFault) }
}

function unrequiredServiceFaults(
  tables: object = {},
  requires: readonly (Requirement | Fault)[],
): Fault[] {
  return Object.keys(tables)
    .filter((name) => !requires.some((it) => isValid(it) && it.service === name))
    .map((name) => ({
      path: ['services', name],
      detail: `[services.${name}] needs requires = ["${name}"] in [blueprint]`,
    }))
}

/** Parses a line of `[routing]`, which may refer to its slice by name or by artifactId. */
function readRoute(
  key: string,
  target: z.output<typeof RouteSettings>,
  file: z.output<typeof File>,
  slices: readonly SliceSpec[],
): Route | Fault {
  const artifactIds = Object.keys(file.slices).map((slice) => slice.split(':')[1] ?? slice)
  const normalizedTarget = target.slice.replace(/^[^:]*/, (id) =>
    artifactIds.includes(id) ? sliceNameOf(id) : id,
  )
  const route = routeOf(key, { ...target, slice: normalizedTarget }, artifactIds.map(sliceNameOf))
  if (isFault(route)) return route
  const targetsWorker = slices.some((it) => it.name === route.slice && it.isWorker)
  const { environment, routeHost } = file.blueprint
  const host = target.internal ? internalHostOf(environment) : (route.host ?? routeHost)
  if (!targetsWorker) return { ...route, host }
  return {
    path: ['routing', key],
    detail: `${normalizedTarget} has port = false, so it cannot receive requests`,
  }
}

function isFault(value: object): value is Fault {
  return 'detail' in value
}

function isValid<T extends object>(value: T | Fault): value is T {
  return !isFault(value)
}

/**
 * Returns an error for each duplicate slice name, since routes and calls could not distinguish the
 * slices.
 */
function duplicateSliceFaults(slices: readonly (SliceSpec | Fault)[]): Fault[] {
  const seen = new Map<string, string>()
  return slices.flatMap((slice) => {
    if (isFault(slice)) return []
    const earlierKey = seen.get(slice.name)
    seen.set(slice.name, keyOf(slice))
    if (earlierKey === undefined) return []
    const fix = `rename one of the slices. For example, write [slices.worker] and set artifact = "${slice.artifact}"`
    return [
      {
        path: ['slices', keyOf(slice)],
        detail: `${earlierKey} is also named ${slice.name}: ${fix}`,
      },
    ]
  })
}

/** Returns an error for each route that matches the same requests as an earlier route. */
function duplicateRouteFaults(
  routingLines: readonly { readonly key: string; readonly route: Route | Fault }[],
): Fault[] {
  const seen = new Map<string, string>()
  return routingLines.flatMap(({ key: routingKey, route }) => {
    if (isFault(route)) return []
    const key = routeKey(route)
    const earlierKey = seen.get(key)
    seen.set(key, routingKey)
    if (earlierKey === undefined) return []
    return [{ path: ['routing', routingKey], detail: `"${earlierKey}" matches the same requests` }]
  })
}

/** Parses an entry of `requires`, such as `caching` or `caching@^1.2`. */
function parseRequirement(text: string, index: number): Requirement | Fault {
  const [service = '', range] = text.split('@', 2)
  if (NAME.test(service)) return { service, range }
  return {
    path: ['blueprint', 'requires', String(index)],
    detail: `"${text}" is not a valid service: write "http-routing", or "caching@^1.2" with a range`,
  }
}
