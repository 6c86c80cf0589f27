import * as z from 'zod'
import { NAME, NAME_RULE, sliceNameOf } from './artifact.ts'
import { type CacheConfigs, readCaches } from './caches.ts'
import type { Fault } from './fault.ts'
import { DurationOrZero } from './quantities.ts'
import { type Route, RouteSettings, routeOf } from './route.ts'
import { patternOf, routeKey } from './route-pattern.ts'
import { contradictionsIn, SliceSettings, sliceOf } from './slice.ts'
import { keyOf, type SliceSpec } from './slice-spec.ts'

/** The applications that a TOML file describes. */
export type Blueprint = {
  readonly name: string
  /** The scope of short call names; undefined for the default environment. */
  readonly environment?: string | undefined
  /** The host of routes that specify none. It is already applied to `routes` and `slices`. */
  readonly routeHost?: string | undefined
  /** Infrastructure services that have to run first. */
  readonly requires: readonly Requirement[]
  readonly slices: readonly SliceSpec[]
  readonly routes: readonly Route[]
  /** How long instances stay healthy before this version is good; see `minHealthyMsOf`. */
  readonly minHealthyMs?: number | undefined
  /** What `[caches]` sets. */
  readonly caches?: CacheConfigs | undefined
  /** What `[services.<name>]` sets, as written. The descriptor of the service says what it may. */
  readonly services?: Readonly<Record<string, Readonly<Record<string, unknown>>>> | undefined
}

/** What a service gets from the sections that blueprints have for it by name: `[caches]`. */
export function builtInSettingsFor(
  { caches }: Pick<Blueprint, 'caches'>,
  service: string,
  revisions: object,
): object {
  return service === 'caching' ? { caches, revisions } : {}
}

/** The blueprint's `min_healthy_time`, or the default. */
export function minHealthyMsOf({ minHealthyMs }: Pick<Blueprint, 'minHealthyMs'>): number {
  return minHealthyMs ?? DEFAULT_MIN_HEALTHY_MS
}

export type Requirement = {
  readonly service: string
  /**
   * A range of versions in npm's syntax. The running service has to match it, and is never replaced
   * for it.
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

/** Programs that fail after opening their port mostly do so within a second or two. */
const DEFAULT_MIN_HEALTHY_MS = 5_000

const File = z.strictObject({
  blueprint: z.strictObject({
    /** Required. The blueprint name, made of lowercase letters, digits and dashes. */
    name: z.string().regex(NAME, `must have ${NAME_RULE}`),
    /** Such as `"staging"`. Calls by short name reach only slices of the same environment. */
    environment: z.string().regex(NAME, `must have ${NAME_RULE}`).default(DEFAULT_ENVIRONMENT),
    /** The host of all its routes that specify none, self-registered routes included. */
    routeHost: RouteHost.optional(),
    /** Required services. `"caching@^1.2"` also constrains the version. */
    requires: z.array(z.string()).default([]),
    /**
     * How long new instances must stay healthy before old instances are stopped; 5 seconds by
     * default.
     */
    minHealthyTime: z.optional(DurationOrZero),
  }),
  slices: z.record(z.string(), SliceSettings),
  routing: z.record(z.string(), RouteSettings).default({}),
  caches: z.record(z.string(), z.unknown()).default({}),
  services: z.record(z.string(), z.record(z.string(), z.unknown())).optional(),
})

export { File as BlueprintFile }

/** All faults in the tables of a file, and the blueprint as far as it is sound. */
export function readBlueprint(file: z.output<typeof File>): {
  readonly blueprint: Blueprint
  readonly faults: readonly Fault[]
} {
  const { name, environment, routeHost, requires, minHealthyTime } = file.blueprint
  const slices = Object.entries(file.slices).map(([key, given]) => sliceOf(key, given, routeHost))
  const sound = slices.filter(isSound)
  const routes = Object.entries(file.routing).map(([key, target]) =>
    routeTo(key, target, file, sound),
  )
  const requirements = requires.map((text, at) => requirementOf(text, at))
  const hasCaching = requirements.some((it) => isSound(it) && it.service === 'caching')
  const { caches, faults: cacheFaults } = readCaches(file.caches, hasCaching)
  const faults = [
    ...cacheFaults,
    ...unrequired(file.services, requirements),
    ...slices,
    ...sound.flatMap(contradictionsIn),
    ...routes,
    ...requirements,
    ...twice(slices),
    ...shared(file.routing, routes),
  ].filter(isFault)
  const blueprint = {
    name,
    environment: environment === DEFAULT_ENVIRONMENT ? undefined : environment,
    routeHost,
    requires: requirements.filter(isSound),
    slices: sound,
    routes: routes.filter(isSound),
    minHealthyMs: minHealthyTime,
    caches,
    services: file.services,
  }
  return { blueprint, faults }
}

function unrequired(tables: object = {}, requires: readonly (Requirement | Fault)[]): Fault[] {
  return Object.keys(tables)
    .filter((name) => !requires.some((it) => isSound(it) && it.service === name))
    .map((name) => ({
      path: ['services', name],
      detail: `[services.${name}] needs requires = ["${name}"] in [blueprint]`,
    }))
}

/** A line of `[routing]`, which may name its slice by the artifactId as it is. */
function routeTo(
  key: string,
  target: z.output<typeof RouteSettings>,
  file: z.output<typeof File>,
  slices: readonly SliceSpec[],
): Route | Fault {
  const artifactIds = Object.keys(file.slices).map((slice) => slice.split(':')[1] ?? slice)
  const named = target.slice.replace(/^[^:]*/, (id) =>
    artifactIds.includes(id) ? sliceNameOf(id) : id,
  )
  const route = routeOf(key, { ...target, slice: named }, artifactIds.map(sliceNameOf))
  if (isFault(route)) return route
  const isToWorker = slices.some((it) => it.name === route.slice && it.isWorker)
  if (!isToWorker) return { ...route, host: route.host ?? file.blueprint.routeHost }
  return {
    path: ['routing', key],
    detail: `${named} has port = false, so it cannot receive requests`,
  }
}

function isFault(value: object): value is Fault {
  return 'detail' in value
}

function isSound<T extends object>(value: T | Fault): value is T {
  return !isFault(value)
}

/** Rejects slices with the same name, since routes and calls could not tell them apart. */
function twice(slices: readonly (SliceSpec | Fault)[]): Fault[] {
  const seen = new Map<string, string>()
  return slices.flatMap((slice) => {
    if (isFault(slice)) return []
    const first = seen.get(slice.name)
    seen.set(slice.name, keyOf(slice))
    if (first === undefined) return []
    const fix = `rename one of the slices. For example, write [slices.worker] and set artifact = "${slice.artifact}"`
    return [
      { path: ['slices', keyOf(slice)], detail: `${first} is also named ${slice.name}: ${fix}` },
    ]
  })
}

/** Two lines can mean the same requests. */
function shared(table: object, routes: readonly (Route | Fault)[]): Fault[] {
  const seen = new Map<string, string>()
  return Object.keys(table).flatMap((written, at) => {
    const route = routes[at]
    if (route === undefined || isFault(route)) return []
    const key = routeKey(route)
    const first = seen.get(key)
    seen.set(key, written)
    if (first === undefined) return []
    return [{ path: ['routing', written], detail: `"${first}" matches the same requests` }]
  })
}

/** `caching` or `caching@^1.2`. */
function requirementOf(text: string, at: number): Requirement | Fault {
  const [service = '', range] = text.split('@', 2)
  if (NAME.test(service)) return { service, range }
  return {
    path: ['blueprint', 'requires', String(at)],
    detail: `"${text}" is not a valid service: write "http-routing", or "caching@^1.2" with a range`,
  }
}
