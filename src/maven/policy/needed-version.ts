import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { isActiveStage, type StageStore } from '../repositories/stage-store.ts'
import {
  type MinVersion,
  minVersionOf,
  newestOf,
  WITH_BLOCKS,
  WITH_STAGE_RUNS,
  WITH_STAGES,
} from '../repositories/version-guard.ts'
import type { BlockStore } from './blocks/block-store.ts'

/**
 * Returns the oldest `artifact-repo` version that honours all stored blocks, settings and stages.
 */
export async function neededVersion(
  blockStore: BlockStore,
  repositories: Repositories,
  stageStore: StageStore,
): Promise<Result<MinVersion, Refusal>> {
  const stages = await stageStore.all()
  if (!stages.ok) return stages
  const forStages = stages.value
    .filter(isActiveStage)
    .map(({ isRun }) => (isRun ? WITH_STAGE_RUNS : WITH_STAGES))
  const blocks = await blockStore.list()
  if (!blocks.ok) return blocks
  const forSettings = Object.values(repositories.settings).map(minVersionOf)
  const forBlocks = blocks.value.length > 0 ? WITH_BLOCKS : undefined
  return ok(newestOf([forBlocks, ...forStages, ...forSettings]))
}
