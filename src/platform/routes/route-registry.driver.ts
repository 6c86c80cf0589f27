import type { RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { shellWord } from '../../base/shell-word.ts'
import { registeredRoutes } from '../blueprint/index.ts'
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
import { waitForFeature } from '../state/wait-for-feature.driver.ts'
import { mayRun, rivalOf, rivalText, routesBeside } from './owned-routes.ts'

export type RouteRegistryOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
  readonly isKnownByAll: (feature: 'routes') => boolean
}

/** The build that registers: all its instances have the same routes. */
export type Registrar = {
  readonly blueprint: string
  readonly slice: string
  readonly build: string
}

/** The routes that instances register, in the control state. */
export class RouteRegistry {
  readonly #options: RouteRegistryOptions
  /** Each write changes the same key, so those of one node take turns. */
  readonly #turns = new Semaphore(1, WAITING_MAX)

  constructor(options: RouteRegistryOptions) {
    this.#options = options
  }

  /**
   * Replaces the routes of a build by those in `given`, unless it is no list of routes, or somebody
   * else has one of them. Resolves when that is committed.
   */
  async register(registrar: Registrar, given: unknown): Promise<Result<void, PlatformRefusal>> {
    if (!(await waitForFeature(() => this.#options.isKnownByAll('routes'))))
      return err(MIXED_CLUSTER)
    return (await this.#turns.take(() => this.#replace(registrar, given))) ?? err(BUSY)
  }

  /** Removes what builds have registered that are gone for good. */
  async tidy(): Promise<void> {
    const { control, state, newRequestId } = this.#options
    const { records } = state
    for (const [name, { revision }] of records.routes) {
      const [blueprint = '', , build = ''] = name.split('/')
      if (mayRun(records, blueprint, build)) continue
      const key = ROUTES + name
      const preconditions = [
        { key, revision },
        // The build may be applied again at this moment, and then its instances find their routes
        // registered.
        ...[
          { key: BLUEPRINTS + blueprint, read: records.blueprints.get(blueprint) },
          { key: ASSIGNMENTS + blueprint, read: records.assignments.get(blueprint) },
        ].map(({ key, read }) => ({ key, revision: read?.revision ?? ('absent' as const) })),
      ]
      const requestId = newRequestId()
      await control.write([{ kind: 'delete', key }], { preconditions, requestId })
    }
  }

  async #replace(
    { blueprint, slice, build }: Registrar,
    given: unknown,
  ): Promise<Result<void, PlatformRefusal>> {
    const { control, state, newRequestId } = this.#options
    const name = `${blueprint}/${slice}/${build}`
    const key = ROUTES + name
    return retryOnConflict(err(BUSY), async () => {
      const read = await state.read()
      if (!read.ok) return err({ kind: 'unavailable', detail: read.error.reason })
      const records = read.value
      const known = records.routes.get(name)
      const record = records.blueprints.get(blueprint)?.record
      const deployed = sliceOf(record, build)
      // The host of a build without a revision is unknown, so the build keeps its routes.
      if (deployed === undefined && known !== undefined) return ok(undefined)
      const parsed = registeredRoutes(given, (deployed ?? record?.desired)?.routeHost)
      if (!parsed.ok) return err({ kind: 'invalid', detail: parsed.error })
      const routes = parsed.value
      const value = encodeRecord({ routes })
      if (encodeRecord(known?.record ?? { routes: [] }) === value) return ok(undefined)
      const owned = routesBeside(blueprint, build, records)
      for (const route of routes) {
        const rival = rivalOf(route, { blueprint, slice }, owned)
        if (rival === undefined) continue
        const next = `aether blueprint status ${shellWord(rival.blueprint)}`
        return err({ kind: 'conflict', detail: rivalText(rival), next })
      }
      const written = await control.write(
        [
          { kind: 'put', key, value },
          { kind: 'put', key: ROUTE_OWNERS, value: encodeRecord({}) },
        ],
        {
          preconditions: [
            { key, revision: known?.revision ?? 'absent' },
            { key: ROUTE_OWNERS, revision: records.routeOwners ?? 'absent' },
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
      // Where the outcome is unknown, the records show it.
      return 'conflict'
    })
  }
}

/** A machine has room for fewer instances. */
const WAITING_MAX = 1_000

/** Other nodes would answer 404. */
const MIXED_CLUSTER: PlatformRefusal = {
  kind: 'unavailable',
  detail:
    'some nodes are down, or run a version of Aether that does not support registered routes yet',
  next: 'aether cluster status',
}

const BUSY: PlatformRefusal = {
  kind: 'unavailable',
  detail: 'too many routes are being registered at this moment',
}
