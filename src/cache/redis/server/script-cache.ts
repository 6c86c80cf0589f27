import type { Script } from '../../lua/index.ts'

/** A source from SCRIPT LOAD, and the space that has loaded it. */
export type LoadedScript = { readonly source: Uint8Array; readonly space: string }

type Entry = {
  readonly script: Script
  /** The spaces that have sent the script, each with whether it used SCRIPT LOAD. */
  readonly owners: Map<string, boolean>
  source?: Uint8Array
}

/**
 * Maximum script size: several times the longest script of a job queue library. A compiled script
 * takes up to 200 bytes of memory per source byte.
 */
export const SOURCE_BYTES_MAX = 256 * 1_024
/**
 * Maximum source size of all cached scripts: twice the total size of a job queue library's scripts.
 */
const CACHED_SOURCE_BYTES_MAX = 3 * SOURCE_BYTES_MAX
const SCRIPTS_MAX = 1_000

/** Compiled scripts by SHA-1 digest. Each space sees its own, but equal scripts are stored once. */
export class ScriptCache {
  readonly #entries = new Map<string, Entry>()

  find(space: string, digest: string): Script | undefined {
    const entry = this.#entries.get(digest)
    return entry?.owners.has(space) ? entry.script : undefined
  }

  /** Adds a script to a space. Calls `compile` only if no space has it. */
  add(space: string, digest: string, compile: () => Script): Script {
    const { script, owners } = this.#entries.get(digest) ?? this.#insert(digest, compile())
    if (!owners.has(space)) owners.set(space, false)
    return script
  }

  /** Keeps the source of an added script. Returns whether the space had not loaded it before. */
  markLoaded(digest: string, { source, space }: LoadedScript): boolean {
    const entry = this.#entries.get(digest)
    if (entry === undefined || entry.owners.get(space)) return false
    entry.owners.set(space, true)
    entry.source = source
    return true
  }

  /** Lists the scripts that all processes need, so that EVALSHA works when another takes over. */
  *loaded(): Generator<LoadedScript> {
    for (const { source, owners } of this.#entries.values()) {
      for (const [space, isLoaded] of owners) {
        if (isLoaded && source !== undefined) yield { source, space }
      }
    }
  }

  flush(space: string): void {
    for (const [digest, { owners }] of this.#entries) {
      owners.delete(space)
      if (owners.size === 0) this.#entries.delete(digest)
    }
  }

  #insert(digest: string, script: Script): Entry {
    const entries = this.#entries
    let totalBytes = script.sourceLength
    for (const entry of entries.values()) totalBytes += entry.script.sourceLength
    // Evicting all scripts is safe: a client that gets NOSCRIPT sends its script again.
    if (totalBytes > CACHED_SOURCE_BYTES_MAX || entries.size >= SCRIPTS_MAX) entries.clear()
    const entry = { script, owners: new Map() }
    entries.set(digest, entry)
    return entry
  }
}
