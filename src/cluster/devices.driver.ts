import { timedDisk } from '../storage/disk.ts'
import type { TimeSync } from '../storage/index.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import type { StorageOptions } from '../storage/storage.disk.ts'

/** The disk and the LevelDB that a cluster is opened on. The simulator supplies its own. */
export type Devices = Pick<StorageOptions, 'disk' | 'openStore'>

/** Returns this machine's devices. Each of their syncs is passed to `time` for measuring. */
export function localDevices(time: TimeSync): Devices {
  return { disk: timedDisk(time), openStore: (path) => openLevelStore(path, time) }
}
