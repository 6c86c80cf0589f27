import { setImmediate } from 'node:timers/promises'
import { BATCH_FILES_MAX, type BatchedFile, importFiles } from '../../api-types/import.ts'
import { Batcher } from '../../base/batcher.ts'
import { frameHead } from '../../bundle-format/index.ts'
import { callRepository } from '../../client/api.ts'
import type { Server } from '../../client/server.ts'

type Upload = { readonly file: BatchedFile; readonly bytes: Uint8Array }

/** Batches concurrent uploads of small files into one request. */
export class FileBatches {
  readonly #server: Server
  readonly #batcher = new Batcher<Upload, boolean | undefined>({
    run: (files) => this.#send(files),
    itemsMax: BATCH_FILES_MAX,
    gather: setImmediate,
  })
  #isDisabled = false

  constructor(server: Server) {
    this.#server = server
  }

  /**
   * Uploads a file in a batch. Returns true if the file is new, and false if the server already had
   * it. Returns undefined if the file needs its own PUT request, which also reports any error.
   */
  async put(file: Omit<BatchedFile, 'sizeBytes'>, bytes: Uint8Array): Promise<boolean | undefined> {
    if (this.#isDisabled) return undefined
    return this.#batcher.add({ file: { ...file, sizeBytes: bytes.length }, bytes })
  }

  async #send(uploads: readonly Upload[]): Promise<readonly (boolean | undefined)[]> {
    const head = frameHead({ files: uploads.map(({ file }) => file) })
    const body = Buffer.concat([head, ...uploads.map(({ bytes }) => bytes)])
    const response = await callRepository(this.#server, importFiles, {}, body)
    if (response.ok) {
      return response.value.outcomes.map((outcome) => {
        if (outcome === 'skipped') return undefined
        return outcome === 'created'
      })
    }
    // A proxy with a lower body size limit would reject every batch.
    const { statusCode } = response.error
    if (statusCode !== undefined && statusCode < 500) this.#isDisabled = true
    return uploads.map(() => undefined)
  }
}
