import type { ControlChange, Revision } from '../../base/port.ts'
import type { Watch } from '../control/index.ts'

type Follower = { readonly watch: Watch; readonly inherited: Revision }

/**
 * Tracks the in-memory copies of the control state that requests are answered from, such as tokens
 * and blocks. Each follows one key prefix, and has handled a change once it asks for the next.
 */
export class Followers {
  readonly #byPrefix = new Map<string, Follower>()
  readonly #onProgress: () => void

  constructor(onProgress: () => void) {
    this.#onProgress = onProgress
  }

  /** Tracks a watch until it is returned. It replaces an earlier watch of the same prefix. */
  add(prefix: string, watch: Watch, revision: Revision): AsyncIterable<ControlChange> {
    const earlier = this.#byPrefix.get(prefix)
    const follower = { watch, inherited: earlier ? handledBy(earlier) : revision }
    this.#byPrefix.set(prefix, follower)
    watch.onHandled = this.#onProgress
    const end = () => {
      if (this.#byPrefix.get(prefix) === follower) this.#byPrefix.delete(prefix)
      this.#onProgress()
      return watch.return()
    }
    return { [Symbol.asyncIterator]: () => ({ next: () => watch.next(), return: end }) }
  }

  follow(key: string): boolean {
    return [...this.#byPrefix.keys()].some((prefix) => key.startsWith(prefix))
  }

  haveHandled(revision: Revision): boolean {
    return [...this.#byPrefix.values()].every((follower) => handledBy(follower) >= revision)
  }
}

function handledBy({ watch, inherited }: Follower): Revision {
  return watch.handled ?? inherited
}
