import type { Jobs } from '../../../base/jobs.ts'
import type { AuditRecorder } from '../../../slice/index.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { SERVER } from '../entry-points.ts'
import { TrashExpiry, type TrashExpiryParts } from './trash-expiry.ts'

type TrashFeatureParts = Pick<TrashExpiryParts, 'trash' | 'hosting' | 'log'> & {
  readonly store: ArtifactStore
  readonly audit: AuditRecorder
  readonly jobs: Jobs
}

/**
 * Polling interval. It is short because querying free space takes microseconds, and a full disk
 * fails builds.
 */
const INTERVAL_MS = 2_000

/** Creates the job that purges the trash by age and when disk space is low. */
export function trashFeature(
  { trash, hosting, log, store, audit, jobs }: TrashFeatureParts,
  caches: TrashExpiryParts['caches'],
) {
  const expiry = new TrashExpiry({
    trash,
    caches,
    clock: store,
    hosting,
    log,
    audit: (subject, more) => audit.record({ by: SERVER, action: 'purge', subject, ...more }),
  })
  const job = jobs.add({
    name: 'trash-expiry',
    intervalMs: INTERVAL_MS,
    run: (signal) => expiry.poll(() => signal.aborted),
    failure: 'the trash could not be purged',
    backOff: 'none',
  })
  return { open: () => job.start() }
}
