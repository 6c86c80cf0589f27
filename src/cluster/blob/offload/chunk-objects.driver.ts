/**
 * Stores chunks in an external object store, under these keys:
 *
 *     <installation>/<the blob's digest>/<generation>/<the chunk's digest>
 *
 * Each object belongs to one reference, and generations are never reused, so a late delete cannot
 * affect a new upload of the same content. The installation is a random name that is not backed up,
 * so a restored cluster with the same settings never touches the original's objects.
 */

import { randomBytes, randomUUID, subtle } from 'node:crypto'
import { hex } from '../../../base/bytes.ts'
import { AetherError } from '../../../base/fault.ts'
import type { Digest, RequestId } from '../../../base/ids.ts'
import type { ControlOperation, ControlStore, Revision } from '../../../base/port.ts'
import { CHUNK_BYTES } from '../../../storage/index.ts'
import type { ObjectStore } from '../../../storage/s3-client/index.ts'
import type { ReferenceName } from '../references/chunk-index.driver.ts'
import { readInstallation, saveInstallation } from './installation-file.disk.ts'
import { unavailableError, valueOrThrow } from './store-errors.ts'

/** Control key of the installation name. Absent if the cluster has never had an object store. */
export const INSTALLATION_KEY = 'cluster/object-store'

/**
 * Control key of the URL of the store in use. Absent before the first object is written, and after
 * a move back has started.
 */
export const URL_KEY = 'cluster/object-store-url'

const OBJECT_KEY = /^[0-9a-f]+\/([0-9a-f]{64})\/([0-9a-f]{32})\/([0-9a-f]{64})$/

export type Control = Pick<ControlStore, 'get' | 'write'>

export type ChunkObjectsOptions = {
  readonly store: ObjectStore
  readonly control: Control
  /** Path of this node's copy of the installation name. */
  readonly installationFile: string
  /** Rejects if the store is a service of this same cluster. */
  readonly requireOutside: () => Promise<void>
}

/**
 * Reads and writes chunk objects. All methods reject with an AetherError if the store or the
 * control state is unavailable.
 */
export class ChunkObjects {
  readonly #store: ObjectStore
  readonly #control: Control
  readonly #installationFile: string
  readonly #requireOutside: () => Promise<void>
  #installation: string | undefined
  #isUrlRecorded = false
  /**
   * True after a successful write, until a write fails or `checkStore` runs. Writes skip
   * `checkStore` meanwhile.
   */
  #isWritable = false

  constructor({ store, control, installationFile, requireOutside }: ChunkObjectsOptions) {
    this.#installationFile = installationFile
    this.#requireOutside = requireOutside
    this.#store = store
    this.#control = control
  }

  get url(): string {
    return this.#store.url
  }

  /**
   * Writes a chunk's object. Returns false without writing if the bytes do not match the chunk's
   * digest.
   */
  async put(name: ReferenceName, bytes: Uint8Array): Promise<boolean> {
    if ((await computeSha256(bytes)) !== name.chunk) return false
    if (!this.#isWritable) await this.checkStore()
    try {
      await this.#store.put(await this.#objectKey(name), bytes, name.chunk)
    } catch (cause) {
      this.#isWritable = false
      throw cause
    }
    // Record the URL only after a successful write, so that the cluster is never bound to a store
    // that it cannot write to.
    while (!this.#isUrlRecorded) {
      await writeIf(this.#control, { kind: 'put', key: URL_KEY, value: this.url }, 'absent')
      await this.checkUrl()
    }
    this.#isWritable = true
    return true
  }

  /** Rejects if this cluster must not write to the store. */
  async checkStore(): Promise<void> {
    this.#isWritable = false
    await this.#requireOutside()
    await this.checkUrl()
  }

  /** Rejects if this node is configured with a different store than the cluster uses. */
  async checkUrl(): Promise<void> {
    const recorded = valueOrThrow(await this.#control.get(URL_KEY))?.value
    this.#isUrlRecorded = recorded === this.url
    if (recorded === undefined || this.#isUrlRecorded) return
    throw new AetherError(
      'object-store-failed',
      `this cluster uses the object store ${recorded}, but ${this.url} is configured`,
      'Set s3 in [storage] back to the store that the cluster uses. If you want to switch stores, also set move_back = true. Wait until all content has moved back to the nodes, then change s3.',
    )
  }

  /** Deletes the recorded URL, so that the cluster can switch to another store later. */
  async releaseUrl(): Promise<void> {
    await this.checkUrl()
    const found = valueOrThrow(await this.#control.get(URL_KEY))
    if (found === undefined) return
    await writeIf(this.#control, { kind: 'delete', key: URL_KEY }, found.revision)
  }

  /** Returns the chunk's bytes, or undefined if the object is missing or damaged. */
  async get(name: ReferenceName): Promise<Uint8Array | undefined> {
    const bytes = await this.#store.get(await this.#objectKey(name), CHUNK_BYTES)
    if (bytes === undefined) return undefined
    return (await computeSha256(bytes)) === name.chunk ? bytes : undefined
  }

  /** Reports whether the object is readable and has this size. Does not check its content. */
  async has(name: ReferenceName, sizeBytes: number): Promise<boolean> {
    return (await this.#store.probe(await this.#objectKey(name))) === sizeBytes
  }

  async remove(name: ReferenceName): Promise<void> {
    await this.#store.remove(await this.#objectKey(name))
  }

  /**
   * Yields the objects of this installation, or of one blob. Skips keys that are not chunk objects.
   */
  async *list(blob?: Digest): AsyncGenerator<ReferenceName> {
    const prefix = `${await this.installation()}/${blob ?? ''}`
    for await (const { key } of this.#store.list(prefix)) {
      const match = OBJECT_KEY.exec(key)
      if (match === null) continue
      const [, blobDigest, generation, chunk] = match
      yield { blob: blobDigest, generation, chunk } as ReferenceName
    }
  }

  async #objectKey({ blob, generation, chunk }: ReferenceName): Promise<string> {
    return [await this.installation(), blob, generation, chunk].join('/')
  }

  /**
   * Returns the installation name, which is this cluster's folder in the store. Creates the name on
   * first use.
   */
  async installation(): Promise<string> {
    const key = INSTALLATION_KEY
    const path = this.#installationFile
    while (this.#installation === undefined) {
      this.#installation = valueOrThrow(await this.#control.get(key))?.value
      if (this.#installation === undefined) {
        const value = (await readInstallation(path)) ?? randomBytes(8).toString('hex')
        await writeIf(this.#control, { kind: 'put', key, value }, 'absent')
      } else {
        await saveInstallation(path, this.#installation)
      }
    }
    return this.#installation
  }
}

/**
 * Writes `operation` if its key has the given revision. Returns false if another node wrote first.
 */
export async function writeIf(
  control: Control,
  operation: ControlOperation,
  revision: Revision | 'absent',
): Promise<boolean> {
  const written = await control.write([operation], {
    preconditions: [{ key: operation.key, revision }],
    requestId: `objects-${randomUUID()}` as RequestId,
  })
  if (!written.ok && written.error.kind !== 'conflict') throw unavailableError(written.error.reason)
  return written.ok
}

/** Computes the SHA-256 on another thread, since hashing 4 MiB would block requests. */
async function computeSha256(bytes: Uint8Array): Promise<string> {
  return hex(new Uint8Array(await subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)))
}
