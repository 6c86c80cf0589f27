import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { sha256Hex } from '../../base/hash.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Report } from '../../cluster/index.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { fillTemplate } from '../../slice/service/index.ts'
import type { SliceMaps } from '../calls/slice-maps.driver.ts'
import { removeSliceFiles } from '../isolation/slice-files.process.ts'
import { isLeader } from '../scheduler/leader.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import { CLEANUPS, type CleanupRecord, type Read } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { unfinishedTasks } from '../state/task-record.ts'
import { descriptorOf } from './descriptors.ts'

export type DataDeletionOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly maps: SliceMaps
  readonly peers: PlatformPeers
  /** Calls an admin method of the service's process on this node, with the platform's identity. */
  readonly callService: (
    service: string,
    method: string,
    input: object,
  ) => Promise<Result<unknown, { readonly detail: string }>>
  readonly newRequestId: () => RequestId
  readonly report: Report
  readonly jobs: Jobs
}

/**
 * Deletes the data of a blueprint that was deleted with `--data`, once its instances have stopped.
 */
export class DataDeletion {
  readonly #options: DataDeletionOptions
  /** Blueprints deleted through this node whose instances may still be running. */
  readonly #pendingBlueprints = new Set<string>()
  /** Last logged service error by blueprint, to avoid logging it repeatedly. */
  readonly #failures = new Map<string, string>()
  readonly #job: Job
  #isClosed = false

  constructor(options: DataDeletionOptions) {
    this.#options = options
    const backOff = { firstMs: RETRY_MS, maxMs: RETRY_MS }
    this.#job = options.jobs.start({ name: 'data-deletion', run: () => this.#cleanUp(), backOff })
    options.state.onChange(() => this.#startDueDeletions())
  }

  /**
   * Schedules the deletion of a blueprint's maps, and of its directories on all nodes that are up.
   */
  start(blueprint: string): void {
    this.#pendingBlueprints.add(blueprint)
    this.#startDueDeletions()
  }

  /** Removes the files that a blueprint's instances and the services keep for it on this node. */
  async deleteDirectories(blueprint: string): Promise<void> {
    const instances = join(this.#options.directory, 'instances')
    for (const id of await readdir(instances).catch(() => [])) {
      const path = this.#directoryOf(blueprint, id)
      if (path !== undefined) await removeSliceFiles(join(instances, id, 'data', path))
    }
  }

  close(): Promise<void> {
    this.#isClosed = true
    return this.#job.close()
  }

  /**
   * Returns the blueprint's path within an instance's data directory, if it has one. An empty path
   * means the whole directory.
   */
  #directoryOf(blueprint: string, instance: string): string | undefined {
    const [owner = '', ...rest] = instance.split('.')
    // An application's id has three segments. A service with data has the id `<service>.<node>`.
    if (rest.length > 1) return owner === blueprint ? '' : undefined
    const record = this.#options.state.records.services.get(owner)?.record
    const template = record && descriptorOf(record.current).onDelete.directory
    return template && fillTemplate(template, { blueprint, blueprint_sha256: sha256Hex(blueprint) })
  }

  #startDueDeletions(): void {
    const { blueprints, cleanups } = this.#options.state.records
    if (this.#isClosed) return
    for (const blueprint of this.#pendingBlueprints) {
      // Cancel the deletion if the blueprint has been applied again.
      if (blueprints.has(blueprint)) this.#pendingBlueprints.delete(blueprint)
      else if (this.#hasStopped(blueprint)) void this.#deleteEverywhere(blueprint)
    }
    if (cleanups.size > 0) this.#job.wake(WAKE_DELAY_MS)
  }

  /** Reports whether all instances and tasks of a blueprint have stopped writing. */
  #hasStopped(blueprint: string): boolean {
    const { assignments, tasks } = this.#options.state.records
    if (assignments.has(blueprint)) return false
    return unfinishedTasks(tasks).every((task) => task.blueprint !== blueprint)
  }

  async #deleteEverywhere(blueprint: string): Promise<void> {
    const { maps, peers, report } = this.#options
    this.#pendingBlueprints.delete(blueprint)
    const warn = (reason: string) => report('warn', DELETE_FAILED, { blueprint, reason })
    await this.deleteDirectories(blueprint).catch((cause: Error) => warn(cause.message))
    const cleared = await maps.clear(blueprint)
    if (!cleared.ok) warn(cleared.error.reason)
    const { self, members } = this.#options.members.status()
    for (const { id, state } of members) {
      if (id !== self && state === 'up') void peers.ask(id, { kind: 'delete-data', blueprint })
    }
  }

  /**
   * Calls the services for each pending cleanup, until all have succeeded. Only the leader calls
   * them, but every node keeps the job scheduled, since it may become the leader.
   */
  async #cleanUp(): Promise<Result<void, { readonly reason: string }>> {
    const { state, members } = this.#options
    if (isLeader(members.status())) {
      for (const [blueprint, cleanup] of state.records.cleanups) {
        if (this.#hasStopped(blueprint)) await this.#callServices(blueprint, cleanup)
      }
    }
    if (state.records.cleanups.size === 0) return ok(undefined)
    this.#job.wake(RETRY_MS)
    for (const [blueprint, reason] of this.#failures) {
      if (state.records.cleanups.has(blueprint)) return err({ reason })
    }
    return ok(undefined)
  }

  async #callServices(blueprint: string, cleanup: Read<CleanupRecord>): Promise<void> {
    const { control, state, callService, newRequestId, report } = this.#options
    // Reread the state: a partitioned node must not delete the data of a reapplied blueprint.
    const read = await state.read()
    if (!read.ok || read.value.cleanups.get(blueprint)?.revision !== cleanup.revision) return
    for (const service of cleanup.record.services) {
      const record = read.value.services.get(service)?.record
      const method = record && descriptorOf(record.current).onDelete.method
      if (!method) continue
      const called = await callService(service, method, { blueprint })
      if (called.ok) continue
      const reason = `${service}: ${called.error.detail}`
      if (this.#failures.get(blueprint) !== reason) {
        report('warn', SERVICE_CLEANUP_FAILED, { blueprint, reason })
      }
      this.#failures.set(blueprint, reason)
      return
    }
    this.#failures.delete(blueprint)
    const key = CLEANUPS + blueprint
    await control.write([{ kind: 'delete', key }], {
      preconditions: [{ key, revision: cleanup.revision }],
      requestId: newRequestId(),
    })
  }
}

/** Retry interval. A service that is started only for the cleanup needs about this long. */
const RETRY_MS = 1_000

/**
 * Delay between a record change and the next run. It prevents a busy loop, since each run rereads
 * the records, which counts as a change.
 */
const WAKE_DELAY_MS = 100

const DELETE_FAILED = 'the data of a deleted blueprint could not be removed'
const SERVICE_CLEANUP_FAILED =
  'a service has not yet deleted the data of a deleted blueprint; will retry'
