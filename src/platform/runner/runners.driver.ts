import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { Runner, type RunnerOptions } from './client.driver.ts'
import { forCurrent, keptByRetired } from './handover.ts'
import type { InstanceSpec, InstanceStatus } from './protocol.ts'
import { chooseHomes } from './runner-homes.process.ts'

type Member = {
  runner: Runner | undefined
  /** Undefined until its first report. */
  statuses: readonly InstanceStatus[] | undefined
  /** The list that it was given last. */
  list: readonly InstanceSpec[] | undefined
}

/** After its grace period, an instance is killed and reported within this time. */
const KILL_MS = 5_000

/**
 * The runners of a node, usually one. Instances inherit their user, limits and restrictions from
 * their runner, which outlives a restart of the node. So if the node has restarted with others, as
 * after a change of its systemd unit, it retires that runner and starts a new one beside it.
 */
export class Runners {
  readonly #options: RunnerOptions
  readonly #current = newMember()
  readonly #retired: readonly Member[]
  readonly #reported = new ChangeSignal(systemClock)
  #specs: readonly InstanceSpec[] | undefined

  /** Resolves when the runners that exist have reported their instances. */
  static async connect(options: RunnerOptions): Promise<Runners> {
    const { current, retired } = await chooseHomes(options.directory)
    const runners = new Runners(options, retired.length)
    await Promise.all([
      runners.#connect(runners.#current, current),
      ...runners.#retired.map((member, at) => runners.#connect(member, retired[at])),
    ])
    return runners
  }

  private constructor(options: RunnerOptions, retiredCount: number) {
    this.#options = options
    this.#retired = Array.from({ length: retiredCount }, newMember)
  }

  /** Whether the current runner would ignore the newer fields of a spec. */
  get isOutdated(): boolean {
    return this.#current.runner?.isOutdated ?? false
  }

  /** Sets the complete list of instances. */
  run(specs: readonly InstanceSpec[]): void {
    this.#specs = specs
    this.#distribute()
  }

  /** Sends the lists again, which starts instances that had ended while the node was cut off. */
  repeat(): void {
    for (const { runner } of this.#members) runner?.repeat()
  }

  /** Resolves when only `ids` have a process, or when `graceMs` is long over. */
  async untilOnly(ids: readonly string[], graceMs: number): Promise<void> {
    const remains = ({ id, pid }: InstanceStatus) => pid !== undefined && !ids.includes(id)
    await this.#reported.until(() => !this.#statuses.some(remains), graceMs + KILL_MS)
  }

  /** Stops all instances and runners, and resolves when they have exited. */
  async quit(): Promise<void> {
    this.#specs = undefined
    await Promise.all(this.#members.map(({ runner }) => runner?.quit()))
  }

  /** Leaves the runners to the next process of this node. */
  close(): void {
    this.#specs = undefined
    for (const { runner } of this.#members) runner?.close()
  }

  get #members(): readonly Member[] {
    return [...this.#retired, this.#current]
  }

  get #statuses(): readonly InstanceStatus[] {
    return this.#members.flatMap(({ statuses = [] }) => statuses)
  }

  async #connect(member: Member, home = this.#options.directory): Promise<void> {
    member.runner = await Runner.connect({
      ...this.#options,
      home,
      isRetired: member !== this.#current,
      onState: (statuses) => {
        member.statuses = statuses
        if (this.#retired.length > 0) this.#distribute()
        this.#options.onState(this.#statuses)
        this.#reported.notify()
      },
    })
  }

  #distribute(): void {
    const specs = this.#specs
    // A retired runner that has not reported yet may run any instance.
    if (specs === undefined || this.#retired.some(({ statuses }) => statuses === undefined)) return
    for (const member of this.#retired) {
      // An instance that has left the list must not return to it, or it would start there again.
      const allowed = specs.filter(({ id }) => member.list?.some((it) => it.id === id) ?? true)
      give(member, keptByRetired(allowed, member.statuses ?? []))
    }
    const retired = this.#retired.flatMap(({ statuses = [] }) => statuses)
    give(this.#current, forCurrent(specs, retired))
  }
}

function newMember(): Member {
  return { runner: undefined, statuses: undefined, list: undefined }
}

function give(member: Member, list: readonly InstanceSpec[]): void {
  const before = member.list
  if (before?.length === list.length && list.every((spec, at) => spec === before[at])) return
  member.list = list
  member.runner?.run(list)
}
