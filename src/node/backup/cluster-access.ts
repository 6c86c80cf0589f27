/** What backups and restores share on a node: the parts of the cluster, and their refusals. */
import type { Group } from '../../backup/index.ts'
import { AetherError } from '../../base/fault.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { RESTORE } from './control-keys.ts'

export type BackupParts = Pick<
  Cluster,
  'control' | 'transfer' | 'deletionClock' | 'isKnownByAll'
> & {
  readonly version: string
  readonly localData: () => Promise<readonly string[]>
  /** The partitions that receive new audit log entries at this time. */
  readonly auditPartitions: (nowMs: number) => readonly number[]
  readonly newRequestId: () => RequestId
}

/** Why a step of a backup or restore was refused. */
export class BackupRefusal extends AetherError {
  readonly kind: 'invalid' | 'conflict' | 'unavailable' | 'no-space'

  constructor(kind: BackupRefusal['kind'], message: string, next: string) {
    super('backup-failed', message, next)
    this.kind = kind
  }
}

/** The space in which the repository keeps the directories above its files. */
export const DIRECTORY_SPACE = 'tree'

/** The repository's search index, which is built again after a restore. */
const SEARCH_SPACE = 'search'

/** The repository's index of where artifacts are, which is built again too. */
const LOCATION_SPACE = 'locations'

/** The entries of build caches, which builds make again. Their blobs have disposable references. */
const BUILD_CACHE_SPACE = 'build-cache'

/** Partitions that are asked at a time; they share their rounds of messages between nodes. */
export const PARTITIONS_AT_ONCE = 32

/** The spaces of a group, as a part of an `ExportQuery`. */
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

/** The value of a call to the cluster; its refusal is thrown. */
export function unwrap<T>(result: Result<T, { kind: string; reason?: string }>): T {
  if (result.ok) return result.value
  const { kind, reason = kind } = result.error
  if (kind === 'no-space') {
    throw new BackupRefusal(kind, "A node's disk is full.", `Free some disk space. ${AGAIN}`)
  }
  if (kind === 'invalid' || kind === 'digest-mismatch' || kind === 'too-large') {
    const next = 'Check the backup: aether backup verify <directory>'
    throw new BackupRefusal('invalid', `The data cannot be restored: ${reason}.`, next)
  }
  const next = `See aether cluster status. ${AGAIN}`
  throw new BackupRefusal('unavailable', `The cluster is unavailable: ${reason}.`, next)
}

/** Older nodes cannot export partitions, and would delete blobs during a backup. */
export function requireFeature({ isKnownByAll }: BackupParts): void {
  if (isKnownByAll('backup')) return
  throw new BackupRefusal(
    'unavailable',
    'All nodes of the cluster must run a version that supports backups.',
    'Upgrade the nodes, and try again when aether cluster status shows all of them up.',
  )
}

/** The restore into this cluster; undefined if there was none. */
export async function readRestore({ control }: BackupParts) {
  const found = unwrap(await control.get(RESTORE))
  if (found === undefined) return undefined
  const [backup = '', state] = found.value.split(' ')
  return { backup, isFinished: state === 'finished' }
}

const AGAIN = 'Then run this command again: it continues where it stopped.'
