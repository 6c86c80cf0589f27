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

/** Reads and writes the records of infrastructure services in the control state. */
export class ServiceStore {
  readonly #options: ServiceStoreOptions

  constructor(options: ServiceStoreOptions) {
    this.#options = options
  }

  /**
   * Returns a service's committed record, or undefined if there is none or it has a newer format.
   */
  async read(name: string): Promise<Result<ServiceRecord | undefined, Unavailable>> {
    const found = await this.#options.control.get(SERVICES + name)
    if (!found.ok) return found
    return ok(found.value && decodeRecord<ServiceRecord>(found.value.value))
  }

  /** Returns a service's minimum version, or undefined if any version may run. */
  minVersion(name: string): Promise<Result<string | undefined, Unavailable>> {
    return readMinVersion(this.#options.control, name)
  }

  /**
   * Reports whether a record may have a version with a build digest, such as `0.12.0+1a2b3c4d`. It
   * only searches the stored text for a plus sign.
   */
  async hasUnreleasedBuilds(): Promise<boolean> {
    const records = await this.#options.control.list(SERVICES)
    return records.ok && records.value.some(({ value }) => value.includes('+'))
  }

  /**
   * Updates a record with `change`, and returns the result. Nothing is written if `change` returns
   * undefined or the same object. `change` is called again after a conflict. Jars that the update
   * removes from the record are released.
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
      // A newer Aether wrote the record in a format that this version would corrupt.
      if (read.value !== undefined && found === undefined) return ok(undefined)
      const changed = change(found)
      if (changed === undefined || changed === found) return ok(found)
      const written = await control.write([{ kind: 'put', key, value: encodeRecord(changed) }], {
        preconditions: [{ key, revision: read.value?.revision ?? 'absent' }],
        requestId: newRequestId(),
      })
      if (written.ok) {
        const kept = new Set(jarsIn(changed).map(({ reference }) => reference))
        const previousJars = found === undefined ? [] : jarsIn(found)
        for (const { digest, reference } of previousJars) {
          if (!kept.has(reference)) void blobs.release(digest, reference)
        }
        return ok(changed)
      }
      return written.error.kind === 'conflict' ? 'conflict' : err(written.error)
    })
  }
}
