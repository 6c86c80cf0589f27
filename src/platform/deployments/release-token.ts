/** Decides which changes to a blueprint a `release` token may apply. */
import { isDeepStrictEqual } from 'node:util'
import { type Blueprint, type Route, routeText, type SliceSpec } from '../blueprint/index.ts'
import type { Deployment } from '../state/records.ts'
import { type Author, secretsIn } from './checks.ts'

/** Who may change a field. */
type Rule<Owner> =
  | 'free'
  /** Every change needs an administrator. The text names the setting in the error. */
  | { readonly fixed: string }
  /** Lists what the field gives access to. Adding to that list needs an administrator. */
  | { readonly reaches: (owner: Owner) => readonly string[] }

/** A rule for every field, so that a new field does not compile until it has one. */
type Rules<Owner> = Readonly<Record<keyof Owner, Rule<Owner>>>

export const BLUEPRINT_RULES: Rules<Blueprint> = {
  name: { fixed: 'the name' },
  environment: { fixed: 'the environment or route_host' },
  routeHost: { fixed: 'the environment or route_host' },
  // `SLICE_RULES` covers the fields of each slice.
  slices: { reaches: ({ slices }) => slices.map(describeSlice) },
  // A service runs on every node, and so affects other blueprints.
  requires: { reaches: ({ requires }) => requires.map(({ service }) => service) },
  routes: { reaches: ({ routes }) => routes.map(describeRoute) },
  minHealthyMs: 'free',
  beforeRollout: { fixed: 'the [before_rollout] section' },
  caches: { fixed: 'the [caches] section' },
  services: { fixed: 'the [services] section' },
}

export const SLICE_RULES: Rules<SliceSpec> = {
  name: { reaches: (slice) => [describeSlice(slice)] },
  artifact: { reaches: (slice) => [describeSlice(slice)] },
  env: { reaches: textSecretsOf },
  config: { reaches: textSecretsOf },
  hasConfigSecrets: { reaches: textSecretsOf },
  files: { fixed: 'the "files" or "ports" setting' },
  ports: { fixed: 'the "files" or "ports" setting' },
  // Every `read` token can fetch the metrics path.
  metrics: { fixed: 'the "metrics" setting' },
  routeHost: { fixed: 'the route_host' },
  isNamed: 'free',
  instances: 'free',
  autoscaling: 'free',
  memoryBytes: 'free',
  health: 'free',
  healthPort: 'free',
  startTimeoutMs: 'free',
  stopTimeoutMs: 'free',
  java: 'free',
  classpath: 'free',
  args: 'free',
  isWorker: 'free',
  isSingleton: 'free',
  hasData: 'free',
  isSticky: 'free',
}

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
  const { name, slices } = blueprint
  if (releases !== name)
    return `the token '${by}' can only update the blueprint ${releases}, not ${name}`
  if (current === undefined)
    return `${name} is a new blueprint: an administrator has to apply it first`
  const [change] = [
    ...forbiddenChanges(BLUEPRINT_RULES, blueprint, [current]),
    ...slices.flatMap((slice) => forbiddenChanges(SLICE_RULES, slice, current.slices)),
  ]
  return change && `the token cannot ${change}: an administrator must apply this change`
}

/**
 * Describes the changes that break a rule. `next` must keep the fixed fields of its namesake in
 * `current`, and may reach whatever any entry of `current` reaches.
 */
function forbiddenChanges<Owner extends { readonly name: string }>(
  rules: Rules<Owner>,
  next: Owner,
  current: readonly Owner[],
): readonly string[] {
  const previous = current.find(({ name }) => name === next.name)
  return (Object.keys(rules) as (keyof Owner)[]).flatMap((field) => {
    const rule: Rule<Owner> = rules[field]
    if (rule === 'free') return []
    if ('fixed' in rule) {
      const isSame = isDeepStrictEqual(asStored(next[field]), asStored(previous?.[field]))
      return isSame ? [] : `change ${rule.fixed} of ${next.name}`
    }
    const reached = new Set(current.flatMap(rule.reaches))
    const added = rule.reaches(next).filter((target) => !reached.has(target))
    return added.map((target) => `add ${target} to ${next.name}`)
  })
}

/** Converts a value as storing it does, which drops undefined fields. */
function asStored(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value ?? null))
}

/** Returns the secrets that a slice uses in `env` or `config`. */
function textSecretsOf(slice: SliceSpec): readonly string[] {
  return secretsIn(slice)
    .filter(({ setting }) => setting !== 'files')
    .map(({ secret }) => `secret:${secret}`)
}

/** Describes a whole route, so that only equal routes have the same description. */
function describeRoute(route: Route): string {
  const { method, host, path, slice, call, keepsPrefix, skipsRewrite, ...undescribed } = route
  undescribed satisfies Record<string, never>
  const target = call ? `${slice}:${call.method}(${call.parameters.join(', ')})` : slice
  const options = [keepsPrefix && 'keep_prefix', skipsRewrite && 'rewrite = false'].filter(Boolean)
  return [`${routeText({ method, host, path })} = "${target}"`, ...options].join(' with ')
}

/** Describes a slice without its version and classifier, which a release changes. */
function describeSlice({ name, artifact }: SliceSpec): string {
  return `${artifact.split(':', 2).join(':')} as ${name}`
}
