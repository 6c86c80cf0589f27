import { customSettings, type SettingValues } from '../../api-types/repository-settings.ts'
import { err, type Result } from '../../base/result.ts'
import type { Hosting } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RepositorySettings } from './repository.ts'

type VersionGuardParts = {
  /** The node's hosting port. It is undefined on a 0.2.0 node. */
  readonly hosting: Hosting | undefined
  /** Returns the oldest service version that enforces everything in the committed state. */
  readonly neededVersion: () => Promise<Result<MinVersion, Refusal>>
}

/**
 * The first `artifact-repo` version that enforces blocks, quotas and minimum ages, and counts
 * downloads.
 */
export const WITH_BLOCKS = '0.3.0'

/**
 * The first version that supports build caches, the settings `cleanup_include`, `cleanup_exclude`,
 * `min_age_exempt` and `refuse`, and the duration units `w` and `y`.
 */
const WITH_RULE_LIMITS = '0.4.0'

/** The first version that serves stages, and respects the reservations of a publication. */
export const WITH_STAGES = '0.5.0'

/** The first version that routes the uploads of a `stage run` by their marker. */
export const WITH_STAGE_RUNS = '0.6.0'

/** The first version that enforces the `exclusive` setting of proxies. */
const WITH_EXCLUSIVE = '0.7.0'

/** The first version that enforces `read_only`, and the cleanup rules that exempt versions. */
const WITH_RETENTION = '0.12.0'

/** A minimum version of `artifact-repo`, or undefined if any version is enough. */
export type MinVersion =
  | typeof WITH_BLOCKS
  | typeof WITH_RULE_LIMITS
  | typeof WITH_STAGES
  | typeof WITH_STAGE_RUNS
  | typeof WITH_EXCLUSIVE
  | typeof WITH_RETENTION
  | undefined

/** Returns the oldest `artifact-repo` version that enforces these settings. */
export function minVersionOf(settings: RepositorySettings[string] | undefined): MinVersion {
  if (settings === undefined) return undefined
  const values: SettingValues = settings
  const versions = customSettings(settings).map(({ name, type, enforcedSince }) =>
    type === 'duration' && hasLongUnit(String(values[name])) ? WITH_RULE_LIMITS : enforcedSince,
  )
  return newestOf(versions)
}

export function newestOf(versions: readonly MinVersion[]): MinVersion {
  const newestFirst = [
    WITH_RETENTION,
    WITH_EXCLUSIVE,
    WITH_STAGE_RUNS,
    WITH_STAGES,
    WITH_RULE_LIMITS,
    WITH_BLOCKS,
  ] as const
  return newestFirst.find((each) => versions.includes(each))
}

/**
 * Reports whether a duration is in weeks or years. Older versions read `4w` as zero, and would keep
 * nothing.
 */
function hasLongUnit(duration: string): boolean {
  return /[wy]\s*$/i.test(duration)
}

/** Ensures that no node runs an `artifact-repo` version that would ignore a block or a limit. */
export class VersionGuard {
  readonly #parts: VersionGuardParts

  constructor(parts: VersionGuardParts) {
    this.#parts = parts
  }

  /**
   * Runs a write of blocks or settings, unless a node runs a version older than `minVersion`. Older
   * versions then cannot run for as long as the state contains anything that they would ignore.
   */
  async change<T>(minVersion: MinVersion, write: () => Promise<Result<T, Refusal>>) {
    const { hosting, neededVersion } = this.#parts
    if (hosting === undefined) {
      return minVersion === undefined ? write() : err(OLD_NODE)
    }
    if (minVersion !== undefined) {
      const before = await neededVersion()
      if (!before.ok) return before
      const required = await hosting.requireVersion(newestOf([minVersion, before.value]))
      if (!required.ok) return err(refusal(required.error.kind, required.error.detail))
    }
    const written = await write()
    // Another node may change the state concurrently. Repeat until the requirement is stable, so
    // that the last writer has read the final state.
    let applied: MinVersion | 'nothing' = 'nothing'
    for (;;) {
      const needed = await neededVersion()
      if (!needed.ok || needed.value === applied) return written
      applied = needed.value
      await hosting.requireVersion(applied)
    }
  }
}

export const OLD_NODE = refusal(
  'policy',
  'This node runs an older Aether. Upgrade all nodes first.',
)
