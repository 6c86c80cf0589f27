import type { NodeId, RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { toReleasedPlacement } from '../../compat/index.ts'
import type { Placement } from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { SERVICE_OWNER } from '../agent/tasks.ts'
import { isLeader } from '../scheduler/leader.ts'
import { encodeRecord, placementKey } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { descriptorOf } from './descriptors.ts'
import { isReturning, type LiveProcess, nextPlacement } from './placement.ts'

export type PlacementControllerOptions = {
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly newRequestId: () => RequestId
  readonly isAlone: boolean
}

/** On the leader, keeps the placements of services in line with their live processes. */
export class PlacementController {
  readonly #options: PlacementControllerOptions
  /** The services whose descriptor asks for a placement. */
  #services: readonly string[] = []
  #timer: NodeJS.Timeout | undefined
  #isWriting = false
  #isClosed = false
  /** By service, since when its processes are coming back after all had ended. */
  readonly #returningMs = new Map<string, number>()

  constructor(options: PlacementControllerOptions) {
    this.#options = options
    if (!options.isAlone) options.state.onChange(() => this.#findServices())
  }

  close(): void {
    this.#isClosed = true
    clearInterval(this.#timer)
  }

  #findServices(): void {
    const { services } = this.#options.state.records
    this.#services = [...services].flatMap(([name, { record }]) => {
      const versions = [record.current, record.next ?? record.current]
      return versions.some((version) => descriptorOf(name, version).placement) ? name : []
    })
    if (this.#services.length === 0 || this.#isClosed) return
    this.#timer ??= setInterval(() => void this.#poll(), POLL_INTERVAL_MS).unref()
  }

  async #poll(): Promise<void> {
    if (this.#isWriting || !isLeader(this.#options.members.status())) return
    this.#isWriting = true
    for (const service of this.#services) await this.#update(service)
    this.#isWriting = false
  }

  async #update(service: string): Promise<void> {
    const { control, state, statusReports, newRequestId } = this.#options
    const read = state.records.placements.get(service)
    const current = read?.record
    const live = this.#live(service, current)
    if (this.#awaitsOthers(service, isReturning(current, live))) return
    const isSettled = live.every(({ node }) => {
      const { settled = 0 } = statusReports.serviceStatus(node as NodeId, service) ?? {}
      return settled >= (current?.epoch ?? 0)
    })
    const next = nextPlacement(current, live, isSettled)
    if (next === undefined) return
    const key = placementKey(service)
    await control.write([{ kind: 'put', key, value: encodeRecord(toReleasedPlacement(next)) }], {
      preconditions: [{ key, revision: read?.revision ?? 'absent' }],
      requestId: newRequestId(),
    })
    await state.read()
  }

  #awaitsOthers(service: string, isReturning: boolean): boolean {
    const sinceMs = this.#returningMs.get(service) ?? performance.now()
    if (isReturning) this.#returningMs.set(service, sinceMs)
    else this.#returningMs.delete(service)
    return isReturning && performance.now() - sinceMs < RETURN_MS
  }

  /**
   * The processes that run. One whose node restarts goes on while others still reach it; one whose
   * node stays away is left out, since it learns of no new members.
   */
  #live(service: string, current: Placement | undefined): readonly LiveProcess[] {
    const { statusReports, members } = this.#options
    const healthy = new Set(
      statusReports.instances().flatMap(({ blueprint, slice, state, node, isNodeUp }) => {
        const isOurs = blueprint === SERVICE_OWNER && slice === service && state === 'healthy'
        return isOurs && isNodeUp ? node : []
      }),
    )
    const reached = new Set(
      [...healthy].flatMap((node) => statusReports.serviceStatus(node, service)?.reached ?? []),
    )
    const boots = new Map(current?.members.map(({ node, boot }) => [node, boot]))
    const memberIds = new Set(members.status().members.map(({ id }) => id))
    return statusReports.hosts().flatMap(({ id, zone, downMs, isDraining }): LiveProcess[] => {
      const { boot, features } = statusReports.serviceStatus(id, service) ?? {}
      if (boot === undefined || !memberIds.has(id)) return []
      const isRestarting = downMs > 0 && downMs < RETURN_MS
      const isKept = isRestarting && reached.has(id) && boots.get(id) === boot
      const process = { node: id, boot, zone, features, isDraining: isDraining || undefined }
      return healthy.has(id) || isKept ? [process] : []
    })
  }
}

/** After a power cut machines start at different speeds. Later ones find their rows taken over. */
const RETURN_MS = 20_000

/** The rows of a process that has ended have no owner for this long at least. */
const POLL_INTERVAL_MS = 100
