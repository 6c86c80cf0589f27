import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { requiredBy } from '../agent/tasks.ts'
import { isLeader } from '../scheduler/leader.ts'
import type { ServiceRecord } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { advanced, jarsIn } from './service-change.ts'
import type { ServiceStore } from './service-store.driver.ts'

export type ServiceChangesOptions = {
  readonly store: ServiceStore
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly jars: JarFiles
  readonly members: Pick<ClusterAdmin, 'status'>
}

/**
 * On the leader, advances the upgrades of services step by step. Each node fetches the jars that
 * it runs inside, so that it can start without the others.
 */
export class ServiceChanges {
  readonly #options: ServiceChangesOptions
  #isWorking = false
  #isClosed = false
  #timer: NodeJS.Timeout | undefined

  constructor(options: ServiceChangesOptions) {
    this.#options = options
    options.state.onChange(() => {
      for (const { record } of options.state.records.services.values()) {
        if (record.isInside) for (const { digest } of jarsIn(record)) void options.jars.path(digest)
      }
      void this.#work()
    })
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
  }

  async #work(): Promise<void> {
    const { store, state } = this.#options
    const open = [...state.records.services].filter(([, { record }]) => record.next !== undefined)
    if (this.#isWorking || this.#isClosed || open.length === 0) return
    this.#isWorking = true
    clearTimeout(this.#timer)
    for (const [name] of isLeader(this.#options.members.status()) ? open : []) {
      await store.change(name, (record) => record && this.#advance(name, record))
    }
    await state.read()
    this.#isWorking = false
    if (this.#isClosed) return
    // Processes become healthy, and nodes come back, without a change of the records.
    this.#timer = setTimeout(() => void this.#work(), POLL_INTERVAL_MS).unref()
  }

  #advance(name: string, record: ServiceRecord): ServiceRecord | undefined {
    const { statusReports, members, state } = this.#options
    const all = members.status().members
    return advanced(record, {
      members: all.map(({ id, state }) => ({ id, isUp: state !== 'down' })),
      isRequired: requiredBy(state.records).has(name),
      healthOf: (node, digest) =>
        statusReports
          .instances()
          .find((it) => it.node === node && it.build === digest && it.slice === name),
    })
  }
}

const POLL_INTERVAL_MS = 250
