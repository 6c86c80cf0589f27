import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { shellWord } from '../../base/shell-word.ts'
import { registeredRoutes } from '../blueprint/index.ts'
import { approvedRevisionOf } from '../deployments/approval.ts'
import type { PlatformRefusal } from '../refusal.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  encodeRecord,
  ROUTE_OWNERS,
  ROUTES,
  sliceOf,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { conflictingRoute, describeRouteConflict, mayRun, reservedRoutes } from './owned-routes.ts'
import {
  type Registrar,
  registrarKey,
  routesRecordOf,
  takeoverViolation,
  versionOf,
} from './takeover-rules.ts'

export type RouteRegistryOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
}

/** Stores the routes that instances register in the control state. */
export class RouteRegistry {
  readonly #options: RouteRegistryOptions
  /** Serializes this node's writes, since they all change the `ROUTE_OWNERS` key. */
  readonly #writeLock = new Semaphore(1, WAITING_MAX)

  constructor(options: RouteRegistryOptions) {
    this.#options = options
  }

  /**
   * Replaces a build's routes with `input`, and resolves when the change is committed. Fails if
   * `input` is not a valid route list, another slice owns one of the routes, or a route may not
   * take another blueprint's requests.
   */
  async register(registrar: Registrar, input: unknown): Promise<Result<void, PlatformRefusal>> {
    const result = await this.#writeLock.run(() => this.#replace(registrar, input))
    return result ?? err(BUSY)
  }

  /**
   * Deletes the routes of builds that can no longer run. Their successors under the same approval
   * may still register them.
   */
  async tidy(): Promise<void> {
    const { control, state, newRequestId } = this.#options
    const { records } = state
    for (const [name, { record, revision }] of records.routes) {
      const [blueprint = '', slice = '', build = ''] = name.split('/')
      if (mayRun(records, blueprint, build)) continue
      const key = ROUTES + name
      const preconditions = [
        { key, revision },
        // The build may be applied again concurrently. Its instances would then find their routes
        // registered, so the routes must not be deleted.
        unchanged(BLUEPRINTS + blueprint, records.blueprints.get(blueprint)?.revision),
        unchanged(ASSIGNMENTS + blueprint, records.assignments.get(blueprint)?.revision),
      ]
      const operations: ControlOperation[] = [{ kind: 'delete', key }]
      const desired = records.blueprints.get(blueprint)?.record.desired
      const successor = desired?.slices.find((it) => it.name === slice)
      const approved = desired && approvedRevisionOf(desired)
      if (successor !== undefined && (record.approvedRevision ?? approved) === approved) {
        const heir = { blueprint, slice, build: successor.build }
        const existing = records.routes.get(registrarKey(heir))
        const next = routesRecordOf(heir, existing?.record.routes ?? [], record.routes, records)
        if (next.held !== undefined) {
          const heirKey = ROUTES + registrarKey(heir)
          operations.push({
            kind: 'put',
            key: heirKey,
            value: encodeRecord({ ...existing?.record, ...next }),
          })
          preconditions.push(unchanged(heirKey, existing?.revision))
        }
      }
      await control.write(operations, { preconditions, requestId: newRequestId() })
    }
  }

  async #replace(registrar: Registrar, input: unknown): Promise<Result<void, PlatformRefusal>> {
    const { control, state, newRequestId } = this.#options
    const { blueprint, slice, build } = registrar
    const name = registrarKey(registrar)
    const key = ROUTES + name
    return retryOnConflict(err(BUSY), async () => {
      const read = await state.read()
      if (!read.ok) return err({ kind: 'unavailable', detail: read.error.reason })
      const records = read.value
      const existing = records.routes.get(name)
      const record = records.blueprints.get(blueprint)?.record
      const deployed = sliceOf(record, build)
      // A build without a revision has no known route host, so it keeps its existing routes.
      if (deployed === undefined && existing !== undefined) return ok(undefined)
      const routeHost = deployed === undefined ? record?.desired.routeHost : deployed.routeHost
      const parsed = registeredRoutes(input, routeHost)
      if (!parsed.ok) return err({ kind: 'invalid', detail: parsed.error })
      const routes = parsed.value
      const former = existing?.record.routes ?? []
      if (JSON.stringify(former) === JSON.stringify(routes)) return ok(undefined)
      const owned = reservedRoutes(blueprint, build, records)
      for (const route of routes) {
        const conflict = conflictingRoute(route, { blueprint, slice }, owned)
        if (conflict === undefined) continue
        const next = `aether blueprint status ${shellWord(conflict.blueprint)}`
        return err({ kind: 'conflict', detail: describeRouteConflict(conflict), next })
      }
      const violation = takeoverViolation(registrar, routes, records)
      if (violation !== undefined) return err({ kind: 'conflict', detail: violation })
      const version = versionOf(registrar, records)
      const value = encodeRecord({
        ...routesRecordOf(registrar, routes, former, records),
        approvedRevision: version && approvedRevisionOf(version),
      })
      const written = await control.write(
        [
          { kind: 'put', key, value },
          { kind: 'put', key: ROUTE_OWNERS, value: encodeRecord({}) },
        ],
        {
          preconditions: [
            unchanged(key, existing?.revision),
            unchanged(ROUTE_OWNERS, records.routeOwners),
          ],
          requestId: newRequestId(),
        },
      )
      if (written.ok) {
        await state.read()
        return ok(undefined)
      }
      if (written.error.kind === 'unavailable') {
        return err({ kind: 'unavailable', detail: written.error.reason })
      }
      // Retry an unknown outcome too: the next attempt reads whether the write succeeded.
      return 'conflict'
    })
  }
}

/** Returns the precondition that a key still has `revision`, or is still absent. */
function unchanged(key: string, revision: number | undefined) {
  return { key, revision: revision ?? 'absent' } as const
}

/** Limit on queued registrations. It exceeds the number of instances that fit on a machine. */
const WAITING_MAX = 1_000

const BUSY: PlatformRefusal = {
  kind: 'unavailable',
  detail: 'too many routes are being registered at this moment',
}
