import type { Jobs } from '../../../base/jobs.ts'
import type { AuditRecorder } from '../../../slice/index.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { SERVER } from '../entry-points.ts'
import { TrashExpiry, type TrashExpiryParts } from './trash-expiry.ts'

type Parts = Pick<TrashExpiryParts, 'trash' | 'hosting' | 'log'> & {
  readonly store: ArtifactStore
  readonly audit: AuditRecorder
  readonly jobs: Jobs
}

/** Asking for free space takes microseconds, and a full disk fails builds. */
const INTERVAL_MS = 2_000

/** Purges the trash by age, and when disks are short. */
export function trashFeature(
  { trash, hosting, log, store, audit, jobs }: Parts,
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
