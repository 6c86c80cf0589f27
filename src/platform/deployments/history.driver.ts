import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap, MapOperation, MapSpace, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { Deployment, Failure } from '../state/records.ts'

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
} & Ending

/** What is learned about a version after it was applied. */
type Ending = {
  readonly failure?: Failure | undefined
  /** Set if it was a canary that someone has stopped. It has not failed. */
  readonly isStoppedCanary?: true | undefined
}

/** Returns a past version without what only its entry in the history has. */
export function deploymentOf(past: PastVersion): Deployment {
  const { text, unprovenRevision, endedCanary, aliases, failure, isStoppedCanary, ...rest } = past
  return rest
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
  keep(past: PastVersion): Promise<boolean> {
    const value = Buffer.from(JSON.stringify({ format: FORMAT, ...past }))
    return this.#write(past.name, { kind: 'put', sortKey: sortKeyOf(past.revision), value })
  }

  /**
   * Adds to a stored version how it has ended. That only informs, so it is tried once. The write is
   * conditional, since it must not bring back a removed version, whose jars are gone.
   */
  async amend(name: string, revision: number, ending: Ending): Promise<void> {
    const sortKey = sortKeyOf(revision)
    const found = await this.#space.get(partitionKeyOf(name), sortKey)
    if (!found.ok || found.value === undefined) return
    const value = Buffer.from(JSON.stringify({ ...decode(found.value.value), ...ending }))
    await this.#write(name, { kind: 'put', sortKey, value, condition: found.value.version })
  }

  /** Returns the stored versions of a blueprint, oldest first. */
  async versions(name: string): Promise<Result<readonly PastVersion[], Unavailable>> {
    const entries = await scanAll(this.#space, partitionKeyOf(name))
    if (!entries.ok) return entries
    const versions = entries.value.flatMap(({ value }) => {
      const { format, ...version } = decode(value)
      return format === FORMAT ? [version] : []
    })
    return ok(versions)
  }

  /** Deletes a version. Resolves with true only if the deletion is confirmed. */
  forget(name: string, revision: number): Promise<boolean> {
    return this.#write(name, { kind: 'delete', sortKey: sortKeyOf(revision) })
  }

  async #write(name: string, operation: MapOperation): Promise<boolean> {
    const written = await this.#space.write(partitionKeyOf(name), [operation], {
      requestId: this.#newRequestId(),
    })
    return written.ok
  }
}

/** The format of stored versions. Versions in another format are skipped. */
const FORMAT = 1

function decode(value: Uint8Array): PastVersion & { readonly format: number } {
  return JSON.parse(Buffer.from(value).toString())
}

function partitionKeyOf(blueprint: string): string {
  return `blueprint ${blueprint}`
}

/** Pads a revision number with zeros, so that the keys sort numerically. */
function sortKeyOf(revision: number): string {
  return String(revision).padStart(9, '0')
}
