import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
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
  readonly jobs: Jobs
  /** Of the records, the reports or the members. */
  readonly changes: ChangeSignal
}

type Silence = Unavailable | OutcomeUnknown

/** On the leader, keeps the placements of services in line with their live processes. */
export class PlacementController {
  readonly #options: PlacementControllerOptions
  readonly #job: Job
  /** By service, since when its processes are coming back after all had ended. */
  readonly #returningMs = new Map<string, number>()

  constructor(options: PlacementControllerOptions) {
    this.#options = options
    const run = () => this.#updateAll()
    const name = 'service-placement'
    this.#job = options.jobs.add({ name, intervalMs: INTERVAL_MS, run, backOff: BACK_OFF })
    if (!options.isAlone) this.#job.start()
    options.changes.listen(() => this.#job.wake())
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  async #updateAll(): Promise<Result<void, Silence>> {
    const { state, members } = this.#options
    const placed = [...state.records.services].filter(([name, { record }]) =>
      [record.current, record.next].some(
        (version) => version && descriptorOf(name, version).placement,
      ),
    )
    if (placed.length === 0 || !isLeader(members.status())) return ok(undefined)
    let failure: Silence | undefined
    for (const [service] of placed) failure = (await this.#update(service)) ?? failure
    return failure === undefined ? ok(undefined) : err(failure)
  }

  /** Resolves with the reason if a write has failed. */
  async #update(service: string): Promise<Silence | undefined> {
    const { control, state, statusReports, newRequestId } = this.#options
    const read = state.records.placements.get(service)
    const current = read?.record
    const live = this.#live(service, current)
    if (this.#awaitsOthers(service, isReturning(current, live))) return undefined
    const isSettled = live.every(({ node }) => {
      const { settled = 0 } = statusReports.serviceStatus(node as NodeId, service) ?? {}
      return settled >= (current?.epoch ?? 0)
    })
    const next = nextPlacement(current, live, isSettled)
    if (next === undefined) return undefined
    const key = placementKey(service)
    const written = await control.write(
      [{ kind: 'put', key, value: encodeRecord(toReleasedPlacement(next)) }],
      {
        preconditions: [{ key, revision: read?.revision ?? 'absent' }],
        requestId: newRequestId(),
      },
    )
    await state.read()
    return written.ok || written.error.kind === 'conflict' ? undefined : written.error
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

/** `RETURN_MS` passes without an event. */
const INTERVAL_MS = 1_000

/** Until the write succeeds, the rows of a process that has ended have no owner. */
const BACK_OFF = { firstMs: 100, maxMs: 500 }
