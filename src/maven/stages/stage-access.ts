/** Access rules for stages. A stage id is not a secret, and grants no permission. */

import { err, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Principal } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { findWritable } from '../policy/access/writable.ts'
import type { HostedRepository, Repositories } from '../repositories/repository.ts'
import type { StageRecord } from '../repositories/stage-store.ts'

/**
 * Reports whether the principal may upload to, publish and drop the stage. Each file also requires
 * its own permission.
 */
export function mayManage(principal: Principal, stage: StageRecord): boolean {
  const { name, nameReusedMs = -Infinity } = principal
  // The name may have belonged to someone else when the stage was opened.
  if (stage.openedMs <= nameReusedMs) return principal.may('administer')
  return name === stage.openedBy || stage.with.includes(name) || principal.may('administer')
}

export function stageAccessDenied({ name }: Principal, { id, openedBy }: StageRecord): Refusal {
  return {
    kind: 'forbidden',
    detail:
      `Stage ${id} is restricted to its creator '${openedBy}', anyone named in --with, ` +
      `and administrators. To give '${name}' access, open a new stage and include that name in --with.`,
    summary: `stage ${id} is not shared with '${name}' (use --with when opening a stage)`,
  }
}

/** Finds the repository to which the stage is published, if the principal may deploy there. */
export function findDestination(
  repositories: Repositories,
  principal: Principal,
  { id, repository }: StageRecord,
): Result<HostedRepository, Refusal> {
  const found = findWritable(repositories, principal, repository, 'deploy')
  if (!found.ok || found.value.name === repository) return found
  const detail = `Stage ${id} is for '${repository}', which is no longer a hosted repository. Drop it: aether stage drop ${shellWord(id)}`
  return err(refusal('policy', detail))
}

/** Returns a principal whose permissions on the destination repository also apply to the stage. */
export function withStagePermissions(
  principal: Principal,
  { name, destination }: HostedRepository,
): Principal {
  return {
    ...principal,
    may: (action, target) => {
      if (target?.repository !== name) return principal.may(action, target)
      return principal.may(action, { ...target, repository: destination?.name })
    },
  }
}

export function noSuchStage(id: string): Result<never, Refusal> {
  const detail =
    `There is no stage ${id}. A stage is removed one day after it is published or dropped. See: ` +
    'aether stage list --all'
  return err({ ...refusal('not-found', detail), summary: 'there is no such stage' })
}

/** Returns a clause that explains why the stage neither accepts nor serves files. */
export function describeClosedStage({ id, state, outcome }: StageRecord): string {
  return state === 'publishing'
    ? `stage ${id} is being published`
    : `stage ${id} has ended: ${outcome}`
}
