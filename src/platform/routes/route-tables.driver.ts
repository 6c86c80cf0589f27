import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeId } from '../../base/ids.ts'
import type { Edge, RouteTable } from '../../routing/index.ts'
import { makeInstanceToken, serviceOwner } from '../agent/instance-token.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { type PlacedRoute, placedRoutes, type RouterSkills, routesOf } from './routes.ts'

export type RouteTablesOptions = {
  readonly self: NodeId
  readonly state: PlatformState
  readonly statusReports: StatusReports
  /** What the router needs beside its routes: the same object until it changes. */
  readonly edge: () => Edge
}

/** The routes as this node tells them to its router. */
export class RouteTables {
  readonly #options: RouteTablesOptions
  /** What the router has. */
  #taken: { readonly version: string; readonly skills: RouterSkills } | undefined
  #latest: { readonly causes: readonly unknown[]; readonly table: RouteTable } | undefined

  constructor(options: RouteTablesOptions) {
    this.#options = options
  }

  /** The same table until something changes: a router that waits for that is answered within milliseconds, so this is called often. */
  for(skills: RouterSkills): RouteTable {
    const { state, statusReports, edge } = this.#options
    const up = statusReports.hosts().flatMap(({ id, downMs }) => (downMs === 0 ? id : []))
    const { calls, hosts, prefixes } = skills
    const causes = [state.records, statusReports.reports, edge(), up.join(), calls, hosts, prefixes]
    const latest = this.#latest
    if (latest?.causes.every((cause, at) => cause === causes[at])) return latest.table
    const table = this.#make(skills)
    this.#latest = { causes, table }
    return table
  }

  /** The router asks for what is newer than the table of this version. */
  isAskedAfter(version: string, skills: RouterSkills): void {
    this.#taken = { version, skills }
  }

  /** Resolves when the router, if there is one, knows what runs now. */
  async untilTaken(): Promise<void> {
    const deadline = performance.now() + TAKEN_MS
    while (
      this.#taken !== undefined &&
      this.for(this.#taken.skills).version !== this.#taken.version
    ) {
      // It has ended, and asks when it is back.
      if (performance.now() > deadline) this.#taken = undefined
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /** All routes of all blueprints. */
  all(): readonly PlacedRoute[] {
    return placedRoutes(this.#view({ calls: true, hosts: true, prefixes: true }))
  }

  #make(skills: RouterSkills): RouteTable {
    const routes = routesOf(this.#view(skills))
    const { key = '' } = this.#options.state.records
    const hop = makeInstanceToken(Buffer.from(key, 'hex'), serviceOwner('hop'))
    const edge = this.#options.edge()
    const content = JSON.stringify([routes, edge.version])
    const version = createHash('sha256').update(content).digest('hex').slice(0, 16)
    return { version, routes, hop, edge }
  }

  #view(skills: RouterSkills) {
    const { self, state, statusReports } = this.#options
    return {
      ...{ self, skills },
      records: state.records,
      instances: statusReports.instances(),
      routerOf: (node: NodeId) => statusReports.hostReport(node)?.router,
    }
  }
}

/** A router that is there takes news within milliseconds. */
const TAKEN_MS = 1_000
const POLL_INTERVAL_MS = 10
