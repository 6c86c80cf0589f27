import { type Blueprint, type Route, routeText, type SliceSpec } from '../blueprint/index.ts'
import type { Deployment } from '../state/records.ts'
import { type Author, secretsIn } from './checks.ts'

/**
 * Returns the reason why a `release` token may not make this change, or undefined if the change is
 * allowed.
 */
export function releaseTokenViolation(
  blueprint: Blueprint,
  { by, releases }: Author,
  current: Deployment | undefined,
): string | undefined {
  if (releases === undefined) return undefined
  const { name, environment, routeHost, slices, caches, services, beforeRollout } = blueprint
  if (releases !== name)
    return `the token '${by}' can only update the blueprint ${releases}, not ${name}`
  if (current === undefined)
    return `${name} is a new blueprint: an administrator has to apply it first`
  if (environment !== current.environment || routeHost !== current.routeHost) {
    return `the token cannot change the environment or route_host of ${name}: an administrator must apply this change`
  }
  const added = findAddition(blueprint, current)
  if (added !== undefined) {
    return `the token cannot add ${added} to ${name}: an administrator must apply this change`
  }
  if (JSON.stringify(caches) !== JSON.stringify(current.caches)) {
    return `the token cannot change the [caches] section of ${name}: an administrator must apply this change`
  }
  if (JSON.stringify(services) !== JSON.stringify(current.services)) {
    return `the token cannot change the [services] section of ${name}: an administrator must apply this change`
  }
  if (JSON.stringify(beforeRollout) !== JSON.stringify(current.beforeRollout)) {
    return `the token cannot change the [before_rollout] section of ${name}: an administrator must apply this change`
  }
  // Every `read` token can fetch the metrics path.
  const withNewMetrics = slices.find(({ name, metrics }) => {
    const old = current.slices.find((it) => it.name === name)
    return JSON.stringify(metrics) !== JSON.stringify(old?.metrics)
  })
  if (withNewMetrics !== undefined) {
    return `the token cannot change the "metrics" setting of ${withNewMetrics.name}: an administrator must apply this change`
  }
  const accessOf = (slice: SliceSpec | undefined) => JSON.stringify([slice?.files, slice?.ports])
  const changed = slices.find((slice) => {
    return accessOf(slice) !== accessOf(current.slices.find((old) => old.name === slice.name))
  })
  if (changed === undefined) return undefined
  return `the token cannot change the "files" or "ports" setting of ${changed.name}: an administrator must apply this change`
}

/** Describes the first secret, slice, service or route that `current` does not have. */
function findAddition(
  { slices, requires, routes }: Blueprint,
  current: Deployment,
): string | undefined {
  const currentSecrets = new Set(textSecretsOf(current.slices))
  const newSecret = textSecretsOf(slices).find((secret) => !currentSecrets.has(secret))
  if (newSecret !== undefined) return `secret:${newSecret}`

  const currentSlices = new Set(current.slices.map(withoutVersion))
  const newSlice = slices.find((slice) => !currentSlices.has(withoutVersion(slice)))
  if (newSlice !== undefined) return describeSlice(newSlice)

  // Services and routes affect other blueprints: a service runs on every node, and a route may
  // overlap another blueprint's route.
  const currentServices = new Set(current.requires.map(({ service }) => service))
  const newRequirement = requires.find(({ service }) => !currentServices.has(service))
  if (newRequirement !== undefined) return newRequirement.service

  const currentRoutes = new Set(current.routes.map(describeRoute))
  return routes.map(describeRoute).find((route) => !currentRoutes.has(route))
}

/** Returns the names of the secrets that the slices use in `env` or `config`. */
function textSecretsOf(slices: readonly SliceSpec[]): readonly string[] {
  return slices
    .flatMap(secretsIn)
    .filter(({ setting }) => setting !== 'files')
    .map(({ secret }) => secret)
}

/**
 * Describes a route's host and path together with its options, which determine the public paths of
 * a program and the scope of its cookies.
 */
function describeRoute({ host, path, keepsPrefix, skipsRewrite }: Route): string {
  const options = [keepsPrefix && 'keep_prefix', skipsRewrite && 'rewrite = false'].filter(Boolean)
  return [routeText({ host, path }), ...options].join(' with ')
}

function withoutVersion({ name, artifact }: SliceSpec): string {
  return [name, ...artifact.split(':', 2)].join(':')
}

function describeSlice({ name, artifact, isNamed }: SliceSpec): string {
  return isNamed ? `${artifact} as ${name}` : artifact
}
