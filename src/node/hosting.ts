import { majorityDisk } from '../base/disk-shortage.ts'
import type { RequestId } from '../base/ids.ts'
import { ok } from '../base/result.ts'
import { compareVersions } from '../base/service-version.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import {
  artifactsInUse,
  isLeader,
  runningBuilds,
  runningJars,
  setMinVersion,
} from '../platform/index.ts'
import type { Hosting, MemberDisk, Reclaim } from '../slice/index.ts'
import { localDisk } from '../storage/disk.ts'
import { RESTORE } from './backup/control-keys.ts'
import { heapLimitBytes } from './cache-budget.ts'
import { createGenerationLookup } from './generation.ts'

type HostingParts = {
  readonly cluster: Pick<Cluster, 'control' | 'blobs' | 'members' | 'transfer' | 'offloadStatus'>
  /** Path of the data directory. */
  readonly data: string
  readonly newRequestId: () => RequestId
}

export function hostingFor(
  service: string,
  { cluster, data, newRequestId }: HostingParts,
): Hosting {
  const { control } = cluster
  return {
    heapBytes: heapLimitBytes(),
    async freeSpace() {
      const disks = await readMemberDisks(cluster, data)
      return majorityDisk(disks.map(({ space }) => space))
    },
    disks: () => readMemberDisks(cluster, data),
    reclaim: createReclaim(cluster),
    artifactsInUse: () => artifactsInUse(control, cluster.blobs),
    runningJars: () => runningJars(control),
    runningBuilds: () => runningBuilds(control, cluster.blobs),
    async restoreState() {
      const found = await control.get(RESTORE)
      return found.ok ? ok(found.value?.value) : found
    },
    localRestoreState: () => control.applied.get(RESTORE)?.value,
    generation: createGenerationLookup(service, control),
    isBackupRunning: () => cluster.transfer.pause.isPaused(),
    requireVersion: (version) =>
      setMinVersion({ control, newRequestId, compare: compareVersions }, service, version),
  }
}

async function readMemberDisks(
  cluster: HostingParts['cluster'],
  data: string,
): Promise<MemberDisk[]> {
  const ownSpace = await localDisk.freeSpace(data)
  const { self, members } = cluster.members.status()
  return members.map(({ id: node, state, vitals }) => {
    if (node === self) return { node, space: ownSpace }
    // Ignore the last report of an unreachable member, because it may be stale.
    if (state !== 'up' || !vitals?.diskTotalBytes) return { node, space: undefined }
    return { node, space: { freeBytes: vitals.diskFreeBytes, totalBytes: vitals.diskTotalBytes } }
  })
}

function createReclaim({ members, transfer, offloadStatus }: HostingParts['cluster']): Reclaim {
  return {
    isAllowed: async () => isLeader(members.status()) && !(await transfer.pause.isPaused()),
    async freesDisk(digest) {
      if (offloadStatus() !== undefined) return false
      const references = await transfer.blobs.references(digest)
      return references.ok && references.value?.length === 1
    },
  }
}
