/**
 * Decides who owns a slice name that several blueprints of one environment use. A blueprint that
 * starts to use a name is ranked behind all current users, and the lowest rank owns the name.
 * Ranks are stored in each revision, so a failed rollout restores them.
 */
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  versionsIn,
} from '../state/records.ts'

type Blueprints = Records['blueprints']

/**
 * Returns the blueprint's rank for a slice name, or undefined if none of its revisions uses the
 * name in that environment.
 */
function rankOf(
  record: BlueprintRecord,
  name: string,
  environment: string | undefined,
): number | undefined {
  const version = versionsIn(record).find(
    (it) => it.environment === environment && it.slices.some((slice) => slice.name === name),
  )
  if (version === undefined) return undefined
  // Rank 0 is not stored.
  return version.nameRanks?.find((it) => it.name === name)?.rank ?? 0
}

/**
 * Assigns ranks to the slice names of a record that is about to replace its predecessor in
 * `blueprints`.
 */
export function withNameRanks(record: BlueprintRecord, blueprints: Blueprints): BlueprintRecord {
  const { desired, canary } = record
  return {
    ...record,
    desired: rankNames(desired, blueprints),
    canary: canary && { ...canary, version: rankNames(canary.version, blueprints) },
  }
}

function rankNames(version: Deployment, blueprints: Blueprints): Deployment {
  const { environment } = version
  const previous = blueprints.get(version.name)?.record
  const nameRanks = version.slices.flatMap(({ name }) => {
    const takenRanks = [...blueprints.values()].flatMap(
      ({ record }) => rankOf(record, name, environment) ?? [],
    )
    const existingRank = previous && rankOf(previous, name, environment)
    const nextRank = takenRanks.length === 0 ? 0 : Math.max(...takenRanks) + 1
    const rank = existingRank ?? nextRank
    return rank === 0 ? [] : { name, rank }
  })
  return { ...version, nameRanks: nameRanks.length > 0 ? nameRanks : undefined }
}

/**
 * Returns the blueprints that own a slice name in an environment. There are several only if they
 * were applied by 0.5.0 or earlier, which recorded no ranks.
 */
export function ownersOf(
  name: string,
  environment: string | undefined,
  blueprints: Blueprints,
): readonly string[] {
  const users = [...blueprints].flatMap(([blueprint, { record }]) => {
    if (record.desired.environment !== environment) return []
    const rank = rankOf(record, name, environment)
    return rank === undefined ? [] : { blueprint, rank }
  })
  const lowest = Math.min(...users.map(({ rank }) => rank))
  return users.filter(({ rank }) => rank === lowest).map(({ blueprint }) => blueprint)
}
