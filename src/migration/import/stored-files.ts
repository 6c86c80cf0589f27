import { setImmediate } from 'node:timers/promises'
import { LOOKUP_FILES_MAX, lookUpFiles, type PathDetails } from '../../api-types/import.ts'
import { Batcher } from '../../base/batcher.ts'
import { ok, type Result } from '../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'

type Lookup = {
  readonly repository: string
  readonly path: string
  downloadedMs?: number | undefined
}

/** Result of a file lookup. `sha1` is undefined if the file is missing from the server. */
export type StoredFile = PathDetails & { readonly sha1: string | undefined }

type LookupResult = Result<StoredFile, Failure>

/** Looks up which files Aether has stored. Concurrent lookups are batched into one request. */
export class StoredFiles {
  readonly #server: Server
  readonly #batcher = new Batcher<Lookup, LookupResult>({
    run: (files) => this.#lookUpBatch(files),
    itemsMax: LOOKUP_FILES_MAX,
    gather: setImmediate,
  })

  private constructor(server: Server) {
    this.#server = server
  }

  /**
   * Returns an instance, or a message that explains why this caller cannot preserve timestamps. In
   * that case the import cannot compare files either.
   */
  static async open(server: Server): Promise<Result<StoredFiles | string, Failure>> {
    const response = await callRepository(server, lookUpFiles, { files: [] })
    if (response.ok) return ok(new StoredFiles(server))
    const isDenied = response.error.statusCode === 401 || response.error.statusCode === 403
    return isDenied ? ok('Only an administrator can preserve file timestamps.') : response
  }

  /** Looks up a file without querying upstreams. The server also records `downloadedMs`. */
  find(file: Lookup): Promise<LookupResult> {
    return this.#batcher.add(file)
  }

  /**
   * Returns the repositories that contain the directory. Uses a lookup, because a directory listing
   * would make a proxy query its upstream.
   */
  async findRepositoriesWith(
    directory: string,
    repositories: readonly string[],
  ): Promise<Result<readonly string[], Failure>> {
    const path = `${directory}/`
    const lookups = await Promise.all(
      repositories.map((repository) => this.find({ repository, path })),
    )
    for (const lookup of lookups) if (!lookup.ok) return lookup
    const holders = repositories.filter((_, index) => {
      const lookup = lookups[index]
      return lookup?.ok && lookup.value.isDirectory
    })
    return ok(holders)
  }

  async #lookUpBatch(files: readonly Lookup[]): Promise<readonly LookupResult[]> {
    const response = await callRepository(this.#server, lookUpFiles, { files })
    if (!response.ok) return files.map(() => response)
    const { sha1s, details } = response.value
    return files.map((_, index) => ok({ ...details?.[index], sha1: sha1s[index] ?? undefined }))
  }
}
