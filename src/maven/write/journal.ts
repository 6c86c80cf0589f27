/** Journal of publications, which lets any node finish a publication that another node began. */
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

/** One attempt to publish several modules to a repository atomically. */
export type Publication = {
  /** Ids sort by the time at which their publications began. */
  readonly id: string
  readonly repository: string
  /**
   * `preparing` changes to `decided` or `aborted`, and that write is the commit point. `undone`
   * means that it was decided, but a restored backup contains only part of it.
   */
  readonly state: 'preparing' | 'decided' | 'aborted' | 'undone'
  /** Whether all work that the state requires has been done. */
  readonly isFinished: boolean
  readonly actor: Omit<Actor<'promotion' | 'publication'>, 'principal'>
  /** Source of the files, for the audit log. */
  readonly source: string
  readonly stage?: string | undefined
  /** Timestamp that the published files get. */
  readonly timeMs: number
  /** Last time at which a node confirmed that it is still working on the publication. */
  readonly renewedMs: number
  /**
   * A value that changes with each restore of a backup. If the cluster's current value differs,
   * this record comes from a backup.
   */
  readonly restoreState: string | undefined
}

/**
 * A version of an artifact. If `version` is undefined, a directory's files outside Maven's layout.
 */
export type Module = {
  readonly artifactDirectory: string
  readonly version: string | undefined
  /**
   * Dependency level. A module's level is above the levels of its dependencies, except that the
   * modules in a dependency cycle and their dependents share the last level.
   */
  readonly level: number
  /** Number of files that the publication adds. */
  readonly newFiles: number
  /** Amount shown in the module's audit entry. No entry is written if it has no files. */
  readonly audited: Amount
  readonly plugin: PluginPrefix | undefined
}

const PUBLICATION_PREFIX = 'publication:'

/** Size of the parts in which the list of modules is stored. */
const PART_BYTES = 256 * 1_024

/**
 * Maximum number of parts: as many as fit into one write, enough for about 20,000 modules. The
 * largest known builds have 2,000.
 */
const PARTS_MAX = 15

export class Journal {
  readonly #store: ArtifactStore

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /**
   * Records a new publication, with the operations of `alongside` in the same write. Returns false
   * if one of their conditions failed.
   */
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
    const parts = Array.from({ length: count }, (_, at): MapOperation => {
      const start = at * PART_BYTES
      const value = list.slice(start, start + PART_BYTES)
      return { kind: 'put', sortKey: partKeyOf(publication.id, at), value }
    })
    const value = utf8(JSON.stringify(publication))
    const head = { kind: 'put', sortKey: PUBLICATION_PREFIX + publication.id, value } as const
    const written = await this.#write([head, ...parts, ...alongside])
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(storeRefusal(written.error))
  }

  read(id: string): Promise<Result<Publication | undefined, Refusal>> {
    return this.update(id, () => undefined)
  }

  /** Writes the fields that `change` returns, if any, and returns the updated record. */
  update(
    id: string,
    change: (publication: Publication) => Partial<Publication> | undefined,
  ): Promise<Result<Publication | undefined, Refusal>> {
    const sortKey = PUBLICATION_PREFIX + id
    const entry = new JsonEntry<Publication>(this.#store, this.#store.tree, PUBLICATIONS, sortKey)
    return entry.update((before) => {
      if (before === undefined) return undefined
      const changed = change(before)
      return changed && { ...before, ...changed }
    })
  }

  /** Aborts the publication, unless it is already decided. */
  abort(id: string): Promise<Result<Publication | undefined, Refusal>> {
    return this.update(id, ({ state }) =>
      state === 'preparing' ? { state: 'aborted' } : undefined,
    )
  }

  async all(): Promise<Result<readonly Publication[], Refusal>> {
    const found = await scanAll(this.#store.tree, PUBLICATIONS, PUBLICATION_PREFIX)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value.map(({ value }) => JSON.parse(text(value)) as Publication))
  }

  /** Returns the publication's modules, or an empty list if it was removed concurrently. */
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
    const keys = [PUBLICATION_PREFIX + id, ...parts.value.map(({ sortKey }) => sortKey)]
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

/** Returns the sort key of a part. The index is a single hex digit, so that parts sort in order. */
function partKeyOf(id: string, index: number): string {
  return partPrefixOf(id) + index.toString(16)
}
