import type { PartitionId } from '../../../base/ids.ts'
import type { Report } from '../../report.ts'
import { isOffloadedValue } from '../chunk-reference.ts'
import type { ChunkCatalog } from '../repair/index.ts'
import { type Control, INSTALLATION_KEY, URL_KEY } from './chunk-objects.driver.ts'

export type MissingStoreOptions = {
  readonly catalog: ChunkCatalog
  readonly control: Control
  readonly report: Report
}

export type MissingStoreStatus = {
  /** Error message. Set while a partition on this node has offloaded chunks. */
  readonly failure: string | undefined
  /** True once this node's references have been read after startup. */
  readonly isCounted: boolean
}

const UNREADABLE = 'requests for large files fail with 503 on this node'

/** Detects offloaded content on a node without `[storage]`, which cannot read that content. */
export class MissingStore {
  readonly #options: MissingStoreOptions
  /** The partitions that have offloaded chunks. */
  readonly #offloadedPartitions = new Set<PartitionId>()
  /** The partitions to rescan. */
  readonly #duePartitions = new Set<PartitionId>()
  #isCounted = false
  #failure: string | undefined

  constructor(options: MissingStoreOptions) {
    this.#options = options
  }

  get status(): MissingStoreStatus {
    return { failure: this.#failure, isCounted: this.#isCounted }
  }

  /**
   * Handles a reference write in this node's replica; `value` is undefined for a delete. It only
   * schedules work, so it is cheap.
   */
  referenceChanged(partition: PartitionId, value: Uint8Array | undefined): void {
    const isOffloaded = value !== undefined && isOffloadedValue(value)
    if (isOffloaded !== this.#offloadedPartitions.has(partition)) this.#duePartitions.add(partition)
  }

  tableChanged(): void {
    for (const partition of this.#offloadedPartitions) this.#duePartitions.add(partition)
  }

  /**
   * Rescans the changed partitions; call it regularly. Reads no references if the cluster has never
   * had an object store.
   */
  async advance(signal: AbortSignal): Promise<void> {
    const { catalog, control, report } = this.#options
    if (this.#isCounted && !catalog.isIndexed) return
    if (!this.#isCounted) {
      const installation = await control.get(INSTALLATION_KEY)
      if (!installation.ok) return
      const hasUsedStore = installation.value !== undefined
      if (hasUsedStore && !catalog.isIndexed) return
      const partitions = hasUsedStore ? await catalog.partitions() : []
      for (const partition of partitions) this.#duePartitions.add(partition)
    }
    // One damaged record must not keep the other partitions out of the status.
    const scanErrors: unknown[] = []
    for (const partition of [...this.#duePartitions]) {
      signal.throwIfAborted()
      await this.#rescan(partition).catch((cause) => scanErrors.push(cause))
    }
    if (this.#offloadedPartitions.size === 0) this.#failure = undefined
    else if (this.#failure === undefined) {
      this.#failure = await describeMissingStore(control)
      report('warn', UNREADABLE, { reason: this.#failure })
    }
    if (scanErrors.length > 0) throw scanErrors[0]
    this.#isCounted = true
  }

  /** Records whether the partition has offloaded chunks. After an error, it stays due. */
  async #rescan(partition: PartitionId): Promise<void> {
    this.#duePartitions.delete(partition)
    try {
      if (await this.#hasOffloaded(partition)) this.#offloadedPartitions.add(partition)
      else this.#offloadedPartitions.delete(partition)
    } catch (cause) {
      this.#duePartitions.add(partition)
      throw cause
    }
  }

  async #hasOffloaded(partition: PartitionId): Promise<boolean> {
    for await (const { references } of this.#options.catalog.referencesIn(partition)) {
      if (references.some(({ isOffloaded }) => isOffloaded)) return true
    }
    return false
  }
}

/** Returns a message that says where the offloaded content is, and how to fix the configuration. */
export async function describeMissingStore(control: Control): Promise<string> {
  const found = await control.get(URL_KEY)
  const url = found.ok ? found.value?.value : undefined
  const store = url ?? 'an object store'
  return `large files are stored in ${store}, but this node has no [storage] section. Restore the [storage] section, and do not delete the bucket. If you want to stop using the object store, set move_back = true in the restored section.`
}
