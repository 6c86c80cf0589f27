import { bytesOfHex } from '../base/bytes.ts'
import type { NodeId, RequestId } from '../base/ids.ts'
import type { ControlStore } from '../base/port.ts'
import type { CachePlacement, CachesReport, ClusterView } from '../cache/index.ts'
import type { ClusterAdmin } from '../cluster/membership/index.ts'
import { makeInstanceToken, serviceOwner } from './agent/instance-token.ts'
import type { StatusReports } from './agent/status-reports.driver.ts'
import { SERVICE_OWNER } from './agent/tasks.ts'
import { isReturning, type LiveCaches, nextCachePlacement } from './cache-placement.ts'
import { CACHING } from './caching.ts'
import { CACHES, encodeRecord } from './state/records.ts'
import type { PlatformState } from './state/state.driver.ts'

export type CachePlacementControllerOptions = {
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly newRequestId: () => RequestId
  readonly isAlone: boolean
}

/**
 * Keeps the table of the caches right: every voter would write the same; by convention the lowest one that is up does. Does nothing while
 * no process of the caches runs.
 */
export class CachePlacementController {
  readonly #options: CachePlacementControllerOptions
  readonly #timer: NodeJS.Timeout
  #isWriting = false
  /** Since when each node is down. */
  readonly #downMs = new Map<NodeId, number>()
  /** Since when the nodes that had caches are coming back. */
  #returningMs: number | undefined
  /** What the process on this node has said last. */
  own: CachesReport | undefined

  constructor(options: CachePlacementControllerOptions) {
    this.#options = options
    this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
  }

  /** The committed table, as this node knows it. */
  get table(): CachePlacement | undefined {
    return this.#options.state.records.caches?.record
  }

  /** What the process of this node has to know of the others; undefined when there can be none. */
  view(): ClusterView | undefined {
    const { statusReports, members, state, isAlone } = this.#options
    if (isAlone) return undefined
    const { self, members: all } = members.status()
    const addresses = all.flatMap(({ id }) => {
      const address = statusReports.hostReport(id)?.caches?.address
      return address === undefined ? [] : [[id, address] as const]
    })
    const secret = makeInstanceToken(bytesOfHex(state.records.key ?? ''), serviceOwner(PEERS))
    return { self, secret, table: this.table, addresses: Object.fromEntries(addresses) }
  }

  /** The process of this node reports. */
  told(report: CachesReport): void {
    if (JSON.stringify(report) === JSON.stringify(this.own)) return
    this.own = report
    this.#options.statusReports.publish()
  }

  close(): void {
    clearInterval(this.#timer)
  }

  #poll(): void {
    const { members, statusReports, state, isAlone } = this.#options
    if (isAlone || this.#isWriting || !state.records.services.has(CACHING)) return
    const { self, members: all, hasQuorum } = members.status()
    const first = all.find(({ role, state }) => role === 'voter' && state !== 'down')
    if (!hasQuorum || first?.id !== self) return
    const live = this.#live()
    if (!isReturning(this.table, live)) this.#returningMs = undefined
    else this.#returningMs ??= performance.now()
    if (performance.now() - (this.#returningMs ?? Number.NEGATIVE_INFINITY) < RETURN_MS) return
    const epoch = this.table?.epoch ?? 0
    const isSettled = live.every(
      ({ node }) => (statusReports.hostReport(node as NodeId)?.caches?.settled ?? 0) >= epoch,
    )
    const next = nextCachePlacement(this.table, live, isSettled)
    if (next !== undefined) void this.#write(next)
  }

  /**
   * The processes that run, by their nodes. One whose node is restarted goes on, and others still
   * reach it; one whose node stays away is left out, since it learns of no new members.
   */
  #live(): readonly LiveCaches[] {
    const { statusReports, members } = this.#options
    const healthy = new Set(
      statusReports.instances().flatMap(({ blueprint, slice, state, node, isNodeUp }) => {
        const isOurs = blueprint === SERVICE_OWNER && slice === CACHING && state === 'healthy'
        return isOurs && isNodeUp ? node : []
      }),
    )
    const reached = new Set(
      [...healthy].flatMap((node) => statusReports.hostReport(node)?.caches?.reached ?? []),
    )
    const known = new Map(this.table?.members.map(({ node, boot }) => [node, boot]))
    return members.status().members.flatMap(({ id, state }): LiveCaches[] => {
      const { caches, zone } = statusReports.hostReport(id) ?? {}
      if (caches === undefined) return []
      if (state !== 'down') this.#downMs.delete(id)
      else if (!this.#downMs.has(id)) this.#downMs.set(id, performance.now())
      const isRestarting = performance.now() - (this.#downMs.get(id) ?? -RETURN_MS) < RETURN_MS
      const isKept = isRestarting && reached.has(id) && known.get(id) === caches.boot
      const { boot, canColocate } = caches
      return healthy.has(id) || isKept ? [{ node: id, boot, zone, canColocate }] : []
    })
  }

  async #write(table: CachePlacement): Promise<void> {
    const { control, state, newRequestId } = this.#options
    this.#isWriting = true
    const revision = state.records.caches?.revision ?? 'absent'
    const operation = { kind: 'put', key: CACHES, value: encodeRecord(table) } as const
    await control.write([operation], {
      preconditions: [{ key: CACHES, revision }],
      requestId: newRequestId(),
    })
    await state.read()
    this.#isWriting = false
  }
}

/** Names the secret that the processes share. */
const PEERS = `${CACHING}.peers`

/** After a power cut machines start at different speeds. Those that take longer find their caches led by others. */
const RETURN_MS = 20_000

/** The caches of a process that has ended are away for this long at least. */
const POLL_INTERVAL_MS = 100
