import { LRUCache } from 'lru-cache'
import type { DiskFile } from './file-system.ts'

type Handle = { readonly file: Promise<DiskFile>; users: number; isDropped: boolean }

/** Files that stay open between reads: the least recently used are closed beyond a limit. */
export class FileHandles {
  readonly #open: (path: string) => Promise<DiskFile>
  readonly #handles: LRUCache<string, Handle>

  constructor(open: (path: string) => Promise<DiskFile>, limit: number) {
    this.#open = open
    const dispose = (handle: Handle) => {
      handle.isDropped = true
      close(handle)
    }
    this.#handles = new LRUCache({ max: limit, dispose })
  }

  /** Runs `body` with the file at `path`. `body` neither closes nor keeps it. */
  async use<T>(path: string, body: (file: DiskFile) => Promise<T>): Promise<T> {
    const handle = this.#handles.get(path) ?? this.#opening(path)
    handle.users++
    this.#handles.set(path, handle)
    try {
      return await body(await handle.file)
    } finally {
      handle.users--
      if (handle.isDropped) close(handle)
    }
  }

  /** Forgets the file at `path`, after it was replaced or removed. */
  drop(path: string): void {
    this.#handles.delete(path)
  }

  /** Closes all files, those in use as soon as they are not. */
  clear(): void {
    this.#handles.clear()
  }

  #opening(path: string): Handle {
    const handle = { file: this.#open(path), users: 0, isDropped: false }
    handle.file.catch(() => {
      if (this.#handles.peek(path) === handle) this.#handles.delete(path)
    })
    return handle
  }
}

/** Closing a file that was only read cannot lose anything, so its failure is of no interest. */
function close(handle: Handle): void {
  if (handle.users > 0) return
  handle.file.then((file) => file.close()).catch(() => {})
}
