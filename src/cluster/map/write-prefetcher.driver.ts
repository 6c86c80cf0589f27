import type { PartitionId } from '../../base/ids.ts'
import type { Engine } from '../../storage/index.ts'
import type { ReplicaHost } from './host/replica-host.driver.ts'
import { entryKey } from './key.ts'
import type { KeyLocation } from './key-location.ts'
import type { MapWrite, Replica } from './replica/index.ts'

/** Loads the entries that the conditions of writes name. Writes to a partition keep their order. */
export class WritePrefetcher {
  readonly #host: ReplicaHost
  readonly #engine: Engine
  /** The latest write of each partition that waits for the disk. Later writes queue behind it. */
  readonly #waiting = new Map<PartitionId, Promise<unknown>>()

  constructor(host: ReplicaHost, engine: Engine) {
    this.#host = host
    this.#engine = engine
  }

  /** Returns the replica once it can check the write's conditions without waiting for the disk. */
  replicaFor({ partition, keys }: KeyLocation, write: MapWrite): Replica | Promise<Replica> {
    const checked = write.operations.filter(({ condition }) => condition !== undefined)
    const prefetching = this.#engine.prefetch(checked.map(({ sortKey }) => entryKey(keys, sortKey)))
    const earlier = this.#waiting.get(partition)
    const opened = this.#host.replica(partition)
    if (prefetching === undefined && earlier === undefined) return opened
    const prepared = Promise.allSettled([opened, prefetching, earlier]).then(() => opened)
    const forget = () => {
      if (this.#waiting.get(partition) === prepared) this.#waiting.delete(partition)
    }
    this.#waiting.set(partition, prepared)
    prepared.then(forget, forget)
    return prepared
  }
}
