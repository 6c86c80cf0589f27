import {
  getBackupStatus,
  type ScheduleStatus,
  startBackup,
} from '../../../api-types/backup-status.ts'
import { getDiagnostics, type NodeDiagnostics } from '../../../api-types/diagnostics.ts'
import { getJobs } from '../../../api-types/jobs.ts'
import { getRequestHistory, type NodeHistory } from '../../../api-types/request-history.ts'
import { getStorageStatus, type StorageReport } from '../../../api-types/storage.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { JobStatus } from '../../../base/jobs.ts'
import type { ControlStore } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { LAST_BACKUP, OMISSIONS } from '../../backup/control-keys.ts'
import { HISTORY_STEP_MS, HISTORY_WINDOW_MS } from '../../metrics/request-history.ts'
import { clusterFailure, conflict } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'
import { hasSecrets } from '../stored-secrets.ts'
import { FILES } from './s3-keys.ts'

/** Timeout for starting a backup. The target node responds without waiting for the backup. */
const START_TIMEOUT_MS = 5_000

/**
 * Returns the routes for per-node data, which the receiving node collects from all members.
 * `silent` lists the members that did not respond.
 */
export function nodeReportRoutes(platform: Platform, control: ControlStore): Route[] {
  return [
    route(getRequestHistory, async () => {
      const { responses, silent } = await platform.askAll<NodeHistory>('requests')
      const nodes = responses.map(({ node, answer }) => ({ node, ...answer }))
      const nowMs = Date.now()
      return ok({ nowMs, stepMs: HISTORY_STEP_MS, windowMs: HISTORY_WINDOW_MS, nodes, silent })
    }),

    route(getJobs, async () => {
      const { responses, silent } = await platform.askAll<readonly JobStatus[]>('jobs')
      const jobs = responses.flatMap(({ node, answer }) => answer.map((job) => ({ ...job, node })))
      return ok({ jobs, silent })
    }),

    route(getStorageStatus, async () => {
      const { responses, silent } = await platform.askAll<StorageReport>('storage')
      return ok({ nodes: responses.map(({ node, answer }) => ({ node, ...answer })), silent })
    }),

    route(getDiagnostics, async () => {
      const { responses, silent } = await platform.askAll<NodeDiagnostics>('diagnostics')
      const nodes = responses.map(({ node, answer }) => ({ node, ...answer }))
      const { blueprints } = platform.state.records
      const { statusReports } = platform
      const isolation = { notes: statusReports.notes(), exposed: statusReports.exposedInstances() }
      return ok({
        nodes,
        silent,
        oldS3Keys: platform.clientKeys.withPrevious(FILES),
        hasSecrets: await hasSecrets(control),
        isolation: blueprints.size > 0 ? isolation : undefined,
      })
    }),

    route(startBackup, async ({ body: { node } }) => {
      const started = await platform.ask<boolean>(node as NodeId, 'start-backup', START_TIMEOUT_MS)
      if (!started.ok) {
        const reason = `${node} is not a member, or is down`
        return err(clusterFailure({ kind: 'unavailable', reason }, 'See aether cluster status'))
      }
      if (started.value) return ok({ node })
      const next = `To schedule backups, run on ${node}: aether backup setup <directory>`
      return err(conflict('no-schedule', `${node} has no configured backup.`, next))
    }),

    route(getBackupStatus, async () => {
      const last = await control.get(LAST_BACKUP)
      if (!last.ok) return err(clusterFailure(last.error, 'Try again.'))
      const { responses, silent } = await platform.askAll<readonly ScheduleStatus[]>('backups')
      const schedules = responses.flatMap(({ node, answer }) =>
        answer.map((schedule) => ({ node, ...schedule })),
      )
      const lastMs = last.value === undefined ? undefined : Number(last.value.value)
      const omissions = await control.get(OMISSIONS)
      if (!omissions.ok) return err(clusterFailure(omissions.error, 'Try again.'))
      const excluded: string[] | undefined = omissions.value && JSON.parse(omissions.value.value)
      return ok({
        lastMs,
        excluded,
        schedules,
        silent,
        isHeld: platform.state.records.isHeld || undefined,
      })
    }),
  ]
}
