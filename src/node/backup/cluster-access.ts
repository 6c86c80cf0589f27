/** Cluster dependencies and error handling that backups and restores share. */
import type { Group } from '../../backup/index.ts'
import { AetherError } from '../../base/fault.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import {
  BUILD_CACHE_SPACE,
  DIRECTORY_SPACE,
  LOCATION_SPACE,
  SEARCH_SPACE,
} from '../../base/stored-names.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { RESTORE } from './control-keys.ts'

export type BackupParts = Pick<Cluster, 'control' | 'map' | 'transfer' | 'deletionClock'> & {
  readonly version: string
  readonly dataCopies: Platform['dataCopies']
  /** Returns the partitions that receive new audit log entries at `nowMs`. */
  readonly auditPartitions: (nowMs: number) => readonly number[]
  readonly newRequestId: () => RequestId
}

/** An error that rejects a backup or restore step. */
export class BackupRefusal extends AetherError {
  readonly kind: 'invalid' | 'conflict' | 'unavailable' | 'no-space'

  constructor(kind: BackupRefusal['kind'], message: string, next: string) {
    super('backup-failed', message, next)
    this.kind = kind
  }
}

/**
 * Number of partitions queried concurrently. Concurrent queries share round trips between nodes.
 */
export const PARTITION_CONCURRENCY = 32

/** Returns the `ExportQuery` fields that select the key spaces of `group`. */
export function spacesOf(group: Group, { transfer }: BackupParts) {
  switch (group) {
    case 'records':
      return {
        spaces: [
          DIRECTORY_SPACE,
          SEARCH_SPACE,
          LOCATION_SPACE,
          BUILD_CACHE_SPACE,
          ...transfer.internalSpaces,
        ],
        isInverted: true,
      }
    case 'directories':
      return { spaces: [DIRECTORY_SPACE], isInverted: false }
    case 'blobs':
      return { spaces: [transfer.manifestSpace], isInverted: false }
  }
}

/** Returns the value of a cluster call, or throws its error as a `BackupRefusal`. */
export function unwrap<T>(result: Result<T, { kind: string; reason?: string }>): T {
  if (result.ok) return result.value
  const { kind, reason = kind } = result.error
  if (kind === 'no-space') {
    throw new BackupRefusal(kind, "A node's disk is full.", `Free some disk space. ${RETRY_HINT}`)
  }
  if (kind === 'invalid' || kind === 'digest-mismatch' || kind === 'too-large') {
    const next = 'Check the backup: aether backup verify <directory>'
    throw new BackupRefusal('invalid', `The data cannot be restored: ${reason}.`, next)
  }
  const next = `See aether cluster status. ${RETRY_HINT}`
  throw new BackupRefusal('unavailable', `The cluster is unavailable: ${reason}.`, next)
}

/** Returns the state of this cluster's restore, or undefined if no restore was started. */
export async function readRestore({ control }: BackupParts) {
  const found = unwrap(await control.get(RESTORE))
  if (found === undefined) return undefined
  const [backup = '', state] = found.value.split(' ')
  return { backup, isFinished: state === 'finished' }
}

export function requireFinished(restore: Awaited<ReturnType<typeof readRestore>>): void {
  if (restore?.isFinished !== false) return
  throw new BackupRefusal(
    'conflict',
    `This server's data is incomplete: the restore of ${restore.backup} is unfinished.`,
    `Finish it: aether backup restore <directory> ${shellWord(restore.backup)}`,
  )
}

const RETRY_HINT = 'Then run this command again: it continues where it stopped.'
