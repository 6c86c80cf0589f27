/** The records of stages, and the private repositories that hold their files. */
import type { StageChecks } from '../../api-types/stages.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation, Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { Amount } from '../store/entry-move.ts'
import { JsonEntry } from '../store/json-entry.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { HostedRepository, Repositories } from './repository.ts'

export type StageRecord = {
  readonly id: string
  /** The name of the destination repository. */
  readonly repository: string
  /** Whether `aether stage run` opened the stage. The uploads of its build carry a marker. */
  readonly isRun?: boolean
  /**
   * Whether the first upload will choose the destination. Until then `repository` is the default.
   */
  readonly isUnbound?: boolean
  readonly state: 'open' | 'publishing' | 'published' | 'dropped'
  readonly openedBy: string
  /** The names of the other principals who may use the stage. */
  readonly with: readonly string[]
  /** The advisory gate with which the stage was opened, or a publication was last refused. */
  readonly failOn?: StageChecks['failOn']
  readonly openedMs: number
  /** The cluster's `Hosting.restoreState` at the time when the stage was opened. */
  readonly restoreState: string | undefined
  /** The latest publication attempt, with the stage's file count and size at that time. */
  readonly publication?: Amount & { readonly id: string; readonly artifact: string }
  /**
   * The time when the stage was published or dropped. `outcome` and `isEmptied` are unset until
   * then.
   */
  readonly endedMs?: number
  readonly outcome?: string
  /** Whether the stage's files have been deleted. */
  readonly isEmptied?: boolean
}

/** What a closed stage held. `first` has as many of the `total` modules as fit into an entry. */
export type StageModules = {
  readonly total: number
  readonly first: readonly (Amount & { readonly artifact: string })[]
}

export type StoredStage = { readonly stage: StageRecord; readonly version: Version }

/**
 * The partition key of all stages and publications, so that one write can change both. It is in the
 * space `tree`, which a backup reads after all files. The colon prevents a collision with a
 * repository name.
 */
export const PUBLICATIONS = 'publications:'

const KEY_PREFIX = 'stage:'
const MODULES_PREFIX = 'stage-modules:'

/** Prefix of a stage's repository name. The space prevents a collision with other repositories. */
const NAME_PREFIX = 'stage '

export function stageName(id: string): string {
  return NAME_PREFIX + id
}

export function isStageName(repository: string): boolean {
  return repository.startsWith(NAME_PREFIX)
}

/**
 * Returns the repository that holds a stage's files. It is never registered in `Repositories`, so
 * no group, search or bundle finds them.
 */
export function stageRepository(id: string, destination: HostedRepository): HostedRepository {
  const { adminOnly } = destination
  return { type: 'hosted', name: stageName(id), versions: 'release', adminOnly, destination }
}

export function isActiveStage({ state }: StageRecord): boolean {
  return state === 'open' || state === 'publishing'
}

/** Returns the repositories of the stages that are open or being published. */
export async function listActiveStages(parts: {
  readonly stageStore: StageStore
  readonly repositories: Repositories
}): Promise<Result<readonly HostedRepository[], Refusal>> {
  const all = await parts.stageStore.all()
  if (!all.ok) return all
  const toRepository = ({ id, repository }: StageRecord) =>
    stageRepository(id, parts.repositories.hostedOrRemoved(repository))
  return ok(all.value.filter(isActiveStage).map(toRepository))
}

export function putStage(stage: StageRecord, condition: Version | 'absent'): MapOperation {
  return {
    kind: 'put',
    sortKey: KEY_PREFIX + stage.id,
    value: utf8(JSON.stringify(stage)),
    condition,
  }
}

export class StageStore {
  readonly #store: ArtifactStore

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  add(stage: StageRecord): Promise<Result<void, Refusal>> {
    return this.#write(putStage(stage, 'absent'))
  }

  async read(id: string): Promise<Result<StoredStage | undefined, Refusal>> {
    const found = await this.#store.tree.get(PUBLICATIONS, KEY_PREFIX + id)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && { stage: decode(found.value), version: found.value.version })
  }

  async all(): Promise<Result<readonly StageRecord[], Refusal>> {
    const found = await scanAll(this.#store.tree, PUBLICATIONS, KEY_PREFIX)
    return found.ok ? ok(found.value.map(decode)) : err(storeRefusal(found.error))
  }

  /** Writes the fields that `change` returns, if any, and resolves with the updated record. */
  update(
    id: string,
    change: (stage: StageRecord) => Partial<StageRecord> | undefined,
  ): Promise<Result<StageRecord | undefined, Refusal>> {
    const entry = new JsonEntry<StageRecord>(
      this.#store,
      this.#store.tree,
      PUBLICATIONS,
      KEY_PREFIX + id,
    )
    return entry.update((before) => {
      if (before === undefined) return undefined
      const changed = change(before)
      return changed && { ...before, ...changed }
    })
  }

  /** The modules have their own entry, which keeps the list of all stages small. */
  modulesOf(id: string): JsonEntry<StageModules> {
    return new JsonEntry(this.#store, this.#store.tree, PUBLICATIONS, MODULES_PREFIX + id)
  }

  remove(id: string): Promise<Result<void, Refusal>> {
    return this.#write(
      { kind: 'delete', sortKey: KEY_PREFIX + id },
      { kind: 'delete', sortKey: MODULES_PREFIX + id },
    )
  }

  async #write(...operations: MapOperation[]): Promise<Result<void, Refusal>> {
    const written = await this.#store.write(this.#store.tree, PUBLICATIONS, operations)
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }
}

function decode({ value }: { readonly value: Uint8Array }): StageRecord {
  return JSON.parse(text(value)) as StageRecord
}
