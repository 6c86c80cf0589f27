import type { NodeDiagnostics } from '../api-types/diagnostics.ts'
import type { AccessControl } from './access/access-control.ts'
import type { QueryHandlers } from './applications.ts'
import type { NodeBackups } from './backup/node-backups.ts'
import type { NodeOptions, NodeParts } from './node-parts.ts'
import { createStorageReport } from './object-storage.ts'
import { checkRestart } from './restart-check.ts'

/**
 * Creates the handlers for the queries that any node can send to this node, such as for its jobs,
 * or to start a backup.
 */
export function createQueryHandlers(
  { cluster, metrics, tls }: NodeParts,
  { config, restart, recentLog = [] }: NodeOptions,
  { backups, access }: { readonly backups: NodeBackups; readonly access: AccessControl },
): QueryHandlers {
  return {
    requests: async () => metrics.history.read(Date.now()),
    jobs: async () => metrics.jobs(),
    backups: () => backups.schedules(),
    'start-backup': () => backups.startNow(),
    storage: () => createStorageReport(cluster),
    'restart-check': () => checkRestart(config, cluster, restart),
    diagnostics: async (): Promise<NodeDiagnostics> => {
      const { collectDiagnostics } = await import('./diagnostics.ts')
      const currentConfig = { ...config, backup: backups.schedule }
      const diagnostics = await collectDiagnostics(
        currentConfig,
        tls?.current[0]?.untilMs,
        recentLog,
      )
      return { ...diagnostics, anonymous: access.anonymous }
    },
  }
}
