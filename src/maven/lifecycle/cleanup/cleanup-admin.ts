/** The admin method behind `aether repo cleanup` and `aether repo set --dry-run`. */
import { cleanUp } from '../../../api-types/lifecycle.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { refusal } from '../../model/refusal.ts'
import { hasRules } from '../../repositories/cleanup-rules.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import type { RepositoryRegistry } from '../../repositories/repository-registry.ts'
import { clientActor } from '../../write/entry-points.ts'
import { newRemovalCause } from '../../write/removal.ts'
import { Cleanup, type CleanupParts } from './cleanup.ts'

export function cleanupMethod(
  parts: () => CleanupParts,
  registry: () => RepositoryRegistry,
): AdminMethod {
  return defineAdminMethod(cleanUp, async (input, { principal, signal, progress, from }) => {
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
    if (!hasRules(repository.value) && !hasBuildLimit(repository.value)) {
      const exampleCommand = `aether repo set ${shellWord(name)} --keep-versions 5 --keep-used 90d --dry-run`
      return err(
        refusal(
          'invalid',
          `'${name}' has no cleanup rules. To preview example rules, run: ${exampleCommand}`,
        ),
      )
    }
    const actor = clientActor('cleanup', principal, from)
    const cause = dryRun ? undefined : newRemovalCause(parts().store, actor)
    const cleanup = new Cleanup(parts(), {
      repository: repository.value,
      cause,
      isScheduled: false,
      isCancelled: () => signal.aborted,
      onProgress: progress,
    })
    const ran = await cleanup.run()
    const report = cause ? await parts().remover.acknowledge(cause, ran) : ran
    if (!report.ok) return report
    const { versions, surplus } = report.value
    const hasRemovals = versions + (surplus?.builds ?? 0) > 0
    const id = hasRemovals ? cause?.deletion?.id : undefined
    return ok({ repository: name, dryRun, ...report.value, deletion: id })
  })
}

function hasBuildLimit({ snapshotBuildsMax }: HostedRepository): boolean {
  return snapshotBuildsMax !== undefined
}
