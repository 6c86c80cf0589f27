import { randomBytes } from 'node:crypto'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { withNameRanks } from '../calls/name-ranks.ts'
import type { ControlChange } from '../data/directories.ts'
import { CONTENDED, type PlatformRefusal, unavailable, writeFailure } from '../refusal.ts'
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
import type { PlatformState } from '../state/state.driver.ts'
import { pinConditions } from './secret-versions.ts'

export type BlueprintStoreOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
}

/**
 * Changes the records of blueprints, of which the reconciler may take its next step at any time.
 */
export class BlueprintStore {
  readonly #options: BlueprintStoreOptions

  constructor(options: BlueprintStoreOptions) {
    this.#options = options
  }

  /**
   * Writes what `change` makes of the record as it is, or deletes it where that is nothing. Asked
   * again when the record has changed meanwhile. Refused when others have one of its routes.
   * What `related` returns is part of the same write.
   */
  async change(
    name: string,
    change: (
      found: BlueprintRecord | undefined,
    ) => Result<BlueprintRecord | undefined, PlatformRefusal>,
    related?: (records: Records) => ControlChange,
  ): Promise<Result<Changed, PlatformRefusal>> {
    const { control, state, newRequestId } = this.#options
    const key = BLUEPRINTS + name
    return retryOnConflict(err(CONTENDED), async () => {
      const read = await state.read()
      if (!read.ok) return err(unavailable(read.error.reason))
      const found = read.value.blueprints.get(name)
      const cleaning = read.value.cleanups.get(name)?.record
      if (cleaning !== undefined) return err(stillCleaning(name, cleaning))
      const changed = change(found?.record)
      if (!changed.ok) return changed
      const after = changed.value && withNameRanks(changed.value, read.value.blueprints)
      const operations: ControlOperation[] = [
        after === undefined
          ? { kind: 'delete', key }
          : { kind: 'put', key, value: encodeBlueprintRecord(after) },
      ]
      const preconditions: ControlPrecondition[] = [{ key, revision: found?.revision ?? 'absent' }]
      const pins = pinConditions(found?.record, after, read.value.secrets)
      if (!pins.ok) return pins
      preconditions.push(...pins.value)
      const more = related?.(read.value)
      operations.push(...(more?.operations ?? []))
      preconditions.push(...(more?.preconditions ?? []))
      if (read.value.key === undefined) {
        operations.push({ kind: 'put', key: INSTANCE_KEY, value: randomBytes(32).toString('hex') })
        preconditions.push({ key: INSTANCE_KEY, revision: 'absent' })
      }
      if (after !== undefined && claimsIn(after) !== claimsIn(found?.record)) {
        const [taken] = takenRoutes(after.canary?.version ?? after.desired, read.value)
        if (taken !== undefined) return err({ kind: 'conflict', detail: taken.detail })
        operations.push({ kind: 'put', key: ROUTE_OWNERS, value: encodeRecord({}) })
        preconditions.push({ key: ROUTE_OWNERS, revision: read.value.routeOwners ?? 'absent' })
      }
      const written = await control.write(operations, { preconditions, requestId: newRequestId() })
      await state.read()
      return written.ok ? ok({ before: found?.record, after }) : writeFailure(written.error)
    })
  }
}

export type Changed = {
  readonly before: BlueprintRecord | undefined
  readonly after: BlueprintRecord | undefined
}

/** New instances would write data that is then deleted. */
function stillCleaning(name: string, { services }: CleanupRecord): PlatformRefusal {
  const detail = `${name} was deleted, but its data has not been removed from ${services.join(', ')} yet`
  return {
    kind: 'conflict',
    detail,
    next: 'Try again in a moment. If the problem persists: aether infra list',
  }
}

/** Serializes what blueprints compete for, and so must not change in two of them at once. */
function claimsIn(record: BlueprintRecord | undefined): string {
  const { desired, canary } = record ?? {}
  const names = [desired, canary?.version].map((it) => it?.slices.map(({ name }) => name))
  return JSON.stringify([desired?.routes, canary?.version.routes, desired?.environment, names])
}
