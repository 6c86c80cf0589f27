/** The admin method behind `aether repo cleanup` and `aether repo set --dry-run`. */

import type { Infer } from '../../../api-types/endpoint.ts'
import { cleanUp } from '../../../api-types/lifecycle.ts'
import type { changeRepository } from '../../../api-types/repositories.ts'
import { Plan } from '../../../base/plan.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type AdminCall, type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { refusal } from '../../model/refusal.ts'
import { hasCleanup } from '../../repositories/cleanup-rules.ts'
import type { RepositoryRegistry } from '../../repositories/repository-registry.ts'
import { clientActor } from '../../write/entry-points.ts'
import { newRemovalCause } from '../../write/removal.ts'
import type { CleanupParts } from './cleanup.ts'
import { runCleanup } from './run-cleanup.ts'

export function cleanupMethod(
  parts: () => CleanupParts,
  registry: () => RepositoryRegistry,
): AdminMethod {
  return defineAdminMethod(cleanUp, async (input, call) => {
    const { repository: name, dryRun = false, settings } = input
    if (settings !== undefined && !dryRun) {
      return err(
        refusal(
          'invalid',
          'Cleanup settings can only be overridden in a dry run. To change them permanently, use aether repo set.',
        ),
      )
    }
    const repository = await registry().preview(name, settings ?? {})
    if (!repository.ok) return repository
    const readOnly = dryRun ? undefined : parts().repositories.checkChangeable(repository.value)
    if (readOnly !== undefined) return err(readOnly)
    // A preview of settings without rules is how the last rule gets removed.
    if (settings === undefined && !hasCleanup(repository.value)) {
      const hasOnlyFiles = repository.value.type === 'proxy' || repository.value.raw
      const quotedRules = hasOnlyFiles
        ? '--keep-files-used 90d'
        : '--keep-versions 5 --keep-used 90d'
      const exampleCommand = `aether repo set ${shellWord(name)} ${quotedRules} --dry-run`
      return err(
        refusal(
          'invalid',
          `'${name}' has no cleanup rules. To preview example rules, run: ${exampleCommand}`,
        ),
      )
    }
    const hasPlan = dryRun || input.plan !== undefined
    const plan = hasPlan ? Plan.resume(input.plan, parts().store.reachedMs()) : undefined
    const options = { ...manualRun(call), repository: repository.value, plan }
    if (plan !== undefined && !dryRun) {
      const previewed = await runCleanup(parts(), options)
      const confirmed = previewed.ok ? plan.confirm(input.plan) : previewed
      if (!confirmed.ok) return confirmed
    }
    const actor = clientActor('cleanup', call.principal, call.from)
    const cause = dryRun ? undefined : newRemovalCause(parts().store, actor)
    const ran = await runCleanup(parts(), { ...options, cause })
    const report = cause ? await parts().remover.acknowledge(cause, ran) : ran
    if (!report.ok) return report
    const { versions, surplus, expired } = report.value
    const trashedFiles = expired?.isPermanent === false ? expired.files : 0
    const hasRemovals = versions + (surplus?.builds ?? 0) + trashedFiles > 0
    const id = hasRemovals ? cause?.deletion?.id : undefined
    return ok({ repository: name, dryRun, ...report.value, deletion: id, plan: plan?.id })
  })
}

/** Fails if the changed rules no longer select what the dry run behind the change's `plan` did. */
export async function confirmRules(
  parts: CleanupParts,
  registry: RepositoryRegistry,
  change: Infer<typeof changeRepository.input>,
  call: AdminCall,
) {
  const repository = await registry.preview(change.name, change.settings)
  if (!repository.ok) return repository
  const plan = Plan.resume(change.plan, parts.store.reachedMs())
  const previewed = await runCleanup(parts, {
    ...manualRun(call),
    repository: repository.value,
    plan,
  })
  return previewed.ok ? plan.confirm(change.plan) : previewed
}

/** Returns the options of a requested run. It removes nothing until it is given a `cause`. */
function manualRun({ signal, progress: onProgress }: AdminCall) {
  return { isScheduled: false, isCancelled: () => signal.aborted, onProgress, cause: undefined }
}
