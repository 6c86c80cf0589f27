import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { Placement } from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import { isLeader } from '../scheduler/leader.ts'
import { encodeRecord, placementKey, type ServiceRecord } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { toStoredPlacement } from '../state/stored-placement.ts'
import { descriptorOf } from './descriptors.ts'
import { isRecoveringFromFullRestart, type LiveProcess, nextPlacement } from './placement.ts'

export type PlacementControllerOptions = {
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly newRequestId: () => RequestId
  readonly isAlone: boolean
  readonly jobs: Jobs
  /** Fires when the records, node reports or members change. */
  readonly changes: ChangeSignal
}

type WriteFailure = Unavailable | OutcomeUnknown

/** Updates the placements of services to match their live processes. Acts only on the leader. */
export class PlacementController {
  readonly #options: PlacementControllerOptions
  readonly #job: Job
  /** Time at which the first process came back after a full restart, by service. */
  readonly #recoveringSinceMs = new Map<string, number>()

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

  async #updateAll(): Promise<Result<void, WriteFailure>> {
    const { state, members } = this.#options
    const placed = [...state.records.services].filter(([, { record }]) => usesPlacement(record))
    if (placed.length === 0 || !isLeader(members.status())) return ok(undefined)
    let failure: WriteFailure | undefined
    for (const [service] of placed) {
      const error = await this.#update(service)
      if (error !== undefined) failure = error
    }
    return failure === undefined ? ok(undefined) : err(failure)
  }

  /** Updates one service's placement. Returns the error if the write fails. */
  async #update(service: string): Promise<WriteFailure | undefined> {
    const { control, state, statusReports, newRequestId } = this.#options
    const read = state.records.placements.get(service)
    const current = read?.record
    const live = this.#liveProcesses(service, current)
    const isRecovering = isRecoveringFromFullRestart(current, live)
    if (this.#shouldWaitForOthers(service, isRecovering)) return undefined
    const isSettled = live.every(({ node }) => {
      const { settled = 0 } = statusReports.serviceStatus(node as NodeId, service) ?? {}
      return settled >= (current?.epoch ?? 0)
    })
    const next = nextPlacement(current, live, isSettled)
    if (next === undefined) return undefined
    const key = placementKey(service)
    const written = await control.write(
      [{ kind: 'put', key, value: encodeRecord(toStoredPlacement(next)) }],
      {
        preconditions: [{ key, revision: read?.revision ?? 'absent' }],
        requestId: newRequestId(),
      },
    )
    await state.read()
    if (written.ok || written.error.kind === 'conflict') return undefined
    return written.error
  }

  #shouldWaitForOthers(service: string, isRecovering: boolean): boolean {
    if (!isRecovering) {
      this.#recoveringSinceMs.delete(service)
      return false
    }
    const sinceMs = this.#recoveringSinceMs.get(service) ?? performance.now()
    this.#recoveringSinceMs.set(service, sinceMs)
    return performance.now() - sinceMs < RESTART_WAIT_MS
  }

  /**
   * Returns a service's live processes. A process whose node is restarting stays live while its
   * peers can reach it. If the node stays down the process is dropped, since it gets no membership
   * updates.
   */
  #liveProcesses(service: string, current: Placement | undefined): readonly LiveProcess[] {
    const { statusReports, members } = this.#options
    const healthy = new Set(
      statusReports.instances().flatMap(({ blueprint, slice, state, node, isNodeUp }) => {
        const isHealthyProcess =
          blueprint === SERVICE_OWNER && slice === service && state === 'healthy'
        return isHealthyProcess && isNodeUp ? node : []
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
      const isRestarting = downMs > 0 && downMs < RESTART_WAIT_MS
      const isKept = isRestarting && reached.has(id) && boots.get(id) === boot
      const process = { node: id, boot, zone, features, isDraining: isDraining || undefined }
      return healthy.has(id) || isKept ? [process] : []
    })
  }
}

/** Reports whether a service's current or next version needs a placement. */
function usesPlacement({ current, next }: ServiceRecord): boolean {
  return [current, next].some((version) => version && descriptorOf(version).placement)
}

/**
 * Time to wait for nodes to come back, since machines boot at different speeds after a power cut.
 * The rows of a node that takes longer are taken over.
 */
const RESTART_WAIT_MS = 20_000

/** Poll interval, needed because no event fires when `RESTART_WAIT_MS` expires. */
const INTERVAL_MS = 1_000

/** Short back-off, since the rows of an exited process have no owner until the write succeeds. */
const BACK_OFF = { firstMs: 100, maxMs: 500 }
