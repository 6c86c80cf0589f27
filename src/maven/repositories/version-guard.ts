import { err, type Result } from '../../base/result.ts'
import type { Hosting } from '../../slice/index.ts'
import { hasRules } from '../cleanup/rules.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RepositorySettings } from './repository.ts'

type VersionGuardParts = {
  /** Undefined on a node of 0.2.0. */
  readonly hosting: Hosting | undefined
  /** Whether the committed state has anything that older versions would ignore. */
  readonly isNeeded: () => Promise<Result<boolean, Refusal>>
}

/**
 * The first `artifact-repo` that enforces blocks, quotas and minimum ages, and counts downloads.
 */
const FIRST_VERSION = '0.3.0'

/** Whether an older `artifact-repo` would break the promise of these settings. */
export function needsGuard(settings: RepositorySettings[string] | undefined): boolean {
  if (settings?.type === 'proxy') return settings.minAge !== undefined
  return settings?.type === 'hosted' && (Boolean(settings.quota) || hasRules(settings))
}

/** Makes sure that no node runs an `artifact-repo` that ignores a block or a limit. */
export class VersionGuard {
  readonly #parts: VersionGuardParts

  constructor(parts: VersionGuardParts) {
    this.#parts = parts
  }

  /**
   * Runs a write of blocks or settings. If it `adds` what older versions ignore, it is refused
   * while one runs. They are ruled out for as long as anything like that exists.
   */
  async change<T>(adds: boolean, write: () => Promise<Result<T, Refusal>>) {
    const { hosting, isNeeded } = this.#parts
    if (hosting === undefined) return adds ? err(OLD_NODE) : write()
    const required = adds ? await hosting.requireVersion(FIRST_VERSION) : undefined
    if (required?.ok === false) return err(refusal(required.error.kind, required.error.detail))
    const written = await write()
    // Another node may change the same at any time. Whoever writes last has read the final state.
    for (let applied: boolean | undefined; ; ) {
      const needed = await isNeeded()
      if (!needed.ok || needed.value === applied) return written
      applied = needed.value
      await hosting.requireVersion(applied ? FIRST_VERSION : undefined)
    }
  }
}

const OLD_NODE = refusal('policy', 'This node runs an older Aether. Upgrade all nodes first.')
