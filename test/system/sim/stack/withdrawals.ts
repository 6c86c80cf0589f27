/**
 * Clients that replace values through any node, and read them from the memory of every node, as the
 * repository does with releases and blocks. It checks that no read gives an old answer.
 */
import { text, utf8 } from '../../../../src/base/bytes.ts'
import { ControlFollower } from '../../../../src/base/control-follower.ts'
import type { Cluster } from '../../../../src/cluster/cluster.driver.ts'
import { fail } from '../property.ts'
import type { Random } from '../random.ts'
import type { Machine } from './machine.ts'
import { sleep } from './runtime.ts'
import type { Site } from './site.ts'

const SPACE = 'files'
const CONTROL_KEY = 'followed/value'
const KEYS = [CONTROL_KEY, ...Array.from({ length: 6 }, (_, at) => `key ${at}`)]

export class Withdrawals {
  reads = 0
  /** Requests that a node refused, because it could not get a lease. */
  refusals = 0
  withdrawals = 0
  /** The number that was last acknowledged for each key. Numbers only grow. */
  readonly #acknowledged = new Map<string, number>()
  /** Each running node's copy of the control key, once it has loaded that. */
  readonly #copies = new WeakMap<Cluster, { value?: number }>()
  readonly #site: Site
  #requests = 0
  #isStopped = false

  constructor(site: Site) {
    this.#site = site
  }

  /** Resolves after `stop`, and rejects at the first old answer. */
  async run(random: Random): Promise<void> {
    const repeat = async (own: Random, pauseMsMax: number, work: (own: Random) => unknown) => {
      while (!this.#isStopped) {
        await work(own)
        await sleep(own.int(1, pauseMsMax))
      }
    }
    const { promise: failed, reject } = Promise.withResolvers<never>()
    const readEverywhere = (key: string) => {
      for (const machine of this.#site.machines) this.#read(machine, key).catch(reject)
    }
    const writers = KEYS.map((key) =>
      repeat(random.split(key), 2_000, async (own) => {
        await this.#replace(own.pick(this.#site.machines), key)
        readEverywhere(key)
      }),
    )
    const reader = repeat(random.split('reads'), 100, (own) => readEverywhere(own.pick(KEYS)))
    await Promise.race([failed, Promise.all([...writers, reader])])
  }

  stop(): void {
    this.#isStopped = true
  }

  async #replace(machine: Machine, key: string): Promise<void> {
    const value = ++this.#requests
    const isDone = await machine.call((cluster) =>
      key === CONTROL_KEY ? this.#replaceControl(cluster, value) : replace(cluster, key, value),
    )
    if (!isDone) return
    this.withdrawals++
    this.#acknowledged.set(key, value)
  }

  async #replaceControl(cluster: Cluster, value: number): Promise<boolean> {
    if (this.#copyOf(cluster).value === undefined) return false
    const { control } = cluster.lease
    const found = await control.get(CONTROL_KEY)
    if (!found.ok) return false
    const written = await control.write([{ kind: 'put', key: CONTROL_KEY, value: `${value}` }], {
      requestId: `replace ${value}`,
      preconditions: [{ key: CONTROL_KEY, revision: found.value?.revision ?? 'absent' }],
    })
    return written.ok
  }

  async #read(machine: Machine, key: string): Promise<void> {
    const acknowledged = this.#acknowledged.get(key) ?? 0
    const value = await machine.call(async (cluster) => {
      const { lease, map } = cluster
      const copy = this.#copyOf(cluster)
      // A node serves no request before it has loaded its tokens.
      if (copy.value === undefined) return undefined
      if (!lease.isHeld && !(await lease.renewed())) return void this.refusals++
      if (key === CONTROL_KEY) return copy.value
      const entry = map.space(SPACE).peek(key, 'file')
      return entry && Number(text(entry.value))
    })
    if (value === undefined) return
    this.reads++
    if (value < acknowledged) fail('linearizability', `${machine.id} serves an old value of ${key}`)
  }

  #copyOf(cluster: Cluster): { value?: number } {
    const known = this.#copies.get(cluster)
    if (known !== undefined) return known
    const copy: { value?: number } = {}
    this.#copies.set(cluster, copy)
    const follower = new ControlFollower({ control: cluster.lease.control, sleep })
    void follower.followAll('followed/', ([entry]) => {
      copy.value = Number(entry?.value ?? 0)
    })
    return copy
  }
}

/** The condition keeps an earlier write, whose outcome was unknown, from arriving later. */
async function replace({ map, lease }: Cluster, key: string, value: number): Promise<boolean> {
  const space = map.space(SPACE)
  const found = await space.get(key, 'file')
  if (!found.ok) return false
  const condition = found.value?.version ?? 'absent'
  const put = { kind: 'put', sortKey: 'file', value: utf8(`${value}`), condition } as const
  const written = await space.write(key, [put], { requestId: `replace ${value}` })
  return written.ok && (await lease.withdraw(SPACE, [key])).ok
}
