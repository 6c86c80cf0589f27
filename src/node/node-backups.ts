import { VERSION } from '../base/program-version.disk.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { recentAuditPartitions } from './audit/audit-log.ts'
import type { BackupParts } from './backup/cluster-access.ts'
import { NodeBackups } from './backup/node-backups.ts'
import type { NodeOptions, NodeParts } from './node-parts.ts'
import { newRequestId } from './request-id.ts'

export function backupPartsOf(
  { control, map, transfer, deletionClock }: Cluster,
  dataCopies: BackupParts['dataCopies'],
): BackupParts {
  return {
    control,
    transfer,
    deletionClock,
    map,
    version: VERSION,
    newRequestId,
    dataCopies,
    auditPartitions: recentAuditPartitions,
  }
}

export function createBackups(
  { cluster, metrics, auditor }: NodeParts,
  { config, logger }: NodeOptions,
  backupParts: BackupParts,
): NodeBackups {
  return new NodeBackups({
    parts: backupParts,
    schedule: config.backup,
    settingsPath: config.given.path,
    dataDirectory: config.data,
    jobs: cluster.jobs,
    registry: metrics.registry,
    audit: auditor,
    log: logger,
  })
}
