/**
 * Chunks as objects in an outside store:
 *
 *     <installation>/<the blob's digest>/<generation>/<the chunk's digest>
 *
 * An object belongs to one reference, and a generation is never used again. So a late delete cannot
 * hit a new upload of the same bytes. The installation is a random name that backups leave out, so
 * a restored cluster with the same settings touches no object of the original.
 */

import { randomBytes, randomUUID, subtle } from 'node:crypto'
import { hex } from '../../../base/bytes.ts'
import { AetherError } from '../../../base/fault.ts'
import type { Digest, RequestId } from '../../../base/ids.ts'
import type { ControlOperation, ControlStore, Revision, Unavailable } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { CHUNK_BYTES } from '../../../storage/index.ts'
import type { ObjectStore } from '../../../storage/s3-client/index.ts'
import type { ReferenceName } from '../references/chunk-index.driver.ts'

/** Absent in a cluster that never had an object store. */
export const INSTALLATION_KEY = 'cluster/object-store'

/** The store that has the objects; absent before the first one, and after a move back has begun. */
export const URL_KEY = 'cluster/object-store-url'

const OBJECT_KEY = /^[0-9a-f]+\/([0-9a-f]{64})\/([0-9a-f]{32})\/([0-9a-f]{64})$/

export type Control = Pick<ControlStore, 'get' | 'write'>

export type ChunkObjectsOptions = {
  readonly store: ObjectStore
  readonly control: Control
  /** Rejects when the store is a service of this very cluster. */
  readonly requireOutside: () => Promise<void>
}

/** All calls reject with an AetherError when the store or the control state does not answer. */
export class ChunkObjects {
  readonly #store: ObjectStore
  readonly #control: Control
  readonly #requireOutside: () => Promise<void>
  #installation: string | undefined
  #isUrlRecorded = false
  /** The latest write has succeeded, so the next one needs no check of the store. */
  #isWritable = false

  constructor({ store, control, requireOutside }: ChunkObjectsOptions) {
    this.#requireOutside = requireOutside
    this.#store = store
    this.#control = control
  }

  get url(): string {
    return this.#store.url
  }

  /** False, and nothing is written, when the bytes are not those of the chunk. */
  async put(name: ReferenceName, bytes: Uint8Array): Promise<boolean> {
    if ((await sha256Of(bytes)) !== name.chunk) return false
    if (!this.#isWritable) await this.checkStore()
    try {
      await this.#store.put(await this.#keyOf(name), bytes, name.chunk)
    } catch (cause) {
      this.#isWritable = false
      throw cause
    }
    // Only now, so that a store which takes nothing is never the cluster's.
    while (!this.#isUrlRecorded) {
      await writeIf(this.#control, { kind: 'put', key: URL_KEY, value: this.url }, 'absent')
      await this.checkUrl()
    }
    this.#isWritable = true
    return true
  }

  /** Rejects when this cluster must not write to the store. */
  async checkStore(): Promise<void> {
    this.#isWritable = false
    await this.#requireOutside()
    await this.checkUrl()
  }

  /** Rejects when the cluster keeps its objects in another store than this node's settings name. */
  async checkUrl(): Promise<void> {
    const recorded = answerOf(await this.#control.get(URL_KEY))?.value
    this.#isUrlRecorded = recorded === this.url
    if (recorded === undefined || this.#isUrlRecorded) return
    throw new AetherError(
      'object-store-failed',
      `this cluster uses the object store ${recorded}, but ${this.url} is configured`,
      'Set s3 in [storage] back to the store that the cluster uses. If you want to switch stores, also set move_back = true. Wait until all content has moved back to the nodes, then change s3.',
    )
  }

  /** Lets the cluster choose another store later. */
  async releaseUrl(): Promise<void> {
    await this.checkUrl()
    const found = answerOf(await this.#control.get(URL_KEY))
    if (found === undefined) return
    await writeIf(this.#control, { kind: 'delete', key: URL_KEY }, found.revision)
  }

  /** The chunk's bytes; undefined when the object is missing or has others. */
  async get(name: ReferenceName): Promise<Uint8Array | undefined> {
    const bytes = await this.#store.get(await this.#keyOf(name), CHUNK_BYTES)
    return bytes !== undefined && (await sha256Of(bytes)) === name.chunk ? bytes : undefined
  }

  /** Whether the object can be read and has this size. Its content is not checked. */
  async has(name: ReferenceName, sizeBytes: number): Promise<boolean> {
    return (await this.#store.probe(await this.#keyOf(name))) === sizeBytes
  }

  async remove(name: ReferenceName): Promise<void> {
    await this.#store.remove(await this.#keyOf(name))
  }

  /** The objects of this installation, or of one blob. Others' files among them are left out. */
  async *list(blob?: Digest): AsyncGenerator<ReferenceName> {
    for await (const { key } of this.#store.list(`${await this.installation()}/${blob ?? ''}`)) {
      const [, blob, generation, chunk] = OBJECT_KEY.exec(key) ?? []
      if (generation !== undefined) yield { blob, generation, chunk } as ReferenceName
    }
  }

  async #keyOf({ blob, generation, chunk }: ReferenceName): Promise<string> {
    return [await this.installation(), blob, generation, chunk].join('/')
  }

  /** The folder of this cluster in the store. */
  async installation(): Promise<string> {
    const key = INSTALLATION_KEY
    while (this.#installation === undefined) {
      this.#installation = answerOf(await this.#control.get(key))?.value
      if (this.#installation !== undefined) break
      const value = randomBytes(8).toString('hex')
      await writeIf(this.#control, { kind: 'put', key, value }, 'absent')
    }
    return this.#installation
  }
}

/** False when the key has another revision, because another node was first. */
export async function writeIf(
  control: Control,
  operation: ControlOperation,
  revision: Revision | 'absent',
): Promise<boolean> {
  const written = await control.write([operation], {
    preconditions: [{ key: operation.key, revision }],
    requestId: `objects-${randomUUID()}` as RequestId,
  })
  if (!written.ok && written.error.kind !== 'conflict') throw noAnswer(written.error.reason)
  return written.ok
}

/** An error and its advice as one line of a status. */
export function describeFailure(cause: unknown): string {
  const next = cause instanceof AetherError ? `. ${cause.next}` : ''
  return `${errorMessage(cause)}${next}`
}

/** The value of an answer of the cluster. Throws when there is none. */
export function answerOf<T>(answer: Result<T, Unavailable>): T {
  if (answer.ok) return answer.value
  throw noAnswer(answer.error.reason)
}

function noAnswer(reason: string): AetherError {
  return new AetherError('object-store-failed', reason, 'aether cluster status')
}

/** On another thread, since 4 MiB would hold up requests. */
async function sha256Of(bytes: Uint8Array): Promise<string> {
  return hex(new Uint8Array(await subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)))
}
