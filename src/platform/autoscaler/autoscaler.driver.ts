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
  /** For the times of recorded decisions. */
  readonly wallClock: Clock
  readonly clock?: MonotonicClock
}

/** A slice with a range of instances, with its desired number. */
type Candidate = {
  readonly blueprint: Read<BlueprintRecord>
  readonly slice: DeployedSlice
  readonly autoscaling: Autoscaling
}

/**
 * On the leader, polls the nodes for their load and writes the verdicts of the decision tree to the
 * desired state. The reconciler starts and stops the instances. It polls only while a slice has a
 * range, and a new leader begins without samples.
 */
export class Autoscaler {
  readonly #options: AutoscalerOptions
  readonly #clock: MonotonicClock
  /** By `samplesKey`. */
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

  /** While a blueprint changes, its load is spread over two versions and says little of either. */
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
    const loads = await this.#askNodes()
    if (signal.aborted) return undefined
    const candidates = this.#candidates()
    this.#samples = new Map(candidates.map((it) => [samplesKey(it), this.#samplesOf(it, loads)]))
    const { blueprints, assignments } = state.records
    const hosts = statusReports.hosts()
    const placer = placerOf({ blueprints, assignments, hosts, nodes: statusReports.nodes() })
    let failure: JobResult
    for (const candidate of candidates) {
      const decision = this.#decide(candidate, placer)
      if (decision !== undefined) failure = (await this.#write(candidate, decision)) ?? failure
    }
    return failure
  }

  async #askNodes(): Promise<Loads> {
    const { members, peers, ownLoad } = this.#options
    const { self, members: all } = members.status()
    const loads = new Map<NodeId, NodeLoad | undefined>([[self, ownLoad()]])
    const others = all.filter(({ id, state }) => id !== self && state !== 'down')
    await Promise.all(
      others.map(async ({ id }) => {
        const answer = await peers.ask<NodeLoad>(id, { kind: 'load' })
        loads.set(id, answer.ok ? answer.value : undefined)
      }),
    )
    return loads
  }

  /** A missing figure discards the earlier samples, so that no rule reads across it. */
  #samplesOf(candidate: Candidate, loads: Loads): readonly Sample[] {
    const { state, statusReports } = this.#options
    const { slice, autoscaling } = candidate
    const { record } = candidate.blueprint
    const blueprint = record.desired.name
    // The count has to carry the whole load, whether the canary is promoted or ended.
    const names = namesOf(slice.name, record.desired, record.canary?.version)
    const serving = [slice, ...canarySlices(record).filter(({ name }) => names.includes(name))]
    const nodes = statusReports.nodes()
    const instances = (state.records.assignments.get(blueprint)?.record.instances ?? [])
      .filter((it) => serving.some(({ build }) => build === it.build) && !it.isLeaving)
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
    const past = blueprint.record.scaled?.decisions.filter((it) => it.slice === slice.name) ?? []
    const from = slice.instances
    const last = past.at(-1)
    const verdict = decideScale({
      autoscaling,
      current: from,
      samples: this.#samples.get(samplesKey(candidate)) ?? [],
      nowMs: this.#clock.nowMs(),
      coolDownMs: coolDownMsOf(autoscaling, past, atMs),
      last,
      roomFor: (count) => reserve(placer, slice, count),
    })
    if (verdict === undefined) return undefined
    const decision = { atMs, slice: slice.name, from, to: verdict.to, reason: verdict.reason }
    // A lack of memory is recorded once, not at each poll.
    const isRepeated = isLackOfMemory(decision) && last?.from === from && isLackOfMemory(last)
    return isRepeated ? undefined : decision
  }

  /** Refused if the record has changed since the decision; the next poll decides again. */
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

/** Another version or number of instances has samples of its own. */
function samplesKey({ blueprint, slice }: Candidate): string {
  const { name, revision } = blueprint.record.desired
  return [name, revision, slice.name, slice.instances].join(' ')
}

/** Takes room for up to `count` instances, so that the next slice does not count on it too. */
function reserve(placer: Placer, slice: DeployedSlice, count: number): number {
  let reserved = 0
  while (reserved < count && placer.take(wantedOf(slice)) !== undefined) reserved++
  return reserved
}

const POLL_INTERVAL_MS = 2_000

const SCALED = 'the autoscaler made a scaling decision for a slice'
const NOT_SCALED = 'the autoscaler failed; will retry'
