import type { Jobs } from '../../../base/jobs.ts'
import { err, type Result } from '../../../base/result.ts'
import type { Hosting, Log } from '../../../slice/index.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import type { Blocks } from '../../policy/blocks/blocks.ts'
import type { Member } from '../../repositories/repository.ts'
import type { SearchIndex } from '../../search/search-index.ts'
import { serverActor } from '../../write/entry-points.ts'
import { newRemovalCause } from '../../write/removal.ts'
import { BuildLimit } from './build-limit.ts'
import type { CleanupParts, CleanupReport } from './cleanup.ts'
import { CleanupSchedule, DAILY_RULES, HOURLY_LIMIT } from './cleanup-schedule.ts'
import { runCleanup } from './run-cleanup.ts'
import { warnOfUnreadable } from './unreadable-poms.ts'

type Parts = Omit<CleanupParts, 'artifactsInUse'> & {
  readonly blocks: Blocks
  readonly sleep: (ms: number) => Promise<void>
  readonly hosting: Hosting
  readonly jobs: Jobs
  readonly log: Log
}

/**
 * Poll interval. It also gives an administrator up to this long to correct new rules before they
 * remove anything.
 */
const INTERVAL_MS = 10 * 60_000

/** Creates the jobs that apply the cleanup rules and the build limit on their schedules. */
export function cleanupFeature(core: Parts, index: SearchIndex) {
  const { store, repositories, hosting, jobs, blocks, sleep } = core
  const parts: CleanupParts = {
    store,
    repositories,
    hosting,
    context: core.context,
    map: core.map,
    tree: core.tree,
    facts: core.facts,
    journal: core.journal,
    stageStore: core.stageStore,
    reader: core.reader,
    remover: core.remover,
    storage: core.storage,
    policy: core.policy,
    downloads: core.downloads,
    gaps: core.gaps,
    flushDownloads: core.flushDownloads,
    pace: core.pace,
    newRequestId: core.newRequestId,
    artifactsInUse: () => artifactsInUse(hosting),
  }
  const logUnreadable = (report: Result<CleanupReport, Refusal>) => {
    for (const warning of warnOfUnreadable(report.ok ? report.value.unreadable : [])) {
      core.log.warn({ warning }, 'cleanup could not read a POM')
    }
    return report
  }
  const run = (repository: Member, isCancelled: () => boolean) => {
    const cause = newRemovalCause(store, serverActor('cleanup'))
    return runCleanup(parts, { repository, cause, isScheduled: true, isCancelled })
      .then((report) => core.remover.acknowledge(cause, report))
      .then(logUnreadable)
  }
  const schedule = new CleanupSchedule({ store, repositories, run }, DAILY_RULES)
  const job = jobs.add({
    name: 'clean-up',
    intervalMs: INTERVAL_MS,
    run: (signal) => schedule.poll(() => signal.aborted),
    failure: 'cleanup failed and will be retried within an hour',
    backOff: 'none',
  })
  const limit = new BuildLimit({ ...parts, index, blocks, sleep })
  const limitSchedule = new CleanupSchedule(
    { store, repositories, run: (...run) => limit.run(...run).then(logUnreadable) },
    HOURLY_LIMIT,
  )
  const limitJob = jobs.add({
    name: 'build-limit',
    intervalMs: INTERVAL_MS,
    run: (signal) => limitSchedule.poll(() => signal.aborted),
    failure: 'old SNAPSHOT builds could not be removed; this will be retried within an hour',
    backOff: 'none',
  })
  const open = () => {
    job.start()
    limitJob.start()
  }
  return { parts, open }
}

async function artifactsInUse(hosting: Hosting): Promise<Result<readonly string[], Refusal>> {
  const found = await hosting.artifactsInUse()
  return found.ok ? found : err(storeRefusal(found.error))
}
