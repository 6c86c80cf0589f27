import { readdir, rm } from 'node:fs/promises'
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
import { isLeader } from '../scheduler/leader.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import { CLEANUPS, type CleanupRecord, type Read } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { descriptorOf } from './descriptors.ts'

export type DataDeletionOptions = {
  /** The data directory. */
  readonly directory: string
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly maps: SliceMaps
  readonly peers: PlatformPeers
  /** Calls an admin method of the service's process on this node, as the platform. */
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
 * Deletes the data of a blueprint that was deleted with `--data`, once its instances have ended.
 */
export class DataDeletion {
  readonly #options: DataDeletionOptions
  /** The blueprints that this node has deleted, and whose instances may still run. */
  readonly #waiting = new Set<string>()
  /** By blueprint, the failure of a service that was logged last. */
  readonly #failures = new Map<string, string>()
  readonly #job: Job
  #isClosed = false

  constructor(options: DataDeletionOptions) {
    this.#options = options
    const backOff = { firstMs: RETRY_MS, maxMs: RETRY_MS }
    this.#job = options.jobs.start({ name: 'data-deletion', run: () => this.#cleanUp(), backOff })
    options.state.onChange(() => this.#check())
  }

  /** Deletes its maps, and its directories on all nodes that are up. */
  start(blueprint: string): void {
    this.#waiting.add(blueprint)
    this.#check()
  }

  /** Removes what its instances and the services have kept for it on this node. */
  async deleteDirectories(blueprint: string): Promise<void> {
    const instances = join(this.#options.directory, 'instances')
    for (const id of await readdir(instances).catch(() => [])) {
      const path = this.#directoryOf(blueprint, id)
      if (path !== undefined) await rm(join(instances, id, 'data', path), RECURSIVELY)
    }
  }

  close(): Promise<void> {
    this.#isClosed = true
    return this.#job.close()
  }

  /** The blueprint's part of the data directory of an instance, if it has one. */
  #directoryOf(blueprint: string, instance: string): string | undefined {
    const [owner = '', ...rest] = instance.split('.')
    // The id of a service with data has only the node after its name.
    if (rest.length > 1) return owner === blueprint ? '' : undefined
    const record = this.#options.state.records.services.get(owner)?.record
    const template = record && descriptorOf(owner, record.current).onDelete.directory
    return template && fillTemplate(template, { blueprint, blueprint_sha256: sha256Hex(blueprint) })
  }

  #check(): void {
    const { blueprints, assignments, cleanups } = this.#options.state.records
    if (this.#isClosed) return
    for (const blueprint of this.#waiting) {
      // The blueprint has been applied anew.
      if (blueprints.has(blueprint)) this.#waiting.delete(blueprint)
      else if (!assignments.has(blueprint)) void this.#deleteEverywhere(blueprint)
    }
    if (cleanups.size > 0) this.#job.wake(STEP_MS)
  }

  async #deleteEverywhere(blueprint: string): Promise<void> {
    const { maps, peers, report } = this.#options
    this.#waiting.delete(blueprint)
    const warn = (reason: string) => report('warn', DATA_LEFT, { blueprint, reason })
    await this.deleteDirectories(blueprint).catch((cause: Error) => warn(cause.message))
    const cleared = await maps.clear(blueprint)
    if (!cleared.ok) warn(cleared.error.reason)
    const { self, members } = this.#options.members.status()
    for (const { id, state } of members) {
      if (id !== self && state === 'up') void peers.ask(id, { kind: 'delete-data', blueprint })
    }
  }

  /** The leader calls the services until all have succeeded. Any node may become the leader. */
  async #cleanUp(): Promise<Result<void, { readonly reason: string }>> {
    const { state, members } = this.#options
    for (const [blueprint, cleanup] of isLeader(members.status()) ? state.records.cleanups : []) {
      if (!state.records.assignments.has(blueprint)) await this.#callServices(blueprint, cleanup)
    }
    if (state.records.cleanups.size === 0) return ok(undefined)
    this.#job.wake(RETRY_MS)
    const reason = [...this.#failures].find(([name]) => state.records.cleanups.has(name))?.[1]
    return reason === undefined ? ok(undefined) : err({ reason })
  }

  async #callServices(blueprint: string, cleanup: Read<CleanupRecord>): Promise<void> {
    const { control, state, callService, newRequestId, report } = this.#options
    // A node that was cut off must not delete the data of a blueprint that is back by now.
    const read = await state.read()
    if (!read.ok || read.value.cleanups.get(blueprint)?.revision !== cleanup.revision) return
    for (const service of cleanup.record.services) {
      const record = read.value.services.get(service)?.record
      const method = record && descriptorOf(service, record.current).onDelete.method
      const called = method ? await callService(service, method, { blueprint }) : undefined
      if (called === undefined || called.ok) continue
      const reason = `${service}: ${called.error.detail}`
      if (this.#failures.get(blueprint) !== reason) report('warn', RETRIED, { blueprint, reason })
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

const RECURSIVELY = { recursive: true, force: true }

/** A service that nothing else requires takes about as long to start. */
const RETRY_MS = 1_000

/** From a change of the records to a run, which itself reads them. */
const STEP_MS = 100

const DATA_LEFT = 'the data of a deleted blueprint could not be removed'
const RETRIED = 'a service has not yet deleted the data of a deleted blueprint; will retry'
