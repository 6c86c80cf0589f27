import type { Clock, MonotonicClock } from '../../base/clock.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlStore } from '../../base/port.ts'
import { err } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { Report } from '../../cluster/index.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { Autoscaling } from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import { isLeader } from '../scheduler/leader.ts'
import type { Placer } from '../scheduler/placer.ts'
import { placerOf, wantedOf } from '../scheduler/scheduler.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import {
  BLUEPRINTS,
  type BlueprintRecord,
  type DeployedSlice,
  encodeBlueprintRecord,
  type Read,
  type ScalingDecision,
} from '../state/records.ts'
import type { NodeLoad } from '../state/report.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { type Loads, type Sample, sampleOf } from './sample.ts'
import { namesOf, scaledSlices, withDecision } from './scaled.ts'
import { coolDownMsOf, decideScale, isLackOfMemory, withSample } from './scaling-policy.ts'

export type AutoscalerOptions = {
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly peers: PlatformPeers
  readonly ownLoad: () => NodeLoad
  readonly newRequestId: () => RequestId
  readonly report: Report
  readonly jobs: Jobs
  /** Clock for the timestamps of recorded decisions. */
  readonly wallClock: Clock
  readonly clock?: MonotonicClock
}

/** An autoscaled slice. `slice.instances` is its current desired count. */
type Candidate = {
  readonly blueprint: Read<BlueprintRecord>
  readonly slice: DeployedSlice
  readonly autoscaling: Autoscaling
}

/**
 * Polls the nodes for their load and writes scaling decisions to the desired state. The reconciler
 * then starts and stops the instances. Polls only on the leader, and only while a slice uses
 * autoscaling. A new leader starts without samples.
 */
export class Autoscaler {
  readonly #options: AutoscalerOptions
  readonly #clock: MonotonicClock
  /** Recent load samples, keyed by `samplesKey`. */
  #samples = new Map<string, readonly Sample[]>()
  readonly #job: Job

  constructor(options: AutoscalerOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    this.#job = options.jobs.start({
      name: 'autoscaler',
      intervalMs: POLL_INTERVAL_MS,
      run: (signal) => this.#poll(signal),
      failure: NOT_SCALED,
      backOff: 'none',
    })
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /**
   * Returns the autoscaled slices of healthy blueprints. During a rollout the load is split between
   * two versions, so it is not a useful signal.
   */
  #candidates(): readonly Candidate[] {
    return [...this.#options.state.records.blueprints.values()].flatMap((blueprint) => {
      const { desired, scaled, state } = blueprint.record
      if (state !== 'healthy') return []
      return scaledSlices(desired.slices, scaled).flatMap((slice) =>
        slice.autoscaling === undefined ? [] : { blueprint, slice, autoscaling: slice.autoscaling },
      )
    })
  }

  async #poll(signal: AbortSignal): Promise<JobResult> {
    const { members, state, statusReports } = this.#options
    if (this.#candidates().length === 0 || !isLeader(members.status())) return undefined
    const loads = await this.#queryLoads()
    if (signal.aborted) return undefined
    const candidates = this.#candidates()
    this.#samples = new Map(
      candidates.map((candidate) => [samplesKey(candidate), this.#nextSamples(candidate, loads)]),
    )
    const hosts = statusReports.hosts()
    const placer = placerOf({ ...state.records, hosts, nodes: statusReports.nodes() })
    let failure: JobResult
    for (const candidate of candidates) {
      const decision = this.#decide(candidate, placer)
      if (decision === undefined) continue
      const writeFailure = await this.#write(candidate, decision)
      failure = writeFailure ?? failure
    }
    return failure
  }

  async #queryLoads(): Promise<Loads> {
    const { members, peers, ownLoad } = this.#options
    const { self, members: all } = members.status()
    const loads = new Map<NodeId, NodeLoad | undefined>([[self, ownLoad()]])
    const others = all.filter(({ id, state }) => id !== self && state !== 'down')
    await Promise.all(
      others.map(async ({ id }) => {
        const response = await peers.ask<NodeLoad>(id, { kind: 'load' })
        loads.set(id, response.ok ? response.value : undefined)
      }),
    )
    return loads
  }

  /**
   * Returns the candidate's samples with a new sample appended. If a metric is missing, discards
   * all samples so that no rule evaluates across the gap.
   */
  #nextSamples(candidate: Candidate, loads: Loads): readonly Sample[] {
    const { state, statusReports } = this.#options
    const { slice, autoscaling } = candidate
    const { record } = candidate.blueprint
    const blueprint = record.desired.name
    // Include the canary's load: the instances must carry all of it, whether the canary is promoted
    // or canceled.
    const names = namesOf(slice.name, record.desired, record.canary?.version)
    const serving = [slice, ...canarySlices(record).filter(({ name }) => names.includes(name))]
    const builds = serving.map(({ build }) => build)
    const nodes = statusReports.nodes()
    const assigned = state.records.assignments.get(blueprint)?.record.instances ?? []
    const instances = assigned
      .filter(({ build, isLeaving }) => builds.includes(build) && !isLeaving)
      .map(({ id, node }) => ({ id, node, health: nodes.get(node)?.statuses.get(id) }))
    const desired = serving.reduce((sum, it) => sum + it.instances, 0)
    const observed = { blueprint, autoscaling, desired, instances }
    const sample = sampleOf(observed, loads, this.#clock.nowMs())
    if (sample === undefined) return []
    return withSample(this.#samples.get(samplesKey(candidate)) ?? [], sample, autoscaling)
  }

  #decide(candidate: Candidate, placer: Placer): ScalingDecision | undefined {
    const { blueprint, slice, autoscaling } = candidate
    const atMs = this.#options.wallClock.nowMs()
    const pastDecisions =
      blueprint.record.scaled?.decisions.filter((it) => it.slice === slice.name) ?? []
    const from = slice.instances
    const last = pastDecisions.at(-1)
    const verdict = decideScale({
      autoscaling,
      current: from,
      samples: this.#samples.get(samplesKey(candidate)) ?? [],
      nowMs: this.#clock.nowMs(),
      coolDownMs: coolDownMsOf(autoscaling, pastDecisions, atMs),
      last,
      roomFor: (count) => reserve(placer, slice, count),
    })
    if (verdict === undefined) return undefined
    const decision = { atMs, slice: slice.name, from, ...verdict }
    // Record a memory shortage once, not at every poll.
    const isRepeated = isLackOfMemory(decision) && last?.from === from && isLackOfMemory(last)
    return isRepeated ? undefined : decision
  }

  /**
   * Writes a decision. Does nothing if the record has changed in the meantime; the next poll then
   * decides again.
   */
  async #write({ blueprint }: Candidate, decision: ScalingDecision): Promise<JobResult> {
    const { control, state, newRequestId, report } = this.#options
    const { name } = blueprint.record.desired
    const key = BLUEPRINTS + name
    const value = encodeBlueprintRecord(withDecision(blueprint.record, decision))
    const written = await control.write([{ kind: 'put', key, value }], {
      preconditions: [{ key, revision: blueprint.revision }],
      requestId: newRequestId(),
    })
    await state.read()
    if (!written.ok) return written.error.kind === 'conflict' ? undefined : err(written.error)
    const { slice, from, to, reason } = decision
    report(from === to ? 'warn' : 'info', SCALED, { blueprint: name, slice, from, to, reason })
    return undefined
  }
}

/**
 * Returns the key of a candidate's samples. A new revision or instance count starts a new series.
 */
function samplesKey({ blueprint, slice }: Candidate): string {
  const { name, revision } = blueprint.record.desired
  return [name, revision, slice.name, slice.instances].join(' ')
}

/**
 * Reserves capacity for up to `count` instances, so that the next slice cannot claim it too.
 * Returns the number reserved.
 */
function reserve(placer: Placer, slice: DeployedSlice, count: number): number {
  let reserved = 0
  while (reserved < count) {
    const node = placer.reserve(wantedOf(slice))
    if (node === undefined) break
    reserved++
  }
  return reserved
}

const POLL_INTERVAL_MS = 2_000

const SCALED = 'the autoscaler made a scaling decision for a slice'
const NOT_SCALED = 'the autoscaler failed; will retry'
