/**
 * Shares what is derived from POMs among all requests and jobs of a process. Most modules of a
 * company have the same parent, which is a thousand times larger than they are.
 *
 * Invariant: a result is a pure function of its key, which names only content: digests, values of
 * expressions, and other shared objects. Nothing is ever invalidated, and a caller can reach only
 * results of POMs whose bytes it has read itself.
 */
import type { Result } from '../../base/result.ts'
import { budgeted } from '../store/heap-budget.ts'

/** A text stands for its value, and an object, which must never change, for its identity. */
export type Key = readonly (string | object)[]

type Entry = { readonly value: unknown; readonly sizeBytes: number }

type Host = {
  readonly digestOf: (bytes: Uint8Array) => string
  readonly sleep: (ms: number) => Promise<void>
}

/** Estimated memory of all results. Those of one Spring Boot version take about 5 MB. */
const SIZE_BYTES_MAX = 64 * 1_024 * 1_024

/** An unused result is released after once to twice this time. Slow modules take as long to build. */
const GENERATION_MS = 2 * 60_000

/** Estimated memory of an entry without its key and value, and of a parsed POM per byte of text. */
const ENTRY_BYTES = 512
const PARSED_BYTES_PER_BYTE = 4

/** The size of a result that must not be kept. */
const UNSHARED = Infinity

/** A cache of two generations. A result that is used moves to the current one. */
export class SharedResults {
  /** With 0, nothing is shared. */
  sizeBytesMax = SIZE_BYTES_MAX
  readonly #names = new WeakMap<object, string>()
  #nameCount = 0
  #current = new Map<string, Entry>()
  #previous = new Map<string, Entry>()
  #currentBytes = 0
  #host: Host | undefined
  #isAging = false

  /**
   * Recognizes POMs by digest from now on, and releases unused results. A command or a page ends
   * soon, and needs neither: it recognizes a POM by the identity of its bytes.
   */
  open(host: Host): void {
    this.#host = host
  }

  /** Returns the result for `key`, which must determine what `derive` returns. */
  of<T>(key: Key, derive: () => T, sizeBytesOf: (value: T) => number): T {
    if (this.sizeBytesMax === 0) return derive()
    const name = key.map((it) => (typeof it === 'string' ? it : this.#nameOf(it))).join(' ')
    const current = this.#current.get(name)
    if (current !== undefined) return current.value as T
    let entry = this.#previous.get(name)
    if (entry === undefined) {
      const value = derive()
      entry = { value, sizeBytes: ENTRY_BYTES + name.length + sizeBytesOf(value) }
    }
    this.#keep(name, entry)
    return entry.value as T
  }

  /** Returns what `parse`, whose name is `kind`, makes of a POM. Errors are not shared. */
  parsed<T, E>(kind: string, bytes: Uint8Array, parse: () => Result<T, E>): Result<T, E> {
    const sizeBytesOf = ({ ok }: Result<T, E>) =>
      ok ? PARSED_BYTES_PER_BYTE * bytes.length : UNSHARED
    return this.of([kind, this.#host?.digestOf(bytes) ?? bytes], parse, sizeBytesOf)
  }

  #nameOf(part: object): string {
    let name = this.#names.get(part)
    if (name === undefined) {
      name = `#${this.#nameCount++}`
      this.#names.set(part, name)
    }
    return name
  }

  #keep(name: string, entry: Entry): void {
    if (entry.sizeBytes === UNSHARED) return
    // An oversized result counts too, and so soon displaces the small ones that refer to it.
    const generationBytesMax = budgeted('pomResults', this.sizeBytesMax) / 2
    if (this.#currentBytes + entry.sizeBytes > generationBytesMax) this.#beginGeneration()
    this.#current.set(name, entry)
    this.#currentBytes += entry.sizeBytes
    if (!this.#isAging && this.#host !== undefined) void this.#age(this.#host)
  }

  #beginGeneration(): void {
    this.#previous = this.#current
    this.#current = new Map()
    this.#currentBytes = 0
  }

  async #age({ sleep }: Host): Promise<void> {
    this.#isAging = true
    while (this.#current.size + this.#previous.size > 0) {
      await sleep(GENERATION_MS)
      this.#beginGeneration()
    }
    this.#isAging = false
  }
}

/** The results of this process. */
export const sharedResults = new SharedResults()
