import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapSpace, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { Deployment } from '../state/records.ts'

/** An applied version of a blueprint, with its source text. */
export type PastVersion = Deployment & {
  readonly text: string
  /**
   * An earlier revision that was replaced before it was healthy or promoted. It is not marked as
   * failed if its successor is equivalent.
   */
  readonly unprovenRevision?: number | undefined
  /** The canary that was running when this version was applied. It has not failed. */
  readonly endedCanary?: number | undefined
  /** The revisions of its restarts that an unchanged apply has reported. */
  readonly aliases?: readonly number[] | undefined
}

/**
 * The past versions of blueprints. They are stored in the map, since the control state has to stay
 * small.
 */
export class PlatformHistory {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId

  constructor(map: DistributedMap, newRequestId: () => RequestId) {
    this.#space = map.space('platform')
    this.#newRequestId = newRequestId
  }

  /** Stores a version. Resolves with true only if the write is confirmed. */
  async keep(past: PastVersion): Promise<boolean> {
    const value = Buffer.from(JSON.stringify({ format: FORMAT, ...past }))
    const operation = { kind: 'put' as const, sortKey: sortKeyOf(past.revision), value }
    const written = await this.#space.write(partitionKeyOf(past.name), [operation], {
      requestId: this.#newRequestId(),
    })
    return written.ok
  }

  /** Returns the stored versions of a blueprint, oldest first. */
  async versions(name: string): Promise<Result<readonly PastVersion[], Unavailable>> {
    const entries = await scanAll(this.#space, partitionKeyOf(name))
    if (!entries.ok) return entries
    const versions = entries.value.flatMap(({ value }) => {
      const { format, ...version } = JSON.parse(Buffer.from(value).toString())
      return format === FORMAT ? [version as PastVersion] : []
    })
    return ok(versions)
  }

  /** Deletes a version. Resolves with true only if the deletion is confirmed. */
  async forget(name: string, revision: number): Promise<boolean> {
    const operation = { kind: 'delete' as const, sortKey: sortKeyOf(revision) }
    const written = await this.#space.write(partitionKeyOf(name), [operation], {
      requestId: this.#newRequestId(),
    })
    return written.ok
  }
}

/** The format of stored versions. Versions in another format are skipped. */
const FORMAT = 1

function partitionKeyOf(blueprint: string): string {
  return `blueprint ${blueprint}`
}

/** Pads a revision number with zeros, so that the keys sort numerically. */
function sortKeyOf(revision: number): string {
  return String(revision).padStart(9, '0')
}
