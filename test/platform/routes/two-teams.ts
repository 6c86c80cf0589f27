/** Blueprints that are applied and register routes, on a real control state without processes. */
import { expect, onTestFinished } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { routeText } from '../../../src/platform/blueprint/index.ts'
import { SliceMaps } from '../../../src/platform/calls/slice-maps.driver.ts'
import { BlueprintStore } from '../../../src/platform/deployments/blueprint-store.driver.ts'
import { Deployments } from '../../../src/platform/deployments/deployments.driver.ts'
import { PlatformHistory } from '../../../src/platform/deployments/history.driver.ts'
import { ownedRoutes } from '../../../src/platform/routes/owned-routes.ts'
import { RouteRegistry } from '../../../src/platform/routes/route-registry.driver.ts'
import { takeoverWarnings } from '../../../src/platform/routes/takeover-warnings.ts'
import { nextRecord } from '../../../src/platform/scheduler/rollback.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { RouteFinder } from '../../../src/slice/route-table/index.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { simulatedStores } from '../model-based/simulated-stores.ts'
import { newRequestId } from '../virtual/platform.ts'

export const ADMIN = { by: 'admin' }
export const CI = { by: 'ci', releases: 'billing' }

const HOST = { id: 'n1', downMs: 0, memoryBytes: 2 ** 40, javas: [17] }
const NO_REPORTS = {
  reports: [],
  ask() {},
  hosts: () => [HOST],
  nodes: () => new Map(),
  instances: () => [],
  whyNoReleaseTokens: async () => undefined,
}

/** Returns the line of `[routing]` for a pattern. A string is a line already. */
function lineOf(route) {
  return typeof route === 'string' ? route : `"${routeText(route)}" = "web"`
}

export async function twoTeams() {
  const directory = temporaryDirectory()
  const host = hostReplicated(1)
  onTestFinished(() => host.close())
  const state = new PlatformState(host.tenant)
  const parts = { control: host.tenant, state, newRequestId }
  const registry = new RouteRegistry(parts)
  const store = new BlueprintStore(parts)
  let version = 0

  async function team(name) {
    const { publish, map, artifacts, blobs, jars } = simulatedStores(directory)
    await publish('g:web:1')
    const history = new PlatformHistory(map, newRequestId)
    const deployments = new Deployments({
      maps: new SliceMaps(map, newRequestId),
      ...parts,
      artifacts,
      blobs,
      jars,
      history,
      statusReports: NO_REPORTS,
      services: { ensure: async () => ok(new Map()), cleanupFor() {} },
      audit: { record() {} },
      supportsGenerations: async () => true,
    })
    let file: Buffer
    return {
      publish,
      deployments,
      history,
      apply(author, routes = [], percent = undefined) {
        const lines = new Set(routes.map(lineOf))
        file = Buffer.from(`[blueprint]
          name = "${name}"
          requires = ["http-routing"]
          [slices."g:web:1"]
          instances = 0
          args = ["${++version}"]
          [routing]
          ${[...lines].join('\n')}`)
        return deployments.apply(file, author, { percent })
      },
      applyAgain: (author, percent) => deployments.apply(file, author, { percent }),
      rollBack: (author) => deployments.rollback(name, {}, author),
      promote: (author) => deployments.promote(name, author),
      /** Registers routes as the latest revision. */
      register(...routes) {
        const { desired, canary } = state.records.blueprints.get(name).record
        const [{ build }] = (canary?.version ?? desired).slices
        return registry.register({ blueprint: name, slice: 'web', build }, { routes })
      },
      async finishRollout(kind = 'done') {
        const end = { progress: { kind } }
        const changed = await store.change(name, (it) => ok(nextRecord(it, end, []) ?? it))
        expect(changed.error).toBeUndefined()
        await registry.tidy()
        await state.read()
      },
    }
  }

  return {
    parts,
    shop: await team('shop'),
    billing: await team('billing'),
    warnings: (name = 'billing') => takeoverWarnings(name, state.records),
    routes: () => ownedRoutes(state.records),
    finder: (...added) => new RouteFinder([...added, ...ownedRoutes(state.records)]),
  }
}
