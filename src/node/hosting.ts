import type { RequestId } from '../base/ids.ts'
import { err, ok } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { artifactsInUse, runningJars, setMinVersion } from '../platform/index.ts'
import { waitForFeature } from '../platform/state/wait-for-feature.driver.ts'
import type { Hosting } from '../slice/index.ts'
import { localDisk } from '../storage/disk.ts'
import { RESTORE } from './backup/control-keys.ts'
import { compareVersions } from './services/bundled.ts'

type HostingParts = {
  readonly cluster: Pick<Cluster, 'control' | 'blobs' | 'isKnownByAll'>
  /** The data directory. */
  readonly data: string
  readonly newRequestId: () => RequestId
}

const OLDER_NODES = {
  kind: 'policy',
  detail:
    'Some nodes run an older Aether, which would ignore this, or are down. See aether cluster status.',
} as const

export function hostingFor(
  service: string,
  { cluster, data, newRequestId }: HostingParts,
): Hosting {
  const { control } = cluster
  const isKnownByAll = () => cluster.isKnownByAll('min-version')
  return {
    freeSpace: () => localDisk.freeSpace(data),
    artifactsInUse: () => artifactsInUse(control, cluster.blobs),
    runningJars: () => runningJars(control),
    async restoreState() {
      const found = await control.get(RESTORE)
      return found.ok ? ok(found.value?.value) : found
    },
    async requireVersion(version) {
      if (version !== undefined && !(await waitForFeature(isKnownByAll))) return err(OLDER_NODES)
      return setMinVersion({ control, newRequestId, compare: compareVersions }, service, version)
    },
  }
}
