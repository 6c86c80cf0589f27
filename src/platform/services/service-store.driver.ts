import type { RequestId } from '../../base/ids.ts'
import type { BlobStore, ControlStore, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { decodeRecord, encodeRecord, SERVICES, type ServiceRecord } from '../state/records.ts'
import { readMinVersion } from './min-version.ts'
import { jarsIn } from './service-change.ts'

export type ServiceStoreOptions = {
  readonly control: ControlStore
  readonly blobs: BlobStore
  readonly newRequestId: () => RequestId
}

/** The records of infrastructure services. */
export class ServiceStore {
  readonly #options: ServiceStoreOptions

  constructor(options: ServiceStoreOptions) {
    this.#options = options
  }

  /** The committed record; undefined when there is none. */
  async read(name: string): Promise<Result<ServiceRecord | undefined, Unavailable>> {
    const found = await this.#options.control.get(SERVICES + name)
    if (!found.ok) return found
    return ok(found.value && decodeRecord<ServiceRecord>(found.value.value))
  }

  /** The oldest version that the service allows; undefined when it allows all. */
  minVersion(name: string): Promise<Result<string | undefined, Unavailable>> {
    return readMinVersion(this.#options.control, name)
  }

  /** Whether a record names a version with a build digest, such as `0.3.0+1a2b3c4d`. */
  async hasUnreleasedBuilds(): Promise<boolean> {
    const records = await this.#options.control.list(SERVICES)
    return records.ok && records.value.some(({ value }) => value.includes('+'))
  }

  /**
   * Writes what `change` makes of the record, and resolves with it; nothing where that is undefined
   * or the same object. Asked again when the record has changed meanwhile. Jars that are in no
   * record any more are released.
   */
  async change(
    name: string,
    change: (found: ServiceRecord | undefined) => ServiceRecord | undefined,
  ): Promise<Result<ServiceRecord | undefined, Unavailable | OutcomeUnknown>> {
    const { control, blobs, newRequestId } = this.#options
    const key = SERVICES + name
    return retryOnConflict(CONTENDED, async () => {
      const read = await control.get(key)
      if (!read.ok) return read
      const found = read.value && decodeRecord<ServiceRecord>(read.value.value)
      // A newer Aether has written it in a form that this one would spoil.
      if (read.value !== undefined && found === undefined) return ok(undefined)
      const changed = change(found)
      if (changed === undefined || changed === found) return ok(found)
      const written = await control.write([{ kind: 'put', key, value: encodeRecord(changed) }], {
        preconditions: [{ key, revision: read.value?.revision ?? 'absent' }],
        requestId: newRequestId(),
      })
      if (written.ok) {
        const kept = new Set(jarsIn(changed).map(({ reference }) => reference))
        for (const { digest, reference } of found === undefined ? [] : jarsIn(found)) {
          if (!kept.has(reference)) void blobs.release(digest, reference)
        }
        return ok(changed)
      }
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }
}
