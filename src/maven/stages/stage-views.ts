/** A stage as the API shows it. */
import type { PublishedStage, Stage } from '../../api-types/stages.ts'
import { STAGE_PREFIX } from '../../base/stage-marker.ts'
import { moduleName } from '../lifecycle/publication/module-plan.ts'
import type { StageModules, StageRecord } from '../repositories/stage-store.ts'
import { type Amount, addAmounts, NOTHING } from '../store/entry-move.ts'
import { type CheckedStage, NO_LEVEL } from './stage-checks.ts'
import { expiresMs } from './stage-expiry.ts'

export function viewOf(stage: StageRecord, artifact = stage.publication?.artifact): Stage {
  const { id, repository, state, openedBy, openedMs, outcome } = stage
  return {
    id,
    path: `/repository/${STAGE_PREFIX}${id}`,
    repository,
    state,
    openedBy,
    with: stage.with,
    failOn: stage.failOn,
    openedMs,
    expiresMs: expiresMs(stage),
    artifact,
    outcome,
  }
}

/** Returns a stage without checking it. Pass `modules` for a closed stage. */
export function summaryViewOf(stage: StageRecord, modules?: StageModules): PublishedStage {
  const publication = stage.state === 'dropped' ? undefined : stage.publication
  const { total, first } = modules ?? { total: 0, first: [] }
  const { files, bytes } = publication ?? first.reduce<Amount>(addAmounts, NOTHING)
  const warnings = first.length < total ? [`${first.length} of ${total} modules are listed.`] : []
  return { ...viewOf(stage), files, bytes, artifacts: [...first], warnings }
}

/**
 * Returns the stage with its modules. Dependencies are listed first, so the first module is usually
 * the build's parent POM. Modules without a dependency level are listed last.
 */
export function contentsOf(
  stage: StageRecord,
  { modules, warnings }: CheckedStage,
): PublishedStage {
  const rankOf = (level: number) => (level === NO_LEVEL ? Number.MAX_SAFE_INTEGER : level)
  const artifacts = modules
    .toSorted((a, b) => rankOf(a.level) - rankOf(b.level))
    .map((module) => ({ artifact: moduleName(module), ...module.audited }))
  const amount = artifacts.reduce(addAmounts, NOTHING)
  return { ...viewOf(stage, artifacts[0]?.artifact), ...amount, artifacts, warnings }
}
