import { randomBytes } from 'node:crypto'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { withNameRanks } from '../calls/name-ranks.ts'
import type { ControlChange } from '../data/directories.ts'
import { CONTENDED, HELD, type PlatformRefusal, unavailable, writeFailure } from '../refusal.ts'
import { takenRoutes } from '../routes/owned-routes.ts'
import {
  BLUEPRINTS,
  type BlueprintRecord,
  type CleanupRecord,
  encodeBlueprintRecord,
  encodeRecord,
  INSTANCE_KEY,
  type Records,
  ROUTE_OWNERS,
} from '../state/records.ts'
import { withRolloutStart } from '../state/revisions.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { approvalWrites } from './approval-writes.ts'
import type { PlatformHistory } from './history.driver.ts'
import { pinConditions } from './secret-versions.ts'

export type BlueprintStoreOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
  readonly history: PlatformHistory
}

/**
 * Updates blueprint records with optimistic concurrency, since the reconciler may write them at any
 * time.
 */
export class BlueprintStore {
  readonly #options: BlueprintStoreOptions

  constructor(options: BlueprintStoreOptions) {
    this.#options = options
  }

  /**
   * Replaces a blueprint's record with the result of `change`, or deletes the record if the result
   * is undefined. Calls `change` again if the record was modified concurrently. The operations from
   * `related` are part of the same atomic write. Fails if another blueprint owns one of the routes,
   * a newly used secret has changed, or the data of a deleted blueprint of this name is still being
   * removed. A failure that the change clears moves to the history.
   */
  async change(
    name: string,
    change: (
      found: BlueprintRecord | undefined,
      records: Records,
    ) => Result<BlueprintRecord | undefined, PlatformRefusal>,
    related?: (records: Records, after: BlueprintRecord | undefined) => ControlChange,
  ): Promise<Result<RecordChange, PlatformRefusal>> {
    const { control, state, newRequestId, history } = this.#options
    const key = BLUEPRINTS + name
    return retryOnConflict(err(CONTENDED), async () => {
      const read = await state.read()
      if (!read.ok) return err(unavailable(read.error.reason))
      const found = read.value.blueprints.get(name)
      const pendingCleanup = read.value.cleanups.get(name)?.record
      if (pendingCleanup !== undefined) return err(cleanupInProgress(name, pendingCleanup))
      const changed = change(found?.record, read.value)
      if (!changed.ok) return changed
      if (read.value.isHeld && changed.value !== undefined) return err(HELD)
      const ranked = changed.value && withNameRanks(changed.value, read.value.blueprints)
      const after = ranked && withRolloutStart(found?.record, ranked, Date.now())
      const operations: ControlOperation[] = [
        after === undefined
          ? { kind: 'delete', key }
          : { kind: 'put', key, value: encodeBlueprintRecord(after) },
        ...approvalWrites(name, after, read.value),
      ]
      const preconditions: ControlPrecondition[] = [{ key, revision: found?.revision ?? 'absent' }]
      const pins = pinConditions(found?.record, after, read.value.secrets)
      if (!pins.ok) return pins
      preconditions.push(...pins.value)
      const relatedChange = related?.(read.value, after)
      operations.push(...(relatedChange?.operations ?? []))
      preconditions.push(...(relatedChange?.preconditions ?? []))
      // The first blueprint creates the key from which instance tokens are derived.
      if (read.value.key === undefined) {
        operations.push({ kind: 'put', key: INSTANCE_KEY, value: randomBytes(32).toString('hex') })
        preconditions.push({ key: INSTANCE_KEY, revision: 'absent' })
      }
      if (after !== undefined && serializeClaims(after) !== serializeClaims(found?.record)) {
        // Every change of routes or names rewrites `ROUTE_OWNERS`, so that concurrent changes of
        // different blueprints conflict.
        const [routeConflict] = takenRoutes(after.canary?.version ?? after.desired, read.value)
        if (routeConflict !== undefined)
          return err({ kind: 'conflict', detail: routeConflict.detail })
        operations.push({ kind: 'put', key: ROUTE_OWNERS, value: encodeRecord({}) })
        preconditions.push({ key: ROUTE_OWNERS, revision: read.value.routeOwners ?? 'absent' })
      }
      const written = await control.write(operations, { preconditions, requestId: newRequestId() })
      await state.read()
      if (!written.ok) return writeFailure(written.error)
      const failure = found?.record.failure
      if (failure && after && !after.failure)
        await history.amend(name, failure.revision, { failure })
      return ok({ before: found?.record, after })
    })
  }
}

export type RecordChange = {
  readonly before: BlueprintRecord | undefined
  readonly after: BlueprintRecord | undefined
}

/**
 * Returns the error for a blueprint whose old data is still being deleted. Data written by new
 * instances would be deleted too.
 */
function cleanupInProgress(name: string, { services }: CleanupRecord): PlatformRefusal {
  const detail = `${name} was deleted, but its data has not been removed from ${services.join(', ')} yet`
  return {
    kind: 'conflict',
    detail,
    next: 'Try again in a moment. If the problem persists: aether infra list',
  }
}

/**
 * Serializes the routes, environment and slice names. Blueprints compete for these, so two
 * blueprints must not change them concurrently.
 */
function serializeClaims(record: BlueprintRecord | undefined): string {
  const { desired, canary } = record ?? {}
  const names = [desired, canary?.version].map((version) => version?.slices.map(({ name }) => name))
  return JSON.stringify([desired?.routes, canary?.version.routes, desired?.environment, names])
}
