import * as z from 'zod'
import { parseSliceArtifact } from '../../slice/index.ts'
import { NAME, NAME_RULE, sliceNameOf } from './artifact.ts'
import { INSTANCES_MAX, readAutoscaling } from './autoscaling.ts'
import type { Fault } from './fault.ts'
import { Bytes, Duration } from './quantities.ts'
import { secretsBelow } from './secret.ts'
import { DEFAULT_STOP_TIMEOUT_MS, keyOf, type SliceSpec } from './slice-spec.ts'

/** Maximum additional ports. Each uses a port of the machine for every instance. */
const PORTS_MAX = 8

const DEFAULT_MEMORY = '512MB'
/**
 * Default start timeout. A large Spring Boot service takes half a minute to start on a small
 * machine.
 */
const DEFAULT_START_TIMEOUT = '2m'

/**
 * Maximum stop timeout. A rollout waits for stopping instances, so a hanging instance must not
 * block it for days.
 */
const STOP_TIMEOUT_MS_MAX = 3_600_000
const StopTimeout = Duration.check(
  z.refine((ms) => ms <= STOP_TIMEOUT_MS_MAX, 'must be at most "1h"'),
)

const INSTANCES_RULE = `must be a whole number from 0 to ${INSTANCES_MAX}`
const Instances = z.int(INSTANCES_RULE).min(0, INSTANCES_RULE).max(INSTANCES_MAX, INSTANCES_RULE)

/** A string, number or boolean, converted to the string that the program receives. */
const Text = z
  .union([z.string(), z.number(), z.boolean()], 'must be text')
  .transform(String)
  .refine((text) => !text.includes('\0'), 'must not contain a NUL character')

const VariableName = z
  .string()
  .regex(/^[A-Za-z_]\w*$/, 'a variable name may contain only letters, digits and _')

export const Variables = z.record(VariableName, Text)

const PORT_NAME_RULE = 'must be a name of lowercase letters and digits, such as "admin"'
const PortName = z.string(PORT_NAME_RULE).regex(/^[a-z][a-z0-9]{0,19}$/, PORT_NAME_RULE)

/** A file or folder name other than `.` and `..`, without backslashes or control characters. */
const PATH_SEGMENT = /^(?!\.\.?$)[^\\\p{Cc}]{1,200}$/u

const FilePath = z
  .string()
  .refine(
    (path) => path.split('/').every((segment) => PATH_SEGMENT.test(segment)),
    'must be a path inside the working directory, such as "config/application.yml"',
  )

const HEALTH = /^(?:([a-z][a-z0-9]*):)?(\/.*)$/s
const HEALTH_RULE = 'must be a path such as "/health", or "admin:/health" to use a named port'
const METRICS = /^(?:([a-z][a-z0-9]*):)?(\/[\x21-\x7e]*)$/
const METRICS_RULE = 'must be a path such as "/metrics", or "admin:/metrics" to use a named port'
const CLASSPATH_RULE =
  'must be "pom", or a file in the jar that lists its dependencies, such as "gradle.lockfile"'
const Flag = z.boolean('must be true or false')

const Settings = z.strictObject({
  /** The coordinates, if the table's key is a name, as in `[slices.worker]`. */
  artifact: z.string('must be coordinates such as "com.acme:shop:1.0"').optional(),
  /**
   * The instance count: a number from 0 to 100, or a range for autoscaling. Instances are spread
   * over zones and nodes.
   */
  instances: z.union([Instances, z.record(z.string(), z.unknown())], INSTANCES_RULE).default(1),
  /** The memory limit per instance, including child processes. Placement reserves this amount. */
  memory: z.prefault(Bytes, DEFAULT_MEMORY),
  /**
   * A path that returns 2xx or 3xx when the instance is healthy, such as `"/health"` or
   * `"admin:/health"`. Without it, an open port is enough.
   */
  health: z.string().regex(HEALTH, HEALTH_RULE).optional(),
  /**
   * The path of the instance's Prometheus metrics, such as `"/actuator/prometheus"` or
   * `"admin:/metrics"`. Prometheus scrapes it through the node.
   */
  metrics: z.string(METRICS_RULE).regex(METRICS, METRICS_RULE).optional(),
  /** The time that an instance has to become healthy before it is restarted. */
  startTimeout: z.prefault(Duration, DEFAULT_START_TIMEOUT),
  /** The shutdown grace period, from SIGTERM to SIGKILL; 10 seconds by default. */
  stopTimeout: z.optional(StopTimeout),
  /**
   * The Java version, such as `21`. By default, `apply` chooses a version that all nodes have, and
   * later revisions keep it.
   */
  java: z.int('must be a Java version number, such as 21').min(8).optional(),
  /**
   * The source of a thin jar's dependencies: `"pom"`, or a list in the jar, such as
   * `"gradle.lockfile"`.
   */
  classpath: z
    .string(CLASSPATH_RULE)
    .regex(/^[\w.][\w./+-]{0,199}$/, CLASSPATH_RULE)
    .optional(),
  /** Environment variables. The value `secret:<name>` refers to a secret. */
  env: Variables.default({}),
  /**
   * Command-line arguments. `{port}` and `{port:<name>}` are replaced by port numbers here, in
   * `env` and in `files`.
   */
  args: z.array(Text).default([]),
  /** Files to write to the working directory before each start, keyed by path. */
  files: z
    .record(
      FilePath,
      z.string(
        'must be a string with the file content. Quote a file name that contains a dot. Without quotes, TOML reads the name as a nested table',
      ),
    )
    .default({}),
  /** Set to `false` for a worker that opens no port. A worker is healthy while it runs. */
  port: z
    .boolean(
      'must be true or false, because Aether assigns the port number. Set port = false if the program opens no port',
    )
    .default(true),
  /** The names of up to eight additional ports. */
  ports: z.array(PortName).max(PORTS_MAX, `must list at most ${PORTS_MAX} names`).default([]),
  /**
   * A table that is passed to the slice as its configuration. It can contain secrets at any depth.
   */
  config: z.record(z.string(), z.unknown()).default({}),
  /** Never runs two instances at a time, not even during an update or a network partition. */
  singleton: Flag.default(false),
  /** Gives each instance a persistent directory, in `DATA_DIR`. */
  data: Flag.default(false),
  /** Set to `false` to leave the data directories out of backups. They are empty after a restore. */
  backup: Flag.default(true),
  /** Keeps each client on one instance, by the cookie `aether_<blueprint>_<slice>`. */
  sticky: Flag.default(false),
})

/** An entry of `[slices]`. A bare number is the instance count. */
export const SliceSettings = z.preprocess(
  (value) => (typeof value === 'number' ? { instances: value } : value),
  Settings,
)

/**
 * Returns a slice's name: its key if `artifact` is set, and otherwise a name derived from the
 * artifactId in the key.
 */
function nameOf(key: string, artifact: string | undefined): string | Fault {
  const path = ['slices', key]
  const coordinates = artifact ?? key
  const derived = sliceNameOf(parseSliceArtifact(coordinates)?.artifactId ?? '')
  if (derived === '') {
    const detail = `"${coordinates}" is not "groupId:artifactId:version" with an optional ":classifier"`
    if (artifact !== undefined) return { path: [...path, 'artifact'], detail }
    return {
      path,
      detail: NAME.test(key)
        ? `${detail}; if "${key}" is the slice name, add artifact = "…"`
        : detail,
    }
  }
  if (artifact === undefined) return derived
  if (NAME.test(key)) return key
  return {
    path,
    detail: `invalid slice name "${key}": a name must have ${NAME_RULE}. A slice with the "artifact" setting takes its name from its TOML table header`,
  }
}

/** Builds the spec for the entry `key` of `[slices]`. */
export function sliceOf(
  key: string,
  settings: z.output<typeof Settings>,
  routeHost: string | undefined,
): SliceSpec | Fault {
  const { artifact, instances, stopTimeout } = settings
  const name = nameOf(key, artifact)
  if (typeof name !== 'string') return name
  const scale = readScale(key, instances)
  if ('detail' in scale) return scale
  const [, healthPort, health] = HEALTH.exec(settings.health ?? '') ?? []
  const [, metricsPort, metricsPath] = METRICS.exec(settings.metrics ?? '') ?? []
  // The build is a digest of this object's JSON. To keep existing builds stable, do not reorder the
  // keys, and leave new keys undefined when they are unused.
  return {
    name,
    artifact: artifact ?? key,
    instances: scale.instances,
    autoscaling: scale.autoscaling,
    memoryBytes: settings.memory,
    startTimeoutMs: settings.startTimeout,
    isSingleton: settings.singleton,
    hasData: settings.data,
    isSticky: trueOrUndefined(settings.sticky),
    health,
    java: settings.java,
    env: settings.env,
    args: settings.args,
    config: settings.config,
    files: Object.keys(settings.files).length > 0 ? settings.files : undefined,
    ports: settings.ports.length > 0 ? [...new Set(settings.ports)] : undefined,
    healthPort,
    isWorker: trueOrUndefined(!settings.port),
    classpath: settings.classpath,
    hasConfigSecrets: trueOrUndefined(secretsBelow(settings.config, []).length > 0),
    isNamed: trueOrUndefined(artifact !== undefined),
    stopTimeoutMs: stopTimeout === DEFAULT_STOP_TIMEOUT_MS ? undefined : stopTimeout,
    routeHost,
    metrics: metricsPath === undefined ? undefined : { path: metricsPath, port: metricsPort },
    skipsBackup: trueOrUndefined(!settings.backup),
  }
}

/** Parses a slice's `instances`, which is a fixed count or a range for autoscaling. */
function readScale(
  key: string,
  instances: number | object,
): Pick<SliceSpec, 'instances' | 'autoscaling'> | Fault {
  if (typeof instances === 'number') return { instances }
  const autoscaling = readAutoscaling(instances, ['slices', key, 'instances'])
  if ('detail' in autoscaling) return autoscaling
  return { instances: autoscaling.min, autoscaling }
}

function trueOrUndefined(flag: boolean): true | undefined {
  return flag ? true : undefined
}

/** Returns an error for each contradiction between a slice's settings. */
export function contradictionsIn(slice: SliceSpec): readonly Fault[] {
  const { instances, health, healthPort, metrics, ports = [], files = {} } = slice
  const faults: Fault[] = []
  const addFault = (detail: string, ...path: string[]) => {
    faults.push({ path: ['slices', keyOf(slice), ...path], detail })
  }
  const checkPort = (name: string, ...path: string[]) => {
    if (ports.includes(name)) return
    const list = JSON.stringify([...ports, name]).replaceAll(',', ', ')
    const detail = `there is no port "${name}": add it with ports = ${list}`
    faults.push({ path: ['slices', keyOf(slice), ...path], detail, kind: 'unknown-port' })
  }
  if (slice.isSingleton && instances > 1) {
    addFault(`a singleton can have only one instance, not ${instances}`, 'instances')
  }
  if (slice.autoscaling !== undefined && (slice.isSingleton || slice.hasData)) {
    const sliceKind = slice.isSingleton ? 'a singleton' : 'a slice with data = true'
    addFault(`${sliceKind} needs a fixed number of instances, not a range`, 'instances')
  }
  if (slice.skipsBackup && !slice.hasData) addFault('backup = false needs data = true', 'backup')
  if (healthPort !== undefined) checkPort(healthPort, 'health')
  else if (slice.isWorker && health !== undefined) {
    addFault(`the health check ${health} needs a port, but port = false is set`, 'health')
  }
  if (metrics?.port !== undefined) checkPort(metrics.port, 'metrics')
  else if (slice.isWorker && metrics !== undefined) {
    const fix = `add ports = ["admin"], and write "admin:${metrics.path}"`
    addFault(`the metrics path needs a port, but port = false is set: ${fix}`, 'metrics')
  }
  for (const [key, texts] of Object.entries({ env: slice.env, args: slice.args, files })) {
    for (const [entryKey, text] of Object.entries(texts)) {
      for (const [, name = ''] of text.matchAll(NAMED_PORT)) checkPort(name, key, entryKey)
    }
  }
  for (const path of Object.keys(files)) {
    const nestedPath = Object.keys(files).find((other) => other.startsWith(`${path}/`))
    if (nestedPath !== undefined)
      addFault(
        `${path} cannot be both a file and the folder that contains ${nestedPath}`,
        'files',
        path,
      )
  }
  return faults
}

/**
 * Matches a placeholder such as `{port:admin}`, which the runner replaces. Does not match the
 * program's own syntax, such as `${port:8080}`.
 */
export const NAMED_PORT = /(?<![${])\{port:([a-z][a-z0-9]*)\}/g
