/** The unfinished operations on one key. Neither promise rejects. */
type Lane = { lastWrite: Promise<unknown>; all: Promise<unknown>; count: number }

/**
 * Runs the operations on each key in the order of their calls. Consecutive reads of a key run
 * concurrently, as do different keys.
 */
export class KeyOrder {
  readonly #lanes = new Map<string, Lane>()

  run<T>(key: string, access: 'read' | 'write', operation: () => Promise<T>): Promise<T> {
    const lane = this.#lanes.get(key) ?? { lastWrite: NOW, all: NOW, count: 0 }
    this.#lanes.set(key, lane)
    lane.count++
    const result = (access === 'write' ? lane.all : lane.lastWrite).then(operation)
    const leave = () => {
      if (--lane.count === 0) this.#lanes.delete(key)
    }
    const ended = result.then(leave, leave)
    lane.all = lane.all.then(() => ended)
    if (access === 'write') lane.lastWrite = ended
    return result
  }
}

const NOW = Promise.resolve()
