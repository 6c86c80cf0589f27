import type { Digest } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { requiredServices } from '../agent/workloads.ts'
import { isLeader } from '../scheduler/leader.ts'
import type { Jar, ServiceRecord } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { nextUpgradeStep, withDescriptor } from './service-change.ts'
import type { ServiceStore } from './service-store.driver.ts'

export type ServiceChangesOptions = {
  readonly store: ServiceStore
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly jars: JarFiles
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly jobs: Jobs
}

/**
 * Advances service upgrades step by step on the leader. On every node, it also prefetches the jars
 * of the in-process service, so that the node can start without the others.
 */
export class ServiceChanges {
  readonly #options: ServiceChangesOptions
  /** Jars that are being searched for a missing descriptor, or are known to have none. */
  readonly #searched = new Set<Digest>()
  readonly #job: Job

  constructor(options: ServiceChangesOptions) {
    this.#options = options
    const failure = 'a step of a service upgrade failed'
    this.#job = options.jobs.start({
      name: 'service-upgrade',
      run: () => this.#advanceAll(),
      failure,
      backOff: BACK_OFF,
    })
    options.state.onChange(() => {
      for (const [name, { record }] of options.state.records.services) {
        const { isInside, current, next } = record
        if (next !== undefined) this.#job.wake(STEP_MS)
        const versions = next === undefined ? [current] : [current, next]
        for (const version of versions) {
          if (isInside) void options.jars.path(version.jar.digest)
          else if (version.descriptor === undefined) void this.#addDescriptor(name, version.jar)
        }
      }
    })
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /** Copies a jar's descriptor into the record. Records stored by 0.2.0 nodes have none. */
  async #addDescriptor(name: string, { digest }: Jar): Promise<void> {
    const { store, state, jars } = this.#options
    if (this.#searched.has(digest) || !requiredServices(state.records).has(name)) return
    this.#searched.add(digest)
    const path = await jars.path(digest)
    const read = path.ok ? await readServiceJar(path.value) : path
    if (!read.ok) {
      this.#searched.delete(digest)
      return
    }
    const { descriptor } = read.value
    // If the jar has no descriptor, it stays in `#searched`, so that it is not read again.
    if (descriptor === undefined) return
    await store.change(name, (record) => record && withDescriptor(record, digest, descriptor))
    this.#searched.delete(digest)
  }

  async #advanceAll(): Promise<JobResult> {
    const { store, state } = this.#options
    const upgrading = [...state.records.services].filter(
      ([, { record }]) => record.next !== undefined,
    )
    if (upgrading.length === 0) return undefined
    let failure: JobResult
    if (isLeader(this.#options.members.status())) {
      for (const [name] of upgrading) {
        const changed = await store.change(name, (record) => record && this.#advance(name, record))
        if (!changed.ok) failure = changed
      }
    }
    await state.read()
    // Poll, since processes become healthy and nodes return without any record change.
    this.#job.wake(STEP_MS)
    return failure
  }

  #advance(name: string, record: ServiceRecord): ServiceRecord | undefined {
    const { statusReports, members, state } = this.#options
    const all = members.status().members
    return nextUpgradeStep(record, {
      members: all.map(({ id, state }) => ({ id, isUp: state !== 'down' })),
      isRequired: requiredServices(state.records).has(name),
      healthOf: (node, digest) =>
        statusReports
          .instances()
          .find((it) => it.node === node && it.build === digest && it.slice === name),
    })
  }
}

/** Interval between the steps of an upgrade. */
const STEP_MS = 250

/** Short back-off, so that an upgrade resumes soon after the cluster accepts writes again. */
const BACK_OFF = { firstMs: STEP_MS, maxMs: 2_000 }
