import { concat } from '../../base/bytes.ts'

/** How a process has ended, as Node reports it. */
type End = { readonly exitCode: number | null; readonly signalCode: string | null }

/** Node follows its message with a native stack trace of some kilobytes. */
const KEPT_BYTES = 16 * 1_024

/** What Java prints for `-XX:+ExitOnOutOfMemoryError`, before it ends with this code. */
const JAVA = /Terminating due to java\.lang\.OutOfMemoryError: ([^\n]{1,100})/
const JAVA_CODE = 3

/** What V8 prints before it aborts. */
const JAVASCRIPT = /JavaScript heap out of memory/

/** The end of a program's output, in which a runtime says why it has given up. */
export class LastOutput {
  readonly #chunks = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] }
  readonly #sizes = { stdout: 0, stderr: 0 }

  /** The chunk must not change afterwards. */
  add(stream: 'stdout' | 'stderr', chunk: Uint8Array): void {
    const chunks = this.#chunks[stream]
    chunks.push(chunk)
    this.#sizes[stream] += chunk.length
    while (this.#sizes[stream] - (chunks[0]?.length ?? 0) >= KEPT_BYTES) {
      this.#sizes[stream] -= chunks.shift()?.length ?? 0
    }
  }

  /** The reason of an end for lack of heap; undefined for any other end. */
  outOfMemory({ exitCode, signalCode }: End): string | undefined {
    const { stdout, stderr } = this.#chunks
    const text = new TextDecoder('utf-8').decode(concat([...stdout, ...stderr]))
    const java = exitCode === JAVA_CODE ? JAVA.exec(text)?.[1] : undefined
    const isAborted = signalCode === 'SIGABRT' && JAVASCRIPT.test(text)
    const what = isAborted ? 'JavaScript heap' : java?.trim()
    return what && `ran out of memory (${what}): increase its memory setting`
  }
}
