import { ok, type Result } from '../../../base/result.ts'
import { parseCoordinates } from '../../model/coordinates.ts'
import type { Refusal } from '../../model/refusal.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { ArtifactStore } from '../../store/store.ts'

export type JarsInUseParts = {
  readonly store: ArtifactStore
  /** Returns the coordinates of the jars that blueprints and services run. */
  readonly artifactsInUse: () => Promise<Result<readonly string[], Refusal>>
}

/**
 * The `g:a:v` of the running jars: `exact` as they are specified, and `versions` with SNAPSHOT
 * builds mapped to their base version.
 */
type InUse = { readonly exact: ReadonlySet<string>; readonly versions: ReadonlySet<string> }

/**
 * Maximum age of the cached list of running jars. A blueprint applied during a long run is
 * protected after this delay.
 */
const IN_USE_AGE_MS_MAX = 1_000

/** A briefly cached list of the jars that blueprints and services run. */
export class JarsInUse {
  readonly #parts: JarsInUseParts
  #inUse: { readonly names: Promise<Result<InUse, Refusal>>; readonly readMs: number } | undefined

  constructor(parts: JarsInUseParts) {
    this.#parts = parts
  }

  /**
   * Reports whether a blueprint or a service runs a jar under exactly this `g:a:v`. A SNAPSHOT's
   * base version does not match its timestamped builds.
   */
  async has(artifact: string): Promise<Result<boolean, Refusal>> {
    const inUse = await this.read()
    return inUse.ok ? ok(inUse.value.exact.has(artifact)) : inUse
  }

  read(): Promise<Result<InUse, Refusal>> {
    const readMs = this.#parts.store.nowMs()
    if (this.#inUse === undefined || Math.abs(readMs - this.#inUse.readMs) > IN_USE_AGE_MS_MAX) {
      const names = this.#parts
        .artifactsInUse()
        .then((read) => (read.ok ? ok(parseNamesInUse(read.value)) : read))
      this.#inUse = { names, readMs }
    }
    return this.#inUse.names
  }
}

function parseNamesInUse(artifacts: readonly string[]): InUse {
  const namesWith = (mapVersion: (version: string) => string) =>
    artifacts.map((artifact) => {
      const parsed = parseCoordinates(artifact)
      if (!parsed.ok) return artifact
      const { groupId, artifactId, version } = parsed.value
      return `${groupId}:${artifactId}:${mapVersion(version)}`
    })
  return {
    exact: new Set(namesWith((version) => version)),
    versions: new Set(namesWith(baseVersionOf)),
  }
}
