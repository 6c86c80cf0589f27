import * as z from 'zod'
import { parseBytes, parseDuration } from '../base/quantity.ts'
import { type Route, RouteSettings, routeOf } from './route.ts'
import { routeKey } from './route-pattern.ts'

/** The applications that a TOML file describes. */
export type Blueprint = {
  readonly name: string
  /** Infrastructure services that have to run first. */
  readonly requires: readonly Requirement[]
  readonly slices: readonly SliceWish[]
  readonly routes: readonly Route[]
  /** How long instances stay healthy before this version is good; see `minHealthyMsOf`. */
  readonly minHealthyMs?: number | undefined
}

/** The blueprint's `min_healthy_time`, or the default. */
export function minHealthyMsOf({ minHealthyMs }: Pick<Blueprint, 'minHealthyMs'>): number {
  return minHealthyMs ?? DEFAULT_MIN_HEALTHY_MS
}

export type Requirement = {
  readonly service: string
  /** A range of versions in npm's syntax. The running service has to match it, and is never replaced for it. */
  readonly range?: string | undefined
}

export type SliceWish = {
  /** The artifactId, by which routes and other slices name it. */
  readonly name: string
  /** `groupId:artifactId:version` */
  readonly artifact: string
  readonly instances: number
  /** The memory limit of one instance with all its child processes. */
  readonly memoryBytes: number
  /** A path that answers with 2xx or 3xx when the instance can take requests; undefined: when it accepts connections. */
  readonly health?: string | undefined
  readonly startTimeoutMs: number
  /** The version of Java to run it on; the newest if undefined. */
  readonly java?: number | undefined
  /** A value `secret:<name>` is replaced by the secret of that name. */
  readonly env: Readonly<Record<string, string>>
  readonly args: readonly string[]
  /** The configuration that a JavaScript slice gets. */
  readonly config: Readonly<Record<string, unknown>>
  readonly isSingleton: boolean
  /** Each instance gets a directory on its node that outlives it. */
  readonly hasData: boolean
  /** Sticky sessions: the router keeps each client on one instance. Not part of the build. */
  readonly isSticky?: true | undefined
}

/** A fault at `path` in the file, in a sentence that says what is allowed. */
export type Fault = { readonly path: readonly string[]; readonly detail: string }

/** Names end up in URLs, file names and environment variables. */
const NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/
const NAME_RULE = 'lowercase letters, digits and -, at most 40, with a letter or digit at both ends'

/** Far more than a machine runs, so that typing errors are refused. */
const INSTANCES_MAX = 100

const INSTANCES_RULE = `must be a whole number from 0 to ${INSTANCES_MAX}`

const DEFAULT_MEMORY = '512MB'
/** A large Spring Boot service takes half a minute on a small machine. */
const DEFAULT_START_TIMEOUT = '2m'

/** Programs that fail after opening their port mostly do so within a second or two. */
const DEFAULT_MIN_HEALTHY_MS = 5_000

const Instances = z.int(INSTANCES_RULE).min(0, INSTANCES_RULE).max(INSTANCES_MAX, INSTANCES_RULE)

const Bytes = z
  .union([z.string(), z.number()], 'must be an amount of memory such as "512MB"')
  .transform((given, context) => {
    const bytes = parseBytes(given)
    if (bytes !== undefined) return bytes
    context.addIssue('must be an amount of memory such as "512MB"')
    return z.NEVER
  })

function duration(parse: (given: string | number) => number | undefined) {
  const rule = 'must be a duration such as "30s"'
  return z.union([z.string(), z.number()], rule).transform((given, context) => {
    const ms = parse(given)
    if (ms !== undefined) return ms
    context.addIssue(rule)
    return z.NEVER
  })
}

const Duration = duration(parseDuration)
const DurationOrZero = duration((given) =>
  /^0\s*(m?s|m)?$/.test(String(given)) ? 0 : parseDuration(given),
)

/** Users write numbers and booleans for variables; the program gets them as text. */
const Text = z.union([z.string(), z.number(), z.boolean()], 'must be text').transform(String)

const Settings = z.strictObject({
  instances: Instances.default(1),
  memory: Bytes.prefault(DEFAULT_MEMORY),
  health: z.string().startsWith('/', 'must be a path such as "/health"').optional(),
  startTimeout: Duration.prefault(DEFAULT_START_TIMEOUT),
  java: z.int('must be the number of a Java version, such as 21').min(8).optional(),
  env: z
    .record(
      z.string().regex(/^[A-Za-z_]\w*$/, 'the name of a variable has letters, digits and _'),
      Text,
    )
    .default({}),
  args: z.array(Text).default([]),
  config: z.record(z.string(), z.unknown()).default({}),
  singleton: z.boolean('must be true or false').default(false),
  data: z.boolean('must be true or false').default(false),
  sticky: z.boolean('must be true or false').default(false),
})

/** A single number is the number of instances. */
const Slice = z.preprocess(
  (given) => (typeof given === 'number' ? { instances: given } : given),
  Settings,
)

const File = z.strictObject({
  blueprint: z.strictObject({
    name: z.string().regex(NAME, `must have ${NAME_RULE}`),
    requires: z.array(z.string()).default([]),
    minHealthyTime: DurationOrZero.optional(),
  }),
  slices: z.record(z.string(), Slice),
  routing: z.record(z.string(), RouteSettings).default({}),
})

export { File as BlueprintFile }

/** The blueprint in the tables of a file, or all their faults. */
export function readBlueprint(file: z.output<typeof File>): Blueprint | readonly Fault[] {
  const { name, requires, minHealthyTime } = file.blueprint
  const slices = Object.entries(file.slices).map(([key, given]) => sliceOf(key, given))
  const names = slices.flatMap((slice) => ('name' in slice ? slice.name : []))
  const routes = Object.entries(file.routing).map(([key, target]) => routeOf(key, target, names))
  const requirements = requires.map((text, at) => requirementOf(text, at))
  const faults = [
    ...slices,
    ...routes,
    ...requirements,
    ...twice(slices),
    ...shared(file.routing, routes),
  ].filter(isFault)
  if (faults.length > 0) return faults
  return {
    name,
    requires: requirements.filter(isSound),
    slices: slices.filter(isSound),
    routes: routes.filter(isSound),
    minHealthyMs: minHealthyTime,
  }
}

function isFault(value: object): value is Fault {
  return 'detail' in value
}

function isSound<T extends object>(value: T | Fault): value is T {
  return !isFault(value)
}

function sliceOf(key: string, settings: z.output<typeof Settings>): SliceWish | Fault {
  const path = ['slices', key]
  const [group = '', name = '', version = '', ...rest] = key.split(':')
  if (group === '' || version === '' || rest.length > 0) {
    return { path, detail: `"${key}" is not "groupId:artifactId:version"` }
  }
  if (!NAME.test(name)) {
    return { path, detail: `the artifactId "${name}" cannot name a slice: it takes ${NAME_RULE}` }
  }
  const { singleton, instances, memory, startTimeout, data, ...same } = settings
  if (singleton && instances > 1) {
    return {
      path: [...path, 'instances'],
      detail: `a singleton has one instance, not ${instances}`,
    }
  }
  return {
    name,
    artifact: key,
    instances,
    memoryBytes: memory,
    startTimeoutMs: startTimeout,
    isSingleton: singleton,
    hasData: data,
    isSticky: same.sticky || undefined,
    health: same.health,
    java: same.java,
    env: same.env,
    args: same.args,
    config: same.config,
  }
}

/** Two versions of a slice in one blueprint could not be told apart. */
function twice(slices: readonly (SliceWish | Fault)[]): Fault[] {
  const seen = new Map<string, string>()
  return slices.flatMap((slice) => {
    if (isFault(slice)) return []
    const first = seen.get(slice.name)
    seen.set(slice.name, slice.artifact)
    if (first === undefined) return []
    return [{ path: ['slices', slice.artifact], detail: `${first} has the same artifactId` }]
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
    return [{ path: ['routing', written], detail: `"${first}" takes the same requests` }]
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
