import type { Disk } from './file-system.ts'

type Syncs = { readonly running: Promise<void>; next?: Promise<void> }

/**
 * Coalesces concurrent syncs of a directory: callers that arrive during a sync share the next sync.
 */
export class DirectorySync {
  readonly #disk: Disk
  readonly #syncs = new Map<string, Syncs>()

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** Resolves when all changes to the directory's entries made before the call are durable. */
  sync(directory: string): Promise<void> {
    const syncs = this.#syncs.get(directory)
    if (syncs === undefined) return this.#start(directory)
    // If the running sync fails, the waiting callers fail too: another sync could report success
    // for changes that were lost.
    syncs.next ??= syncs.running.then(() => this.#start(directory))
    return syncs.next
  }

  #start(directory: string): Promise<void> {
    const running = this.#disk.syncDirectory(directory)
    const syncs: Syncs = { running }
    this.#syncs.set(directory, syncs)
    const forget = () => this.#syncs.delete(directory)
    const forgetIfLast = () => {
      if (syncs.next === undefined) forget()
    }
    running.then(forgetIfLast, forget)
    return running
  }
}
