/** Decides which changes to a blueprint a `release` token may apply. */
import { isDeepStrictEqual } from 'node:util'
import { sha256Hex } from '../../base/hash.ts'
import { type Blueprint, type Route, routeText, type SliceSpec } from '../blueprint/index.ts'
import type { BlueprintRecord, Deployment, Records } from '../state/records.ts'
import { approvalOf } from './approval.ts'
import { type Author, secretsIn } from './checks.ts'

/** Who may change a field. */
type Rule<Owner> =
  | 'free'
  /** An apply must have the value that an administrator last applied. */
  | 'approved'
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
  beforeRollout: 'approved',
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
  skipsBackup: { fixed: 'the "backup" setting' },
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

/** What a `release` token's changes are compared with. */
type Limits = Blueprint & Pick<Deployment, 'approvedTask'>

/** Returns the approved blueprint and the approved task, or undefined for a new blueprint. */
export function limitsOf(
  record: BlueprintRecord | undefined,
  records: Pick<Records, 'approvals'>,
): Limits | undefined {
  if (record === undefined) return undefined
  const { blueprint } = approvalOf(record.desired, records)
  return { ...blueprint, approvedTask: approvedTaskOf(record.desired) }
}

/**
 * Returns the reason why a `release` token may not make this change, or undefined if the change is
 * allowed. Rollbacks and promotions run no task, so their `[before_rollout]` does not matter.
 */
export function releaseTokenViolation(
  blueprint: Blueprint,
  { by, releases }: Author,
  limits: Limits | undefined,
  action: 'apply' | 'rollback' | 'promote' = 'apply',
): string | undefined {
  if (releases === undefined) return undefined
  const { name, slices } = blueprint
  if (releases !== name)
    return `the token '${by}' can only update the blueprint ${releases}, not ${name}`
  if (limits === undefined)
    return `${name} is a new blueprint: an administrator has to apply it first`
  if (action === 'apply' && taskDigestOf(blueprint) !== approvedTaskOf(limits)) {
    return `the token cannot change the [before_rollout] section of ${name} from the one that an administrator last applied: an administrator must apply this change`
  }
  const [change] = [
    ...forbiddenChanges(BLUEPRINT_RULES, blueprint, [limits]),
    ...slices.flatMap((slice) => forbiddenChanges(SLICE_RULES, slice, limits.slices)),
  ]
  return change && `the token cannot ${change}: an administrator must apply this change`
}

/** Returns the digest of the only `[before_rollout]` that a `release` token may apply. */
export function approvedTaskOf(current: Limits): string {
  return current.approvedTask ?? taskDigestOf(current)
}

/** Returns a digest of `[before_rollout]` that does not depend on the order of its keys. */
export function taskDigestOf({ beforeRollout }: Pick<Blueprint, 'beforeRollout'>): string {
  const keys = Object.keys({ ...beforeRollout, ...beforeRollout?.env }).sort()
  return sha256Hex(JSON.stringify(beforeRollout ?? null, keys))
}

/**
 * Records what an administrator has approved: the task, and the revision that was just written if
 * `author` is one. After a `release` token's change, the earlier revisions can register no further
 * takeovers, since it can make them the latest again while its own code still runs.
 */
export function withApprovals(
  record: BlueprintRecord,
  approvedTask: string,
  author: Author,
): BlueprintRecord {
  const { desired, good, canary } = record
  const { revision } = canary?.version ?? desired
  const mark = (version: Deployment): Deployment => {
    const isLatest = version.revision === revision
    if (isLatest && author.releases === undefined) {
      return { ...version, approvedTask, isByReleaseToken: undefined, approvedRevision: undefined }
    }
    let { isByReleaseToken } = version
    if (!isLatest && author.releases !== undefined) isByReleaseToken = true
    return { ...version, approvedTask, isByReleaseToken }
  }
  return {
    ...record,
    desired: mark(desired),
    good: good && mark(good),
    canary: canary && { ...canary, version: mark(canary.version) },
  }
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
    if (rule === 'free' || rule === 'approved') return []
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
