import { timedDisk } from '../storage/disk.ts'
import type { TimeSync } from '../storage/index.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import type { StorageOptions } from '../storage/storage.disk.ts'

/** The disk and the LevelDB that a cluster is opened on. The simulator brings its own. */
export type Devices = Pick<StorageOptions, 'disk' | 'openStore'>

/** Those of this machine. `time` is shown each of their syncs. */
export function localDevices(time: TimeSync): Devices {
  return { disk: timedDisk(time), openStore: (path) => openLevelStore(path, time) }
}
