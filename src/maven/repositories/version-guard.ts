/** Keeps the previous release's `artifact-repo` from running while it would ignore a setting. */
import { customSettings } from '../../api-types/repository-settings.ts'
import { err, type Result } from '../../base/result.ts'
import type { Hosting } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { Repositories, RepositorySettings } from './repository.ts'

type Settings = RepositorySettings[string] | undefined

type GuardParts = { readonly hosting: Hosting; readonly repositories: Repositories }

/** Returns the version that these settings need, or undefined if the previous release will do. */
function minVersionOf(all: readonly Settings[]): string | undefined {
  const custom = all.flatMap((settings) => (settings ? customSettings(settings) : []))
  return custom.find(({ enforcedSince }) => enforcedSince)?.enforcedSince
}

/**
 * Runs a write of `settings`, unless a node runs a version that would ignore them. That version
 * then cannot run for as long as any repository has such a setting.
 */
export async function writeGuarded<T>(
  { hosting, repositories }: GuardParts,
  settings: Settings,
  write: () => Promise<Result<T, Refusal>>,
): Promise<Result<T, Refusal>> {
  const minVersion = minVersionOf([settings])
  if (minVersion !== undefined) {
    const required = await hosting.requireVersion(minVersion)
    if (!required.ok) return err(refusal(required.error.kind, required.error.detail))
  }
  const written = await write()
  // Another node may change the state concurrently. Repeat until the requirement is stable, so
  // that the last writer has read the final state.
  const needed = () => minVersionOf(Object.values(repositories.settings))
  for (;;) {
    const applied = needed()
    await hosting.requireVersion(applied)
    if (needed() === applied) return written
  }
}
