/**
 * Tracks the secret versions that each revision pins. Only a current version can be newly pinned,
 * so an old value that no revision uses is never needed again.
 */
import { sha256Hex } from '../../base/hash.ts'
import { ownValue } from '../../base/own-value.ts'
import type { ControlPrecondition } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { SliceSpec } from '../blueprint/index.ts'
import type { PlatformRefusal } from '../refusal.ts'
import {
  type BlueprintRecord,
  type DeployedSlice,
  type Deployment,
  type Records,
  SECRETS,
  versionsIn,
} from '../state/records.ts'
import { secretsIn } from './checks.ts'

type Secrets = Records['secrets']

/** Returns the key of a value in `Records.oldSecrets`. */
export function versionKey(name: string, version: number): string {
  return `${name}/${version}`
}

/** Returns the current versions of a slice's secrets, or undefined if it uses none. */
export function currentVersions(
  slice: SliceSpec,
  secrets: Secrets,
): DeployedSlice['secretVersions'] {
  const versions = secretsIn(slice).flatMap(({ secret }) => {
    const version = secrets.get(secret)?.record.changedMs
    return version === undefined ? [] : [[secret, version] as const]
  })
  return versions.length === 0 ? undefined : Object.fromEntries(versions)
}

/**
 * Returns the secret values for a slice's instances, with pinned old versions in place of the
 * current values.
 */
export function secretsFor(
  { secretVersions = {} }: DeployedSlice,
  { secrets, oldSecrets }: Pick<Records, 'secrets' | 'oldSecrets'>,
): Secrets {
  const values = new Map(secrets)
  for (const [name, version] of Object.entries(secretVersions)) {
    const old = oldSecrets.get(versionKey(name, version))
    if (old !== undefined) values.set(name, old)
  }
  return values
}

type Pin = {
  readonly secret: string
  readonly version: number
  readonly blueprint: string
  readonly revision: number
}

/** Lists the secret versions that the revisions of a blueprint use. */
export function pinsIn(record: BlueprintRecord | undefined): readonly Pin[] {
  const revisions = record === undefined ? [] : versionsIn(record)
  const pins = revisions.flatMap(({ name: blueprint, revision, slices }) =>
    slices
      .flatMap(({ secretVersions = {} }) => Object.entries(secretVersions))
      .map(([secret, version]) => ({ secret, version, blueprint, revision })),
  )
  return [...new Map(pins.map((pin) => [JSON.stringify(pin), pin])).values()]
}

/**
 * Returns the write preconditions which ensure that every newly pinned secret version is still
 * current.
 */
export function pinConditions(
  before: BlueprintRecord | undefined,
  after: BlueprintRecord | undefined,
  secrets: Secrets,
): Result<readonly ControlPrecondition[], PlatformRefusal> {
  const pinned = new Set(pinsIn(before).map(({ secret, version }) => versionKey(secret, version)))
  const conditions = new Map<string, ControlPrecondition>()
  for (const { secret, version } of pinsIn(after)) {
    if (pinned.has(versionKey(secret, version))) continue
    const current = secrets.get(secret)
    if (current?.record.changedMs !== version) {
      const detail = `the secret "${secret}" was changed by another request at the same time`
      return err({ kind: 'conflict', detail, next: 'Run the command again.' })
    }
    conditions.set(secret, { key: SECRETS + secret, revision: current.revision })
  }
  return ok([...conditions.values()])
}

/** Reports whether a revision from before 0.6.0, which pins no versions, uses the secret. */
export function usesUnpinned(record: BlueprintRecord, name: string): boolean {
  return versionsIn(record)
    .flatMap(({ slices }) => slices.filter((slice) => slice.secretVersions === undefined))
    .some((slice) => secretsIn(slice).some(({ secret }) => secret === name))
}

/** Pins the current secrets in revisions from before 0.6.0. Their builds stay the same. */
export function withPins(record: BlueprintRecord, secrets: Secrets): BlueprintRecord {
  const pin = (version: Deployment): Deployment => ({
    ...version,
    slices: version.slices.map((slice) => ({
      ...slice,
      secretVersions: slice.secretVersions ?? currentVersions(slice, secrets),
    })),
  })
  const { desired, good, canary } = record
  return {
    ...record,
    desired: pin(desired),
    good: good && pin(good),
    canary: canary && { ...canary, version: pin(canary.version) },
  }
}

/**
 * Pins the current secret versions in a slice of a past revision. Also returns the names of the
 * secrets that have changed since that revision.
 */
export function withCurrentSecrets(
  slice: DeployedSlice,
  appliedMs: number,
  secrets: Secrets,
): { readonly slice: DeployedSlice; readonly changed: readonly string[] } {
  const secretVersions = currentVersions(slice, secrets)
  const changed = Object.entries(secretVersions ?? {}).flatMap(([name, version]) => {
    const pinned = ownValue(slice.secretVersions ?? {}, name)
    // A version is the time of the secret's change, so it can be compared with `appliedMs`.
    const hasChanged = pinned === undefined ? version > appliedMs : version !== pinned
    return hasChanged ? name : []
  })
  if (changed.length === 0) return { slice: { ...slice, secretVersions }, changed }
  // Derive a new build, because instances of the past build may still be running with the old
  // values.
  const digest = sha256Hex(JSON.stringify([slice.build, secretVersions]))
  const build = digest.slice(0, slice.build.length)
  return { slice: { ...slice, secretVersions, build }, changed }
}
