/** Holds what the nodes say against what is on their disks. */
import { describeWeakness } from '../../../../src/api-types/cluster-strength.ts'
import { hex } from '../../../../src/base/bytes.ts'
import { isDamage } from '../../../../src/base/fault.ts'
import { sha256 } from '../../../../src/base/hash.ts'
import { openSealed } from '../../../../src/storage/sealed-value.ts'
import { fail } from '../property.ts'
import { SECOND } from '../world.ts'
import { chunkPath, type Machine } from './machine.ts'
import { readWhole, sleep } from './runtime.ts'
import type { Site } from './site.ts'
import type { Item } from './workload.ts'

/** News takes time: heartbeats, the silence after which a node is down, the wait for a chunk. */
const NEWS_SECONDS = 6

/** The time in which a disk that hangs has to be named. */
const STALL_SECONDS = 15

/** What the status may not call good, and for how long it may be unknown. */
type Defect = { readonly text: string; readonly graceSeconds: number }

export class Inspector {
  /** How often a node has said that all is well. */
  goodStatuses = 0
  readonly #site: Site
  readonly #items: readonly Item[]
  /** Since when each present defect has lasted. */
  #sinceUs = new Map<string, number>()

  /** `items` grows with each acknowledged write. */
  constructor(site: Site, items: readonly Item[]) {
    this.#site = site
    this.#items = items
  }

  /** Rejects when a node says `strength: full` while a member or a copy has long been missing. */
  async watch(): Promise<never> {
    for (;;) {
      await sleep(1_000)
      const overdue = await this.#overdueDefect()
      for (const machine of this.#site.machines) {
        const status = machine.process?.isPaused ? undefined : this.#site.statusAt(machine)
        if (status === undefined || describeWeakness(status) !== undefined) continue
        if (overdue !== undefined) fail('true-status', `${machine.id} says full, but ${overdue}`)
        this.goodStatuses++
      }
    }
  }

  /** Every replica has every item, with the right bytes. */
  async checkCopies(): Promise<void> {
    for (const item of this.#items) {
      for (const machine of this.holdersOf(item)) {
        if (await isIntact(machine, item)) continue
        fail('true-status', `after verify ${machine.id} has no intact copy of ${item.name}`)
      }
    }
  }

  /** The running nodes that the table names for the item. */
  holdersOf({ partition }: Item): readonly Machine[] {
    const replicas = this.#site.table?.rows[partition]?.replicas ?? []
    return this.#site.machines.filter(({ id, cluster }) => cluster && replicas.includes(id))
  }

  async #overdueDefect(): Promise<string | undefined> {
    const defects = [...this.#defectsOfMembers(), ...(await this.#missingCopies())]
    const { now } = this.#site.world
    this.#sinceUs = new Map(defects.map(({ text }) => [text, this.#sinceUs.get(text) ?? now]))
    const isOverdue = ({ text, graceSeconds }: Defect) =>
      now - this.#sinceUs.get(text)! > graceSeconds * SECOND
    return defects.find(isOverdue)?.text
  }

  #defectsOfMembers(): Defect[] {
    const { machines, network, table } = this.#site
    const holders = new Set(table?.rows.flatMap(({ replicas }) => replicas))
    return [...holders].flatMap((id) => {
      const machine = machines.find((it) => it.id === id)
      const isAway = !machine?.cluster || machine.process?.isPaused
      if (isAway || network.isolated.has(machine.address)) {
        return { text: `${id} is away`, graceSeconds: NEWS_SECONDS }
      }
      if (!machine.isStalled) return []
      return { text: `the disk of ${id} hangs`, graceSeconds: STALL_SECONDS }
    })
  }

  async #missingCopies(): Promise<Defect[]> {
    const defects: Defect[] = []
    for (const item of [...this.#items]) {
      for (const machine of this.holdersOf(item)) {
        if (await isPresent(machine, item)) continue
        const graceSeconds = machine.isStalled ? STALL_SECONDS : NEWS_SECONDS
        defects.push({ text: `${machine.id} lacks ${item.name}`, graceSeconds })
      }
    }
    return defects
  }
}

/** Flipped bits do not count: no node can know of them before it reads them. */
async function isPresent(machine: Machine, item: Item): Promise<boolean> {
  if (item.kind === 'record') return machine.stored(item.key) !== undefined
  return machine.disk.exists(chunkPath(item.digest)).catch(() => false)
}

export async function isIntact(machine: Machine, item: Item): Promise<boolean> {
  if (!(await isPresent(machine, item))) return false
  if (item.kind === 'blob') {
    return hex(sha256(await readWhole(machine.disk, chunkPath(item.digest)))) === item.digest
  }
  try {
    return openSealed(item.key, machine.stored(item.key)!) !== undefined
  } catch (fault) {
    if (isDamage(fault)) return false
    throw fault
  }
}
