import { err, ok, type Result } from '../base/result.ts'
import { Semaphore } from '../base/semaphore.ts'
import { readFromJar } from '../build-tools/jar.ts'
import { type Failure, refused } from '../client/failure.ts'
import { type Server, TEXT_BYTES_MAX } from '../client/server.ts'
import type { ClosureRepository } from '../maven/index.ts'

/**
 * Maximum concurrent fetches: enough to hide latency. An upstream could mistake more for an attack.
 */
export const FETCHES_MAX = 8

/** Limit on files per run, which ends an endless graph. A large project has a few thousand. */
const FILES_MAX = 100_000

/** Limit on POMs and modules, which stay in memory. Those of a large project take 20 MB. */
const READ_BYTES_MAX = 512 * 1_024 * 1_024

const TOO_LARGE = refused(
  'there are too many files for one run',
  'The files fetched so far are recorded. Split the list, and fetch each part.',
)

class Stopped extends Error {}

/** Requests files with a recording's token. Any failure other than a denied file stops the run. */
export class RecordedFiles {
  files = 0
  sizeBytes = 0
  /** The sizes of the recorded files, by their paths. */
  readonly sizes = new Map<string, number>()
  readonly #server: Server
  readonly #onFile: (files: number) => void
  readonly #semaphore = new Semaphore(FETCHES_MAX, Number.POSITIVE_INFINITY)
  #readBytes = 0
  #failure: Failure | undefined

  constructor(server: Server, onFile: (files: number) => void) {
    this.#server = server
    this.#onFile = onFile
  }

  /** Runs `work`, which makes the requests, and returns the failure that has stopped it, if any. */
  async run<T>(work: () => Promise<T>): Promise<Result<T, Failure>> {
    try {
      return ok(await work())
    } catch (cause) {
      if (cause instanceof Stopped && this.#failure) return err(this.#failure)
      throw cause
    }
  }

  /** `unrecorded` is the same server without the recording's token. */
  in(repository: string, unrecorded: Server): ClosureRepository {
    const server = this.#server
    const readFrom = async (source: Server, path: string) => {
      const found = await this.#request(() => source.read(source.urlOf(repository, path)))
      if (!(found instanceof Uint8Array)) return found
      this.#readBytes += found.length
      if (source === server) this.#count(path, found.length)
      return found
    }
    return {
      read: (path) => readFrom(server, path),
      peek: (path) => readFrom(unrecorded, path),
      readInJar: async (path, entry) => {
        const stat = await this.#request(() => unrecorded.stat(unrecorded.urlOf(repository, path)))
        // The entry only serves a prediction, so a jar that is too large to read must not stop the run.
        if (!stat || 'reason' in stat || stat.sizeBytes > TEXT_BYTES_MAX) return undefined
        const jar = await readFrom(unrecorded, path)
        return jar instanceof Uint8Array ? readFromJar(jar, entry) : undefined
      },
      fetch: async (path) => {
        const found = await this.#request(() => server.stat(server.urlOf(repository, path)))
        if (found === undefined || 'reason' in found) return found
        this.#count(path, found.sizeBytes)
        return true
      },
    }
  }

  #request<T>(send: () => Promise<Result<T, Failure>>) {
    return this.#semaphore.run(async () => {
      if (this.#failure !== undefined) throw new Stopped()
      const response = await send()
      if (response.ok) return response.value
      const { statusCode, problem, message } = response.error
      if (statusCode === 403) return { reason: problem?.detail ?? message }
      this.#failure ??= response.error
      throw new Stopped()
    })
  }

  #count(path: string, sizeBytes: number): void {
    this.sizes.set(path, sizeBytes)
    this.files++
    this.sizeBytes += sizeBytes
    if (this.files > FILES_MAX || this.#readBytes > READ_BYTES_MAX) this.#failure ??= TOO_LARGE
    this.#onFile(this.files)
  }
}
