import { setImmediate } from 'node:timers/promises'
import { LOOKUP_FILES_MAX, lookUpFiles, type PathDetails } from '../../api-types/import.ts'
import { Batcher } from '../../base/batcher.ts'
import { ok, type Result } from '../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'

type Asked = {
  readonly repository: string
  readonly path: string
  downloadedMs?: number | undefined
}

/** `sha1` is undefined if the server lacks the file. */
export type StoredFile = PathDetails & { readonly sha1: string | undefined }

type Answer = Result<StoredFile, Failure>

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
      return ok('To preserve file timestamps, first upgrade Aether on all nodes.')
    }
    const isRefused = answer.error.statusCode === 401 || answer.error.statusCode === 403
    return isRefused ? ok('Only an administrator can preserve file timestamps.') : answer
  }

  /** It asks no upstream. The server notes `downloadedMs`. */
  find(file: Asked): Promise<Answer> {
    return this.#batcher.add(file)
  }

  /** Those of the repositories with such a directory. Its listing would make a proxy ask for it. */
  async holdersOf(directory: string, repositories: readonly string[]): Promise<readonly string[]> {
    const path = `${directory}/`
    const found = await Promise.all(
      repositories.map((repository) => this.find({ repository, path })),
    )
    return repositories.filter((_, at) => found[at]?.ok && found[at].value.isDirectory)
  }

  async #ask(files: readonly Asked[]): Promise<readonly Answer[]> {
    const answer = await callRepository(this.#server, lookUpFiles, { files })
    if (!answer.ok) return files.map(() => answer)
    const { sha1s, details } = answer.value
    return files.map((_, at) => ok({ ...details?.[at], sha1: sha1s[at] ?? undefined }))
  }
}
