import { LRUCache } from 'lru-cache'
import type { DiskFile } from './file-system.ts'

type Handle = { readonly file: Promise<DiskFile>; users: number; isDropped: boolean }

/** An LRU cache of files that stay open between reads. */
export class FileHandles {
  readonly #open: (path: string) => Promise<DiskFile>
  readonly #handles: LRUCache<string, Handle>

  constructor(open: (path: string) => Promise<DiskFile>, limit: number) {
    this.#open = open
    const dispose = (handle: Handle) => {
      handle.isDropped = true
      closeIfUnused(handle)
    }
    this.#handles = new LRUCache({ max: limit, dispose })
  }

  /** Runs `body` with the open file at `path`. `body` must not close or retain the file. */
  async use<T>(path: string, body: (file: DiskFile) => Promise<T>): Promise<T> {
    const handle = this.#handles.get(path) ?? this.#openHandle(path)
    handle.users++
    this.#handles.set(path, handle)
    try {
      return await body(await handle.file)
    } finally {
      handle.users--
      if (handle.isDropped) closeIfUnused(handle)
    }
  }

  /** Drops the cached handle for `path`. Call it after the file was replaced or removed. */
  drop(path: string): void {
    this.#handles.delete(path)
  }

  /** Closes all files. A file in use is closed when its last user has finished. */
  clear(): void {
    this.#handles.clear()
  }

  #openHandle(path: string): Handle {
    const handle = { file: this.#open(path), users: 0, isDropped: false }
    handle.file.catch(() => {
      if (this.#handles.peek(path) === handle) this.#handles.delete(path)
    })
    return handle
  }
}

/**
 * Closes the file if it has no users. Errors are ignored, since closing a read-only file loses no
 * data.
 */
function closeIfUnused(handle: Handle): void {
  if (handle.users > 0) return
  handle.file.then((file) => file.close()).catch(() => {})
}
