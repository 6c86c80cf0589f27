import { setImmediate } from 'node:timers/promises'
import { LOOKUP_FILES_MAX, lookUpFiles } from '../../../api-types/import.ts'
import { Batcher } from '../../../base/batcher.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'
import type { Failure } from '../../output/failure.ts'

type Asked = {
  readonly repository: string
  readonly path: string
  downloadedMs?: number | undefined
}

type Answer = Result<string | undefined, Failure>

/** Asks the server which files it has. Questions that come together share one request. */
export class StoredFiles {
  readonly #server: Server
  readonly #batcher = new Batcher<Asked, Answer>({
    run: (files) => this.#ask(files),
    itemsMax: LOOKUP_FILES_MAX,
    gather: setImmediate,
  })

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
  sha1(file: Asked): Promise<Answer> {
    return this.#batcher.add(file)
  }

  async #ask(files: readonly Asked[]): Promise<readonly Answer[]> {
    const answer = await callRepository(this.#server, lookUpFiles, { files })
    return files.map((_, at) => (answer.ok ? ok(answer.value.sha1s[at] ?? undefined) : answer))
  }
}
