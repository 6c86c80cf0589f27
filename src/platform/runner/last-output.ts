import { concat } from '../../base/bytes.ts'

/** Exit status of a child process. */
type ExitStatus = { readonly exitCode: number | null; readonly signalCode: string | null }

/** Bytes kept per stream. Node prints a native stack trace of a few KB after its error message. */
const KEPT_BYTES = 16 * 1_024

/** Message and exit code of a JVM that exits because of `-XX:+ExitOnOutOfMemoryError`. */
const JAVA_OOM = /Terminating due to java\.lang\.OutOfMemoryError: ([^\n]{1,100})/
const JAVA_OOM_EXIT_CODE = 3

/** Message that V8 prints before it aborts. */
const V8_OOM = /JavaScript heap out of memory/

/** Keeps the tail of a program's output, to detect out-of-memory errors after it exits. */
export class LastOutput {
  readonly #chunks = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] }
  readonly #sizes = { stdout: 0, stderr: 0 }

  /** Appends a chunk without copying it. The caller must not modify the chunk afterwards. */
  add(stream: 'stdout' | 'stderr', chunk: Uint8Array): void {
    const chunks = this.#chunks[stream]
    chunks.push(chunk)
    this.#sizes[stream] += chunk.length
    // Drop the oldest chunk while the others still hold `KEPT_BYTES`.
    while (this.#sizes[stream] - (chunks[0]?.length ?? 0) >= KEPT_BYTES) {
      this.#sizes[stream] -= chunks.shift()?.length ?? 0
    }
  }

  /** Returns the exit reason if the program ran out of memory, and undefined otherwise. */
  outOfMemory(status: ExitStatus): string | undefined {
    const { stdout, stderr } = this.#chunks
    const text = new TextDecoder('utf-8').decode(concat([...stdout, ...stderr]))
    const area = exhaustedArea(status, text)
    return area && `ran out of memory (${area}): increase its memory setting`
  }
}

/** Returns the memory area that V8 or the JVM reported as exhausted before it exited. */
function exhaustedArea({ exitCode, signalCode }: ExitStatus, output: string): string | undefined {
  if (signalCode === 'SIGABRT' && V8_OOM.test(output)) return 'JavaScript heap'
  if (exitCode === JAVA_OOM_EXIT_CODE) return JAVA_OOM.exec(output)?.[1]?.trim()
  return undefined
}
