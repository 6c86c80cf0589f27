import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { shellWord } from '../../base/shell-word.ts'
import {
  canonicalRoutes,
  type RegisteredRoute,
  registeredRoutes,
  routeKey,
} from '../blueprint/index.ts'
import { approvedRevisionOf } from '../deployments/approval.ts'
import type { PlatformRefusal } from '../refusal.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  encodeRecord,
  type Records,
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

type Routes = readonly RegisteredRoute[]

/** Selects those of a build's other routes that stay in its record. */
type Keep = (routes: Routes) => Promise<Routes>

/** The instance that registers routes. */
export type Holder = {
  /** Receives its routes before the record changes, or undefined if they cannot be determined. */
  readonly announce: (routes: Routes | undefined) => void
  readonly heldByOthers: Keep
}

const SOLE_INSTANCE: Holder = { announce: () => {}, heldByOthers: async () => [] }

/** Stores the routes of each build, which are those of all its instances, in the control state. */
export class RouteRegistry {
  readonly #options: RouteRegistryOptions
  /** Serializes this node's writes, since they all change the `ROUTE_OWNERS` key. */
  readonly #writeLock = new Semaphore(1, WAITING_MAX)

  constructor(options: RouteRegistryOptions) {
    this.#options = options
  }

  /**
   * Replaces an instance's routes with `input`, and resolves when the change is committed. Fails if
   * `input` is not a valid route list, another slice owns one of the routes, or a route may not
   * take another blueprint's requests.
   */
  register(
    registrar: Registrar,
    input: unknown,
    { announce, heldByOthers }: Holder = SOLE_INSTANCE,
  ): Promise<Result<void, PlatformRefusal>> {
    return this.#update(registrar, heldByOthers, (records) => {
      if (isFrozen(registrar, records)) {
        announce(undefined)
        return ok([])
      }
      const record = records.blueprints.get(registrar.blueprint)?.record
      const { routeHost } = sliceOf(record, registrar.build) ?? record?.desired ?? {}
      const parsed = registeredRoutes(input, routeHost)
      if (parsed.ok) announce(parsed.value)
      return parsed
    })
  }

  /** Adds routes to a build's record, under the rules of `register`, and selects among the others. */
  change(registrar: Registrar, added: Routes, keep: Keep): Promise<Result<void, PlatformRefusal>> {
    return this.#update(registrar, keep, () => ok(added))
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

  async #update(
    registrar: Registrar,
    keep: Keep,
    routesOf: (records: Records) => Result<Routes, string>,
  ): Promise<Result<void, PlatformRefusal>> {
    const result = await this.#writeLock.run(() => this.#write(registrar, keep, routesOf))
    return result ?? err(BUSY)
  }

  async #write(
    registrar: Registrar,
    keep: Keep,
    routesOf: (records: Records) => Result<Routes, string>,
  ): Promise<Result<void, PlatformRefusal>> {
    const { control, state, newRequestId } = this.#options
    const { blueprint, slice, build } = registrar
    const name = registrarKey(registrar)
    const key = ROUTES + name
    return retryOnConflict(err(BUSY), async () => {
      const read = await state.read()
      if (!read.ok) return err({ kind: 'unavailable', detail: read.error.reason })
      const records = read.value
      const own = routesOf(records)
      if (!own.ok) return err({ kind: 'invalid', detail: own.error })
      if (isFrozen(registrar, records)) return ok(undefined)
      const existing = records.routes.get(name)
      const former = existing?.record.routes ?? []
      const ownKeys = new Set(own.value.map(routeKey))
      const kept = await keep(former.filter((route) => !ownKeys.has(routeKey(route))))
      const all = canonicalRoutes([...own.value, ...kept])
      if (!all.ok) return err({ kind: 'invalid', detail: all.error })
      const routes = all.value
      if (JSON.stringify(former) === JSON.stringify(routes)) return ok(undefined)
      const owned = reservedRoutes(blueprint, build, records)
      for (const route of own.value) {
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

/** Reports whether a build keeps its routes, because without a revision its route host is unknown. */
export function isFrozen(registrar: Registrar, { blueprints, routes }: Records): boolean {
  const deployed = sliceOf(blueprints.get(registrar.blueprint)?.record, registrar.build)
  return deployed === undefined && routes.has(registrarKey(registrar))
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
