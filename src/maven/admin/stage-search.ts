import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { artifactDirectoryOf } from '../model/artifact-ids.ts'
import { parseGav } from '../model/coordinates.ts'
import type { Refusal } from '../model/refusal.ts'
import { isActiveStage, type StageStore, stageName } from '../repositories/stage-store.ts'
import type { FactSource } from '../store/facts.ts'

export type StageSearchParts = { readonly stageStore: StageStore; readonly facts: FactSource }

/** Returns the id of an unfinished stage in which the principal may read `group:artifact:version`. */
export async function findStageWith(
  { stageStore, facts }: StageSearchParts,
  principal: Principal,
  artifact: string,
): Promise<Result<string | undefined, Refusal>> {
  const { version, ...ids } = parseGav(artifact)
  const stages = await stageStore.all()
  if (!stages.ok) return stages
  for (const { id, repository } of stages.value.filter(isActiveStage)) {
    if (!principal.may('read', { repository, ...ids })) continue
    const staged = await facts.ofVersion(stageName(id), artifactDirectoryOf(ids), version)
    if (!staged.ok) return staged
    if (staged.value.files.some(({ baseVersion }) => baseVersion === version)) return ok(id)
  }
  return ok(undefined)
}
