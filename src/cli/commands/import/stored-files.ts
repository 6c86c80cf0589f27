import { LOOKUP_FILES_MAX, lookUpFiles } from '../../../api-types/import.ts'
import { err, ok, type Result } from '../../../base/result.ts'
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

  /** The error is a sentence on why this import can neither keep dates nor compare. */
  static async open(server: Server): Promise<Result<StoredFiles, string>> {
    const answer = await callRepository(server, lookUpFiles, { files: [] })
    if (answer.ok) return ok(new StoredFiles(server))
    const { statusCode, message } = answer.error
    if (statusCode === 401 || statusCode === 403) return err('Only an administrator can set dates.')
    return err(statusCode === 404 ? 'The server is too old to keep dates.' : message)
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
