/** The records of publications, by which any node finishes what another has begun. */
import { concat, text, utf8 } from '../../base/bytes.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { PluginPrefix } from '../model/file-fact.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { PUBLICATIONS } from '../repositories/stage-store.ts'
import type { Amount } from '../store/entry-move.ts'
import { JsonEntry } from '../store/json-entry.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Actor } from './entry-points.ts'

/** One attempt to make several modules appear in a repository together. */
export type Publication = {
  /** Later publications have greater ids. */
  readonly id: string
  readonly repository: string
  /**
   * `preparing` becomes `decided` or `aborted`, and that write is the decision. `undone` was
   * decided, but a restored backup has only a part of it.
   */
  readonly state: 'preparing' | 'decided' | 'aborted' | 'undone'
  /** All that follows from the state is done. */
  readonly isFinished: boolean
  readonly actor: Omit<Actor<'promotion' | 'publication'>, 'principal'>
  /** Where the files come from, for the audit log. */
  readonly source: string
  readonly stage?: string | undefined
  /** The time of its files. */
  readonly timeMs: number
  /** When a node last said that it works on it. */
  readonly renewedMs: number
  /** `Hosting.restoreState` of the cluster that wrote this. */
  readonly restoreState: string | undefined
}

/** A version, or without one the files of a directory that are outside Maven's layout. */
export type Module = {
  readonly artifactDirectory: string
  readonly version: string | undefined
  /** A module needs only modules of lower levels. */
  readonly level: number
  /** How many files the publication adds. */
  readonly newFiles: number
  /** What its audit entry says. Without files it has none. */
  readonly audited: Amount
  readonly plugin: PluginPrefix | undefined
}

const HEAD = 'publication:'

/** The list of modules is split into values of this size. */
const PART_BYTES = 256 * 1_024

/** What one write takes, and some 20,000 modules. The largest known builds have 2,000. */
const PARTS_MAX = 15

export class Journal {
  readonly #store: ArtifactStore

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /** Resolves with false if a condition in `alongside`, which joins the write, has failed. */
  async begin(
    publication: Publication,
    modules: readonly Module[],
    alongside: readonly MapOperation[],
  ): Promise<Result<boolean, Refusal>> {
    const list = utf8(JSON.stringify(modules))
    const count = Math.ceil(list.length / PART_BYTES)
    if (count > PARTS_MAX) {
      return err(refusal('too-large', `The release has too many modules (${modules.length}).`))
    }
    const parts = partKeysOf(publication.id)
      .slice(0, count)
      .map((sortKey, at): MapOperation => {
        return { kind: 'put', sortKey, value: list.slice(at * PART_BYTES, (at + 1) * PART_BYTES) }
      })
    const value = utf8(JSON.stringify(publication))
    const head = { kind: 'put', sortKey: HEAD + publication.id, value } as const
    const written = await this.#write([head, ...parts, ...alongside])
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(storeRefusal(written.error))
  }

  read(id: string): Promise<Result<Publication | undefined, Refusal>> {
    return this.update(id, () => undefined)
  }

  /** Writes the fields that `change` returns, if any. Resolves with the record afterwards. */
  update(
    id: string,
    change: (publication: Publication) => Partial<Publication> | undefined,
  ): Promise<Result<Publication | undefined, Refusal>> {
    const entry = new JsonEntry<Publication>(this.#store, this.#store.tree, PUBLICATIONS, HEAD + id)
    return entry.update((before) => {
      const changed = before && change(before)
      return before && changed && { ...before, ...changed }
    })
  }

  /** Has no effect once the publication is decided. */
  abort(id: string): Promise<Result<Publication | undefined, Refusal>> {
    return this.update(id, ({ state }) =>
      state === 'preparing' ? { state: 'aborted' } : undefined,
    )
  }

  async all(): Promise<Result<readonly Publication[], Refusal>> {
    const found = await scanAll(this.#store.tree, PUBLICATIONS, HEAD)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value.map(({ value }) => JSON.parse(text(value)) as Publication))
  }

  /** None if the publication is removed meanwhile. */
  async modules(id: string): Promise<Result<readonly Module[], Refusal>> {
    const found = await scanAll(this.#store.tree, PUBLICATIONS, partPrefixOf(id))
    if (!found.ok) return err(storeRefusal(found.error))
    try {
      return ok(JSON.parse(text(concat(found.value.map(({ value }) => value)))) as Module[])
    } catch {
      return ok([])
    }
  }

  async remove(id: string): Promise<Result<void, Refusal>> {
    const parts = await scanAll(this.#store.tree, PUBLICATIONS, partPrefixOf(id))
    if (!parts.ok) return err(storeRefusal(parts.error))
    const keys = [HEAD + id, ...parts.value.map(({ sortKey }) => sortKey)]
    const written = await this.#write(keys.map((sortKey) => ({ kind: 'delete', sortKey })))
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  #write(operations: readonly MapOperation[]) {
    return this.#store.write(this.#store.tree, PUBLICATIONS, operations)
  }
}

function partPrefixOf(id: string): string {
  return `modules:${id}:`
}

function partKeysOf(id: string): readonly string[] {
  return Array.from({ length: PARTS_MAX }, (_, at) => partPrefixOf(id) + at.toString(16))
}
