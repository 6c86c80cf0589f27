import { setTimeout as sleep } from 'node:timers/promises'
import { type CachePlacement, type CachesReport, nodesOfCache, unitOf } from '../cache-placement.ts'
import type { Caches } from '../caches.ts'
import type { ClusterView } from '../control/service-config.ts'
import type { NamedCache } from '../named-cache.ts'
import { PARTITIONS_FEATURE } from '../partitions.ts'
import {
  type Argument,
  type Location,
  type Locations,
  type PeerAddress,
  type PeerAnswers,
  ReplyError,
} from '../redis/index.ts'
import { DATABASES, isDatabase, spaceOf } from '../settings.ts'
import { Copies, Copy } from './copies.driver.ts'
import { Leadership } from './leadership.ts'
import { Peer } from './peer.driver.ts'
import { adoptLatest } from './takeover.driver.ts'

export type GroupOptions = {
  /** The random name of this process. */
  readonly boot: string
  readonly caches: Caches
  readonly links: Locations['links']
  /** Called when there is something new to report. */
  readonly changed: () => void
  /** The scripts that all processes have. */
  readonly loadedScripts: ReadonlyMap<string, Uint8Array>
}

/**
 * The part of this process in the caches of the cluster: which it leads, and which it keeps copies
 * of.
 */
export class Group implements Locations {
  readonly #options: GroupOptions
  readonly #peers = new Map<string, Peer>()
  /** The caches that this process leads. */
  readonly #led = new Map<string, Copies>()
  /** The units (`unitOf`) that it has taken over in this epoch, and those that it is about to. */
  readonly #taken = new Set<string>()
  readonly #awaited = new Set<string>()
  /** By cache: the processes that were asked to drop it in this epoch. */
  readonly #released = new Map<string, { readonly epoch: number; readonly nodes: Set<string> }>()
  /** By cache, in the current table. */
  readonly #placed = new Map<string, { readonly unit: string; readonly leader: string }>()
  /** The databases that were announced to their leaders in this epoch. */
  readonly #announced = new Set<string>()
  readonly #timer: NodeJS.Timeout
  #view: ClusterView
  #leadership: Leadership
  #said = ''

  constructor(view: ClusterView, options: GroupOptions) {
    this.#options = options
    this.#view = view
    this.#leadership = new Leadership(view.self)
    options.caches.registry.canPartition = () =>
      this.table?.features?.includes(PARTITIONS_FEATURE) === true
    this.use(view)
    this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
  }

  get self(): string {
    return this.#view.self
  }

  get links(): Locations['links'] {
    return this.#options.links
  }

  get requiresTls(): boolean {
    return this.#view.withoutTls.every((node) => node === this.#view.self)
  }

  /** False while this process does not hear a majority of the others. */
  get mayAnswer(): boolean {
    return this.#leadership.mayAnswer(performance.now())
  }

  get table(): CachePlacement | undefined {
    return this.#leadership.table
  }

  /** Takes what the node says. */
  use(view: ClusterView): void {
    this.#view = view
    if (view.table !== undefined) this.adopt(view.table)
    this.#connect()
  }

  /** Takes a table from the node or from another process. */
  adopt(table: CachePlacement): void {
    if (!this.#leadership.adopt(table, performance.now())) return
    this.#placed.clear()
    this.#announced.clear()
    // A new member may bring databases that nobody here has.
    this.#taken.clear()
    for (const [name, copies] of this.#led) {
      if (this.#leaderOf(name) === this.#view.self) continue
      copies.close()
      this.#led.delete(name)
    }
    this.#connect()
    // In the same order as all changes before, which ends them.
    for (const peer of this.#peers.values()) peer.beat()
    this.#poll()
  }

  /** A heartbeat of another process, with the epoch of its placement. */
  heardFrom(node: string, epoch: number): number {
    this.#leadership.confirmed(node, epoch, performance.now())
    const own = this.table?.epoch ?? 0
    if (epoch > own) void this.#peers.get(node)?.fetchTable()
    return own
  }

  placeOf(name: string): Location {
    const placed = this.#placedAs(name)
    if (placed === undefined) return 'nowhere'
    const { unit, leader } = placed
    if (leader !== this.#view.self) return this.#addressOf(leader) ?? 'nowhere'
    const nowMs = performance.now()
    if (!this.#taken.has(unit)) {
      if (this.#leadership.mayTakeOver(nowMs)) void this.#takeOver(unit)
      if (!this.#led.has(name)) return 'nowhere'
    }
    if (!this.#leadership.mayAnswer(nowMs)) return 'nowhere'
    if (!this.#led.has(name)) this.#lead(this.#options.caches.open(name))
    return 'here'
  }

  leadsDatabasesOf(space: string): boolean {
    const unit = `${space}/0`
    const isLed = this.placeOf(unit) === 'here' && this.#taken.has(unit)
    return isLed && this.table?.colocatesDatabases === true
  }

  publish(cache: string, command: string, channel: string, message: Uint8Array): void {
    const { link } = this.#peers.get(this.#leaderOf(cache) ?? '') ?? {}
    const [space = ''] = cache.split('/')
    link?.request(['aether.publish', space, command, channel, message], () => {})
  }

  broadcast(...request: readonly Argument[]): void {
    for (const { link } of this.#peers.values()) link?.request(request, () => {})
  }

  confirm(cache: NamedCache): Promise<boolean> | undefined {
    const copies = this.#led.get(cache.name)
    const { waitsForAllReplicas, settings } = cache
    cache.waitsForAllReplicas = false
    if (waitsForAllReplicas) return copies?.spread()
    const { writeQuorum = 1 } = settings
    return writeQuorum < 2 ? undefined : copies?.confirm(writeQuorum - 1)
  }

  report(address: string): CachesReport {
    const reached = [...this.#peers].flatMap(([node, peer]) => (peer.isReached ? node : []))
    const epoch = this.table?.epoch ?? 0
    const { self } = this.#view
    const own = this.#options.caches.list().filter(({ name }) => this.#leaderOf(name) === self)
    const areComplete = own.every(({ name }) => this.#led.get(name)?.areCompleteIn(epoch))
    const isSettled = areComplete && this.#awaited.size === 0
    const mayLead = this.#leadership.mayTakeOver(performance.now())
    const settled = isSettled && mayLead ? epoch : 0
    return { address, boot: this.#options.boot, settled, reached }
  }

  async askAll(...request: readonly string[]): Promise<PeerAnswers> {
    const late = sleep(ANSWER_MS, undefined, { ref: false })
    const nodes = (this.table?.members ?? []).map(({ node }) => node)
    const others = nodes.filter((node) => node !== this.#view.self)
    const replies = await Promise.all(
      others.map((node) => Promise.race([this.#peers.get(node)?.link?.ask(...request), late])),
    )
    return {
      texts: replies.flatMap((it) => (it instanceof Uint8Array ? `${Buffer.from(it)}` : [])),
      silent: others.filter(
        (_, at) => replies[at] === undefined || replies[at] instanceof ReplyError,
      ),
    }
  }

  /** Sends another process, which is about to lead a cache, what this one has of it. */
  copyTo(name: string, node: string): boolean {
    const { caches } = this.#options
    const [cache, link] = [caches.find(name), this.#peers.get(node)?.link]
    if (cache === undefined || link === undefined) return false
    Copy.send(cache, caches, this.table?.epoch ?? 0, link)
    return true
  }

  /** The caches that this process leads. */
  led(): readonly NamedCache[] {
    return this.#options.caches.list().filter(({ name }) => this.placeOf(name) === 'here')
  }

  close(): void {
    clearInterval(this.#timer)
    for (const peer of this.#peers.values()) peer.close()
  }

  #addressOf(node: string): PeerAddress | undefined {
    const { addresses, withoutTls } = this.#view
    const address = addresses[node]
    return address ? { address, withoutTls: withoutTls.includes(node) } : undefined
  }

  #leaderOf(name: string): string | undefined {
    return this.#placedAs(name)?.leader
  }

  #placedAs(name: string) {
    const { table } = this
    if (table !== undefined && !this.#placed.has(name)) {
      const [leader = ''] = nodesOfCache(table, name, 1)
      this.#placed.set(name, { unit: unitOf(table, name), leader })
    }
    return this.#placed.get(name)
  }

  async #takeOver(unit: string): Promise<void> {
    if (this.#awaited.has(unit)) return
    this.#awaited.add(unit)
    const { caches } = this.#options
    const { epoch = 0, members = [], colocatesDatabases } = this.table ?? {}
    const isSeveral = colocatesDatabases && isDatabase(unit)
    const all = isSeveral ? DATABASES.map((number) => `${spaceOf(unit)}/${number}`) : [unit]
    const names = all.filter((name) => !this.#led.has(name))
    const peers = members.flatMap(({ node }) => this.#peers.get(node) ?? [])
    const taker = { caches, self: this.#view.self, epoch, peers }
    await Promise.all(names.map((name) => adoptLatest(name, taker)))
    this.#awaited.delete(unit)
    // Another process may have led the caches meanwhile.
    if (this.table?.epoch !== epoch) return
    this.#taken.add(unit)
    for (const cache of names.flatMap((name) => caches.find(name) ?? [])) this.#lead(cache)
  }

  #lead(cache: NamedCache): void {
    cache.leader = undefined
    if (cache.isPartial) {
      // No process has a later state, so this copy becomes the history.
      Object.assign(cache, { epoch: this.table?.epoch ?? 0, number: 0, isPartial: false })
    }
    const { settings } = cache
    this.#options.caches.applySettings(cache)
    // A replica of an older version drops its entries for other settings, and has to be filled.
    if (cache.settings !== settings) cache.number++
    this.#led.set(cache.name, new Copies(cache, this.#options.caches))
    this.#spread(cache)
  }

  /**
   * When the databases are regrouped, a leader may have none of a blueprint's, and not know them.
   */
  #announce(): void {
    for (const { name, epoch } of this.#options.caches.list()) {
      const link = this.#peers.get(this.#leaderOf(name) ?? '')?.link
      if (epoch === 0 || !isDatabase(name) || this.#announced.has(name) || !link) continue
      this.#announced.add(name)
      link.request(['aether.held', name], () => {})
    }
  }

  /** Has the replicas that the table wants. */
  #spread(cache: NamedCache): void {
    const { table } = this
    if (table === undefined) return
    const { replicas = REPLICAS } = cache.settings
    const others = nodesOfCache(table, cache.name, replicas).filter((it) => it !== this.#view.self)
    const links = others.map((node) => [node, this.#peers.get(node)?.link] as const)
    const copies = this.#led.get(cache.name)
    copies?.use(table.epoch, new Map(links))
    const areComplete = copies?.areCompleteIn(table.epoch)
    if (table.target === undefined && areComplete) this.#release(cache.name, others)
  }

  /**
   * Lets the others forget what they have of a cache, so that it does not come back as it was once.
   */
  #release(cache: string, holders: readonly string[]): void {
    const { epoch = 0 } = this.table ?? {}
    const last = this.#released.get(cache)
    const nodes = last?.epoch === epoch ? last.nodes : new Set<string>()
    this.#released.set(cache, { epoch, nodes })
    for (const [node, { link }] of this.#peers) {
      if (link === undefined || holders.includes(node) || nodes.has(node)) continue
      nodes.add(node)
      link.request(['aether.release', cache, epoch], (reply) => {
        // The peer may still have another placement.
        if (reply instanceof ReplyError) nodes.delete(node)
      })
    }
  }

  /** Takes over what has become free, and mends copies whose connection was lost. */
  #poll(): void {
    for (const cache of this.led()) {
      this.#options.caches.applySettings(cache)
      this.#spread(cache)
    }
    this.#announce()
    for (const member of this.#leadership.departed) {
      if (this.#peers.get(member.node)?.hasEnded(member.boot)) this.#leadership.ended(member)
    }
    const said = JSON.stringify(this.report(''))
    if (said === this.#said) return
    this.#said = said
    this.#options.changed()
  }

  /**
   * One connection to each other process that is known, and to those that have left while they may
   * still answer.
   */
  #connect(): void {
    const { self } = this.#view
    const known = new Set(
      [...(this.table?.members ?? []), ...this.#leadership.departed].map(({ node }) => node),
    )
    for (const [node, peer] of this.#peers) {
      if (known.has(node) && isSameAddress(this.#addressOf(node), peer.address)) continue
      peer.close()
      this.#peers.delete(node)
    }
    for (const node of known) {
      const address = this.#addressOf(node)
      if (node === self || address === undefined || this.#peers.has(node)) continue
      const peer = new Peer({
        self,
        node,
        address,
        links: this.links,
        epoch: () => this.table?.epoch ?? 0,
        heard: (epoch, askedMs) => this.#leadership.heard(node, epoch, askedMs),
        table: (table) => this.adopt(table),
        met: (link) => {
          for (const script of this.#options.loadedScripts.values()) {
            link.request(['aether.script', script], () => {})
          }
          for (const [cache, opened] of this.#options.caches.registry.opened) {
            link.request(['aether.opened', cache, JSON.stringify(opened)], () => {})
          }
        },
      })
      this.#peers.set(node, peer)
    }
  }
}

/** The death of a node takes no cache with it, unless its settings say otherwise. */
const REPLICAS = 2

const POLL_INTERVAL_MS = 50
/** A process that is there answers in a millisecond, unless it runs a long script. */
const ANSWER_MS = 2_000

function isSameAddress(a: PeerAddress | undefined, b: PeerAddress): boolean {
  return a?.address === b.address && a.withoutTls === b.withoutTls
}
