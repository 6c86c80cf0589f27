import { customSettings, type SettingValues } from '../../api-types/repository-settings.ts'
import { err, type Result } from '../../base/result.ts'
import type { Hosting } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RepositorySettings } from './repository.ts'

type VersionGuardParts = {
  /** Undefined on a node of 0.2.0. */
  readonly hosting: Hosting | undefined
  /** The oldest version that ignores nothing of the committed state. */
  readonly neededVersion: () => Promise<Result<MinVersion, Refusal>>
}

/**
 * The first `artifact-repo` that enforces blocks, quotas and minimum ages, and counts downloads.
 */
export const WITH_BLOCKS = '0.3.0'

/** The first that knows the limits of clean-up rules, exemptions, and weeks and years. */
const WITH_RULE_LIMITS = '0.4.0'

/** The first that serves stages, and keeps to the reservations of a publication. */
export const WITH_STAGES = '0.5.0'

/** The first that routes the uploads of a `stage run` by their marker. */
export const WITH_STAGE_RUNS = '0.6.0'

/** The first that enforces the `exclusive` setting of proxies. */
const WITH_EXCLUSIVE = '0.7.0'

/** Undefined when any version will do. */
export type MinVersion =
  | typeof WITH_BLOCKS
  | typeof WITH_RULE_LIMITS
  | typeof WITH_STAGES
  | typeof WITH_STAGE_RUNS
  | typeof WITH_EXCLUSIVE
  | undefined

/** The oldest `artifact-repo` that keeps the promise of these settings. */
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
    WITH_EXCLUSIVE,
    WITH_STAGE_RUNS,
    WITH_STAGES,
    WITH_RULE_LIMITS,
    WITH_BLOCKS,
  ] as const
  return newestFirst.find((each) => versions.includes(each))
}

/** Older versions read `4w` as no time at all, and would keep nothing. */
function hasLongUnit(duration: string): boolean {
  return /[wy]\s*$/i.test(duration)
}

/** Makes sure that no node runs an `artifact-repo` that ignores a block or a limit. */
export class VersionGuard {
  readonly #parts: VersionGuardParts

  constructor(parts: VersionGuardParts) {
    this.#parts = parts
  }

  /**
   * Runs a write of blocks or settings, unless a version runs that is older than the one that it
   * `needs`. Those are ruled out for as long as anything exists that they would ignore.
   */
  async change<T>(needs: MinVersion, write: () => Promise<Result<T, Refusal>>) {
    const { hosting, neededVersion } = this.#parts
    if (hosting === undefined) return needs === undefined ? write() : err(OLD_NODE)
    if (needs !== undefined) {
      const before = await neededVersion()
      if (!before.ok) return before
      const required = await hosting.requireVersion(newestOf([needs, before.value]))
      if (!required.ok) return err(refusal(required.error.kind, required.error.detail))
    }
    const written = await write()
    // Another node may change the same at any time. Whoever writes last has read the final state.
    for (let applied: MinVersion | 'nothing' = 'nothing'; ; ) {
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
