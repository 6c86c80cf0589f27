import { timedDisk } from '../storage/disk.ts'
import type { DiskWatch } from '../storage/disk-watch.disk.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import { ReadCounter } from '../storage/read-counter.disk.ts'
import { DiskReads, type ReadMeter } from '../storage/reads.disk.ts'
import type { StorageOptions } from '../storage/storage.disk.ts'

/** The disk and the LevelDB that a cluster is opened on. The simulator supplies its own. */
export type Devices = Pick<StorageOptions, 'disk' | 'openStore'>

/** Returns this machine's devices for a data directory. `watch` times their syncs and reads. */
export function localDevices(
  watch: DiskWatch,
  { directory, onRead }: { readonly directory: string; readonly onRead: ReadMeter | undefined },
): Devices {
  const { time, watchRead } = watch
  const counter = new ReadCounter(directory)
  const mayHaveReadDisk = () => counter.mayHaveReadDisk()
  const reads = new DiskReads({ meter: onRead, watch: watchRead, mayHaveReadDisk })
  return { disk: timedDisk(time, reads), openStore: (path) => openLevelStore(path, time, reads) }
}
