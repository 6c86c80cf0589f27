/** The records of stages, and the private repositories that hold their files. */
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
  /** The destination. */
  readonly repository: string
  /** `aether stage run` has opened it, and its build sends a marker. */
  readonly isRun?: boolean
  /** It is empty, and its first upload chooses the destination. `repository` is the default. */
  readonly isUnbound?: boolean
  readonly state: 'open' | 'publishing' | 'published' | 'dropped'
  readonly openedBy: string
  readonly with: readonly string[]
  readonly openedMs: number
  /** `Hosting.restoreState` of the cluster in which it was opened. */
  readonly restoreState: string | undefined
  /** The latest attempt to publish it, with what it held then. */
  readonly publication?: Amount & { readonly id: string; readonly artifact: string }
  /** These three are of a stage that was published or dropped. */
  readonly endedMs?: number
  readonly outcome?: string
  /** Its files are deleted. */
  readonly isEmptied?: boolean
}

export type StoredStage = { readonly stage: StageRecord; readonly version: Version }

/**
 * Stages and publications share this partition key, so that one write changes both. It is in the
 * space `tree`, which a backup reads after all files. No repository's name has a colon.
 */
export const PUBLICATIONS = 'publications:'

const KEY = 'stage:'

/** No repository's name has a space. */
const NAME_PREFIX = 'stage '

export function stageName(id: string): string {
  return NAME_PREFIX + id
}

export function isStageName(repository: string): boolean {
  return repository.startsWith(NAME_PREFIX)
}

/** `Repositories` never has it, so no group, search or bundle finds its files. */
export function stageRepository(id: string, destination: HostedRepository): HostedRepository {
  const { adminOnly } = destination
  return { type: 'hosted', name: stageName(id), versions: 'release', adminOnly, destination }
}

export function isUnderWay({ state }: StageRecord): boolean {
  return state === 'open' || state === 'publishing'
}

/** Returns the repositories of the stages that are open or being published. */
export async function stagesUnderWay(parts: {
  readonly stageStore: StageStore
  readonly repositories: Repositories
}): Promise<Result<readonly HostedRepository[], Refusal>> {
  const all = await parts.stageStore.all()
  if (!all.ok) return all
  const toRepository = ({ id, repository }: StageRecord) =>
    stageRepository(id, parts.repositories.hostedOrRemoved(repository))
  return ok(all.value.filter(isUnderWay).map(toRepository))
}

export function putStage(stage: StageRecord, condition: Version | 'absent'): MapOperation {
  return { kind: 'put', sortKey: KEY + stage.id, value: utf8(JSON.stringify(stage)), condition }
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
    const found = await this.#store.tree.get(PUBLICATIONS, KEY + id)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && { stage: decode(found.value), version: found.value.version })
  }

  async all(): Promise<Result<readonly StageRecord[], Refusal>> {
    const found = await scanAll(this.#store.tree, PUBLICATIONS, KEY)
    return found.ok ? ok(found.value.map(decode)) : err(storeRefusal(found.error))
  }

  /** Writes the fields that `change` returns, if any. Resolves with the record afterwards. */
  update(
    id: string,
    change: (stage: StageRecord) => Partial<StageRecord> | undefined,
  ): Promise<Result<StageRecord | undefined, Refusal>> {
    const entry = new JsonEntry<StageRecord>(this.#store, this.#store.tree, PUBLICATIONS, KEY + id)
    return entry.update((before) => {
      const changed = before && change(before)
      return before && changed && { ...before, ...changed }
    })
  }

  remove(id: string): Promise<Result<void, Refusal>> {
    return this.#write({ kind: 'delete', sortKey: KEY + id })
  }

  async #write(operation: MapOperation): Promise<Result<void, Refusal>> {
    const written = await this.#store.write(this.#store.tree, PUBLICATIONS, [operation])
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }
}

function decode({ value }: { readonly value: Uint8Array }): StageRecord {
  return JSON.parse(text(value)) as StageRecord
}
