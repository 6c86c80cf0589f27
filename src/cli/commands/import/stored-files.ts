import { LOOKUP_FILES_MAX, lookUpFiles } from '../../../api-types/import.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'
import type { Failure } from '../../output/failure.ts'

type Asked = {
  readonly repository: string
  readonly path: string
  downloadedMs?: number | undefined
}

type Waiting = {
  readonly file: Asked
  readonly resolve: (answer: Result<string | undefined, Failure>) => void
}

/** Asks the server which files it has. Questions that come together share one request. */
export class StoredFiles {
  readonly #server: Server
  readonly #waiting: Waiting[] = []
  #isAsking = false

  private constructor(server: Server) {
    this.#server = server
  }

  /** Or a sentence on why an import into this server can neither keep dates nor compare. */
  static async open(server: Server): Promise<Result<StoredFiles | string, Failure>> {
    const answer = await callRepository(server, lookUpFiles, { files: [] })
    if (answer.ok && answer.value.keepsHistory) return ok(new StoredFiles(server))
    if (answer.ok || answer.error.statusCode === 404) {
      return ok('Dates are kept once all nodes run a newer Aether.')
    }
    const isRefused = answer.error.statusCode === 401 || answer.error.statusCode === 403
    return isRefused ? ok('Only an administrator can set dates.') : answer
  }

  /** The SHA-1 of the file there; undefined if it has none. The server notes `downloadedMs`. */
  sha1(file: Asked): Promise<Result<string | undefined, Failure>> {
    const { promise, resolve } = Promise.withResolvers<Result<string | undefined, Failure>>()
    this.#waiting.push({ file, resolve })
    if (!this.#isAsking) void this.#askAll()
    return promise
  }

  async #askAll(): Promise<void> {
    this.#isAsking = true
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, LOOKUP_FILES_MAX)
      const files = batch.map(({ file }) => file)
      const answer = await callRepository(this.#server, lookUpFiles, { files })
      for (const [index, { resolve }] of batch.entries()) {
        resolve(answer.ok ? ok(answer.value.sha1s[index] ?? undefined) : answer)
      }
    }
    this.#isAsking = false
  }
}
