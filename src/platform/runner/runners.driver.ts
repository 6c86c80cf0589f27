import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { isNamespaceOffered } from '../isolation/user-namespace.process.ts'
import { Runner, type RunnerOptions } from './client.driver.ts'
import { forCurrent, keptByRetired, listeningIn } from './handover.ts'
import type { InstanceSpec, InstanceStatus } from './protocol.ts'
import { chooseHomes } from './runner-homes.process.ts'

type RunnerSlot = {
  runner: Runner | undefined
  /** The runner's last report. Undefined until its first report. */
  statuses: readonly InstanceStatus[] | undefined
  /** The list of instances last sent to the runner. */
  list: readonly InstanceSpec[] | undefined
  /** Whether the runner keeps its listening services, although it is retired. */
  readonly keepsPorts: boolean
}

/** Time after an instance's grace period within which it is killed and reported. */
const KILL_MARGIN_MS = 5_000

/**
 * The runners of a node, usually just one. Instances inherit their user, limits and restrictions
 * from their runner, which outlives a node restart. If the node restarts with different settings,
 * as after a change to its systemd unit, it retires that runner and starts a new one. It also
 * retires a runner that is too old to isolate instances.
 */
export class Runners {
  readonly #options: RunnerOptions
  readonly #current = newSlot()
  readonly #retired: readonly RunnerSlot[]
  readonly #reportSignal = new ChangeSignal(systemClock)
  #specs: readonly InstanceSpec[] | undefined

  /** Connects to all existing runners, and resolves when they have reported their instances. */
  static async connect(options: RunnerOptions): Promise<Runners> {
    const { current, retired, listening } = await chooseHomes(
      options.directory,
      isNamespaceOffered(),
    )
    const runners = new Runners(
      options,
      retired.map((home) => newSlot(listening.includes(home))),
    )
    const outcomes = await Promise.allSettled([
      runners.#connect(runners.#current, current),
      ...runners.#retired.map((slot, index) => runners.#connect(slot, retired[index])),
    ])
    const failed = outcomes.find((outcome) => outcome.status === 'rejected')
    if (failed === undefined) return runners
    runners.close()
    throw failed.reason
  }

  private constructor(options: RunnerOptions, retired: readonly RunnerSlot[]) {
    this.#options = options
    this.#retired = retired
  }

  /** Sets the complete list of instances. */
  run(specs: readonly InstanceSpec[]): void {
    this.#specs = specs
    this.#distribute()
  }

  /**
   * Resends the lists, which restarts instances that were stopped while the node was partitioned.
   */
  repeat(): void {
    for (const { runner } of this.#slots) runner?.repeat()
  }

  /** Waits until only the instances in `ids` have a process, or `graceMs` plus a margin is over. */
  async waitUntilOnlyRunning(ids: readonly string[], graceMs: number): Promise<void> {
    const remains = ({ id, pid }: InstanceStatus) => pid !== undefined && !ids.includes(id)
    await this.#reportSignal.until(() => !this.#statuses.some(remains), graceMs + KILL_MARGIN_MS)
  }

  /** Stops all instances and runners, and resolves when they have exited. */
  async quit(): Promise<void> {
    this.#specs = undefined
    await Promise.all(this.#slots.map(({ runner }) => runner?.quit()))
  }

  /** Disconnects, and leaves the runners running for the node's next process. */
  close(): void {
    this.#specs = undefined
    for (const { runner } of this.#slots) runner?.close()
  }

  get #slots(): readonly RunnerSlot[] {
    return [...this.#retired, this.#current]
  }

  get #statuses(): readonly InstanceStatus[] {
    return this.#slots.flatMap(({ statuses = [] }) => statuses)
  }

  async #connect(slot: RunnerSlot, home = this.#options.directory): Promise<void> {
    slot.runner = await Runner.connect({
      ...this.#options,
      home,
      isRetired: slot !== this.#current,
      onState: (statuses) => {
        slot.statuses = statuses
        if (this.#retired.length > 0) this.#distribute()
        this.#options.onState(this.#statuses)
        this.#reportSignal.notify()
      },
    })
  }

  #distribute(): void {
    const specs = this.#specs
    // A retired runner that has not reported yet may be running any instance.
    if (specs === undefined || this.#retired.some(({ statuses }) => statuses === undefined)) return
    for (const slot of this.#retired) {
      // Never add an instance back to a retired runner's list, or it would start there again.
      const { list: previous = specs, statuses = [] } = slot
      const allowed = specs.filter(({ id }) => previous.some((spec) => spec.id === id))
      const listening = slot.keepsPorts ? listeningIn(specs, statuses) : []
      sendIfChanged(slot, [...keptByRetired(allowed, statuses), ...listening])
    }
    const retired = this.#retired.flatMap(({ statuses = [] }) => statuses)
    sendIfChanged(this.#current, forCurrent(specs, retired))
  }
}

function newSlot(keepsPorts = false): RunnerSlot {
  return { runner: undefined, statuses: undefined, list: undefined, keepsPorts }
}

function sendIfChanged(slot: RunnerSlot, list: readonly InstanceSpec[]): void {
  const previous = slot.list
  const isUnchanged =
    previous?.length === list.length && list.every((spec, index) => spec === previous[index])
  if (isUnchanged) return
  slot.list = list
  slot.runner?.run(list)
}
