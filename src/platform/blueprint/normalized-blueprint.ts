import { isInternalHost } from '../../base/internal-host.ts'
import type { Autoscaling } from './autoscaling.ts'
import type { BeforeRollout } from './before-rollout.ts'
import { type Blueprint, isUncheckedWorker, minHealthyMsOf } from './blueprint.ts'
import type { CacheConfig, CacheConfigs } from './caches.ts'
import { type Route, routingKeyOf } from './route.ts'
import { DEFAULT_STOP_TIMEOUT_MS, keyOf, type SliceSpec } from './slice-spec.ts'

/**
 * Converts a blueprint back to equivalent TOML tables, with the defaults of its slices written out.
 */
export function normalizeBlueprint(blueprint: Blueprint): Readonly<Record<string, object>> {
  const { name, requires, slices, routes, caches, services } = blueprint
  // Workers without a health check have their own default, so no single value would be equivalent.
  const hasTwoDefaults = blueprint.minHealthyMs === undefined && slices.some(isUncheckedWorker)
  return {
    blueprint: {
      name,
      environment: blueprint.environment,
      route_host: blueprint.routeHost,
      requires: requires.map(({ service, range }) => (range ? `${service}@${range}` : service)),
      min_healthy_time: hasTwoDefaults ? undefined : durationText(minHealthyMsOf(blueprint)),
    },
    slices: Object.fromEntries(slices.map((slice) => [keyOf(slice), settingsOf(slice)])),
    ...(blueprint.beforeRollout && { before_rollout: taskSettingsOf(blueprint.beforeRollout) }),
    routing: Object.fromEntries(routes.map((route) => [routingKeyOf(route), targetOf(route)])),
    ...(caches && { caches: cacheTablesOf(caches) }),
    ...(services && { services }),
  }
}

function settingsOf(slice: SliceSpec): object {
  const { memoryBytes, health, healthPort, metrics, env, args, config } = slice
  return {
    artifact: slice.isNamed ? slice.artifact : undefined,
    instances: slice.autoscaling === undefined ? slice.instances : rangeOf(slice.autoscaling),
    memory: sizeText(memoryBytes),
    health: healthPort === undefined ? health : `${healthPort}:${health}`,
    metrics: metrics?.port === undefined ? metrics?.path : `${metrics.port}:${metrics.path}`,
    start_timeout: durationText(slice.startTimeoutMs),
    stop_timeout: durationText(slice.stopTimeoutMs ?? DEFAULT_STOP_TIMEOUT_MS),
    java: slice.java,
    classpath: slice.classpath,
    port: !slice.isWorker,
    ports: slice.ports,
    singleton: slice.isSingleton,
    data: slice.hasData,
    backup: slice.hasData ? !slice.skipsBackup : undefined,
    sticky: slice.isSticky === true,
    args: unlessEmpty(args),
    env: unlessEmpty(env),
    files: slice.files,
    config: unlessEmpty(config),
  }
}

function taskSettingsOf({ slice, args, env, timeoutMs }: BeforeRollout): object {
  return { slice, args, timeout: timeoutMs && durationText(timeoutMs), env }
}

function rangeOf(autoscaling: Autoscaling): object {
  return {
    min: autoscaling.min,
    max: autoscaling.max,
    cpu: autoscaling.cpuCores,
    requests: autoscaling.requests,
    warm_up: durationText(autoscaling.warmUpMs),
    cool_down: durationText(autoscaling.coolDownMs),
    load: autoscaling.load,
  }
}

function cacheTablesOf({ '*': databases = {}, ...named }: CacheConfigs): object {
  const tables = Object.entries(named).map(([name, config]) => [name, cacheSettingsOf(config)])
  return { ...cacheSettingsOf(databases), ...Object.fromEntries(tables) }
}

/**
 * Returns a cache's settings without defaults, since a slice may set whatever the blueprint omits.
 */
function cacheSettingsOf(config: CacheConfig): object {
  const { defaultTtlMs, bytesMax } = config
  return {
    replicas: config.replicas,
    write_quorum: config.writeQuorum,
    default_ttl: defaultTtlMs && durationText(defaultTtlMs),
    eviction: config.eviction,
    engine: config.engine,
    max_bytes: bytesMax && sizeText(bytesMax),
    max_entries: config.entriesMax,
    partitioned: config.partitioned,
  }
}

function sizeText(bytes: number): string | number {
  return bytes % MEGABYTE === 0 ? `${bytes / MEGABYTE}MB` : bytes
}

function targetOf({ host, slice, call, keepsPrefix, skipsRewrite }: Route): string | object {
  const target = call ? `${slice}:${call.method}(${call.parameters.join(', ')})` : slice
  const options = {
    keep_prefix: keepsPrefix,
    rewrite: skipsRewrite ? false : undefined,
    internal: isInternalHost(host) ? true : undefined,
  }
  const nonDefaults = Object.entries(options).filter(([, value]) => value !== undefined)
  if (nonDefaults.length === 0) return target
  return { slice: target, ...Object.fromEntries(nonDefaults) }
}

function durationText(ms: number): string {
  return ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`
}

function unlessEmpty(value: object): object | undefined {
  return Object.keys(value).length > 0 ? value : undefined
}

const MEGABYTE = 1_024 * 1_024
