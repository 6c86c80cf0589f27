import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import {
  type MinVersion,
  minVersionOf,
  newestOf,
  WITH_BLOCKS,
} from '../repositories/version-guard.ts'
import type { BlockStore } from './blocks/block-store.ts'

/** The oldest `artifact-repo` that ignores none of the committed blocks and settings. */
export async function neededVersion(
  blockStore: BlockStore,
  repositories: Repositories,
): Promise<Result<MinVersion, Refusal>> {
  const blocks = await blockStore.list()
  if (!blocks.ok) return blocks
  const ofSettings = Object.values(repositories.settings).map(minVersionOf)
  return ok(newestOf([blocks.value.length > 0 ? WITH_BLOCKS : undefined, ...ofSettings]))
}
