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
  /** Set while content is in an object store. */
  readonly failure: string | undefined
  /** False until the references of this node were read after its start. */
  readonly isCounted: boolean
}

const UNREADABLE = 'requests for large files fail with 503 on this node'

/** On a node without `[storage]`: notices content that is in an object store all the same. */
export class MissingStore {
  readonly #options: MissingStoreOptions
  /** The partitions that have offloaded chunks, and those to read again. */
  readonly #offloaded = new Set<PartitionId>()
  readonly #due = new Set<PartitionId>()
  #isCounted = false
  #failure: string | undefined

  constructor(options: MissingStoreOptions) {
    this.#options = options
  }

  get status(): MissingStoreStatus {
    return { failure: this.#failure, isCounted: this.#isCounted }
  }

  /** A reference was written in this node's replica, or without a value deleted. Cheap. */
  referenceChanged(partition: PartitionId, value: Uint8Array | undefined): void {
    const isOffloaded = value !== undefined && isOffloadedValue(value)
    if (isOffloaded !== this.#offloaded.has(partition)) this.#due.add(partition)
  }

  tableChanged(): void {
    for (const partition of this.#offloaded) this.#due.add(partition)
  }

  /** Call it regularly. Reads nothing in a cluster that never had an object store. */
  async advance(signal: AbortSignal): Promise<void> {
    const { catalog, control, report } = this.#options
    if (this.#isCounted && !catalog.isIndexed) return
    if (!this.#isCounted) {
      const installation = await control.get(INSTALLATION_KEY)
      if (!installation.ok || (installation.value !== undefined && !catalog.isIndexed)) return
      const partitions = installation.value === undefined ? [] : await catalog.partitions()
      for (const partition of partitions) this.#due.add(partition)
    }
    for (const partition of [...this.#due]) {
      signal.throwIfAborted()
      this.#due.delete(partition)
      if (await this.#hasOffloaded(partition)) this.#offloaded.add(partition)
      else this.#offloaded.delete(partition)
    }
    if (this.#offloaded.size === 0) this.#failure = undefined
    else if (this.#failure === undefined) {
      this.#failure = await describeMissingStore(control)
      report('warn', UNREADABLE, { reason: this.#failure })
    }
    this.#isCounted = true
  }

  async #hasOffloaded(partition: PartitionId): Promise<boolean> {
    for await (const { references } of this.#options.catalog.referencesIn(partition)) {
      if (references.some(({ isOffloaded }) => isOffloaded)) return true
    }
    return false
  }
}

/** Says where the content is that a node without `[storage]` cannot read, and what to do. */
export async function describeMissingStore(control: Control): Promise<string> {
  const found = await control.get(URL_KEY)
  const store = (found.ok ? found.value?.value : undefined) ?? 'an object store'
  return `large files are stored in ${store}, but this node has no [storage] section. Restore the [storage] section, and do not delete the bucket. If you want to stop using the object store, set move_back = true in the restored section.`
}
