import { setTimeout as sleep } from 'node:timers/promises'
import { DEFAULT_REPLICAS } from '../../base/cache-rules.ts'
import { type CachePlacement, type CachesReport, nodesOfCache, unitOf } from '../cache-placement.ts'
import type { Caches } from '../caches.ts'
import type { ClusterView } from '../control/service-config.ts'
import type { NamedCache } from '../named-cache.ts'
import {
  type Argument,
  type LoadedScript,
  type Location,
  type Locations,
  type PeerAddress,
  type PeerAnswers,
  ReplyError,
  type ScriptCache,
} from '../redis/index.ts'
import { DATABASES, isDatabase, spaceOf } from '../settings.ts'
import { Copies, Copy } from './copies.driver.ts'
import { Leadership } from './leadership.ts'
import { Peer } from './peer.driver.ts'
import { adoptLatest } from './takeover.driver.ts'

export type GroupOptions = {
  /** Random id of this process run. */
  readonly boot: string
  readonly caches: Caches
  readonly links: Locations['links']
  /** Called when the result of `report` changes. */
  readonly changed: () => void
  readonly scripts: ScriptCache
  /** Fills a cache from a restored backup, if that is still due, before its takeover. */
  readonly load?: (name: string, epoch: number, isCurrent: () => boolean) => Promise<void>
}

/**
 * This process's role in the cluster's caches: tracks which caches it leads, takes them over, and
 * replicates them.
 */
export class Group implements Locations {
  readonly #options: GroupOptions
  readonly #peers = new Map<string, Peer>()
  /** Replication state of each cache that this process leads. */
  readonly #ledCaches = new Map<string, Copies>()
  /** Placement units (`unitOf`) that this process has taken over in the current epoch. */
  readonly #takenOver = new Set<string>()
  /** Placement units with a takeover in progress. */
  readonly #takingOver = new Set<string>()
  /** For each cache, the nodes that were told to drop their copy in the given epoch. */
  readonly #dropRequests = new Map<
    string,
    { readonly epoch: number; readonly nodes: Set<string> }
  >()
  /** Memoized unit and leader of each cache in the current table. */
  readonly #placements = new Map<string, { readonly unit: string; readonly leader: string }>()
  /** Databases that were announced to their leaders in the current epoch. */
  readonly #announced = new Set<string>()
  readonly #timer: NodeJS.Timeout
  #view: ClusterView
  #leadership: Leadership
  #lastReportJson = ''

  constructor(view: ClusterView, options: GroupOptions) {
    this.#options = options
    this.#view = view
    this.#leadership = new Leadership(view.self)
    this.use(view)
    this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
  }

  get self(): string {
    return this.#view.self
  }

  get nodeCount(): number {
    return this.#view.nodeCount
  }

  get links(): Locations['links'] {
    return this.#options.links
  }

  /** False while this process has no recent heartbeat responses from a majority. */
  get mayAnswer(): boolean {
    return this.#leadership.mayAnswer(performance.now())
  }

  get table(): CachePlacement | undefined {
    return this.#leadership.table
  }

  /** Applies a new cluster view from the node. */
  use(view: ClusterView): void {
    this.#view = view
    if (view.table !== undefined) this.adopt(view.table)
    this.#updateConnections()
  }

  /** Adopts a placement table from the node or from another process, if it is newer. */
  adopt(table: CachePlacement): void {
    if (!this.#leadership.adopt(table, performance.now())) return
    this.#placements.clear()
    this.#announced.clear()
    // Take over again, since a new member may hold databases that this process does not know.
    this.#takenOver.clear()
    for (const [name, copies] of this.#ledCaches) {
      if (this.#leaderOf(name) === this.#view.self) continue
      copies.close()
      this.#ledCaches.delete(name)
    }
    this.#updateConnections()
    // A heartbeat arrives after all earlier changes on its connection, so it tells the peer that no
    // more changes of the old epoch follow.
    for (const peer of this.#peers.values()) peer.sendHeartbeat()
    this.#poll()
  }

  /** Records another process's heartbeat and placement epoch. Returns the local epoch. */
  heardFrom(node: string, epoch: number): number {
    this.#leadership.recordConfirmation(node, epoch, performance.now())
    const localEpoch = this.table?.epoch ?? 0
    if (epoch > localEpoch) void this.#peers.get(node)?.fetchTable()
    return localEpoch
  }

  placeOf(name: string): Location {
    const placement = this.#placementOf(name)
    if (placement === undefined) return 'nowhere'
    const { unit, leader } = placement
    if (leader !== this.#view.self) return this.#addressOf(leader) ?? 'nowhere'
    const nowMs = performance.now()
    if (!this.#takenOver.has(unit)) {
      if (this.#leadership.mayTakeOver(nowMs)) void this.#takeOver(unit)
      if (!this.#ledCaches.has(name)) return 'nowhere'
    }
    if (!this.#leadership.mayAnswer(nowMs)) return 'nowhere'
    if (!this.#ledCaches.has(name)) this.#lead(this.#options.caches.open(name))
    return 'here'
  }

  leadsDatabasesOf(space: string): boolean {
    const unit = `${space}/0`
    const isLed = this.placeOf(unit) === 'here' && this.#takenOver.has(unit)
    return isLed && this.table?.colocatesDatabases === true
  }

  publish(cache: string, command: string, channel: string, message: Uint8Array): void {
    const link = this.#linkToLeader(cache)
    const [space = ''] = cache.split('/')
    link?.request(['aether.publish', space, command, channel, message], () => {})
  }

  broadcast(...request: readonly Argument[]): void {
    for (const { link } of this.#peers.values()) link?.request(request, () => {})
  }

  shareScript({ source, space }: LoadedScript): void {
    for (const { link } of this.#peers.values()) {
      link?.request(['aether.script', source, space], () => {})
    }
  }

  confirm(cache: NamedCache): Promise<boolean> | undefined {
    const copies = this.#ledCaches.get(cache.name)
    const { waitsForAllReplicas, settings } = cache
    cache.waitsForAllReplicas = false
    if (waitsForAllReplicas) return copies?.waitForAll()
    const { writeQuorum = 1 } = settings
    return writeQuorum < 2 ? undefined : copies?.confirm(writeQuorum - 1)
  }

  report(address: string): CachesReport {
    const reached = [...this.#peers].flatMap(([node, peer]) => (peer.isReached ? node : []))
    const epoch = this.table?.epoch ?? 0
    const { self } = this.#view
    const assignedCaches = this.#options.caches
      .list()
      .filter(({ name }) => this.#leaderOf(name) === self)
    const areComplete = assignedCaches.every(({ name }) =>
      this.#ledCaches.get(name)?.areCompleteIn(epoch),
    )
    const isSettled = areComplete && this.#takingOver.size === 0
    const mayLead = this.#leadership.mayTakeOver(performance.now())
    const settled = isSettled && mayLead ? epoch : 0
    return { address, boot: this.#options.boot, settled, reached }
  }

  async askAll(...request: readonly string[]): Promise<PeerAnswers> {
    const timeout = sleep(RESPONSE_TIMEOUT_MS, undefined, { ref: false })
    const nodes = (this.table?.members ?? []).map(({ node }) => node)
    const others = nodes.filter((node) => node !== this.#view.self)
    const replies = await Promise.all(
      others.map((node) => Promise.race([this.#peers.get(node)?.link?.ask(...request), timeout])),
    )
    const texts: string[] = []
    const silent: string[] = []
    for (const [index, node] of others.entries()) {
      const reply = replies[index]
      if (reply instanceof Uint8Array) texts.push(Buffer.from(reply).toString())
      else if (reply === undefined || reply instanceof ReplyError) silent.push(node)
    }
    return { texts, silent }
  }

  /** Sends the local copy of a cache to the node that is about to lead it. */
  copyTo(name: string, node: string): boolean {
    const { caches } = this.#options
    const cache = caches.find(name)
    const link = this.#peers.get(node)?.link
    if (cache === undefined || link === undefined) return false
    Copy.send(cache, caches, this.table?.epoch ?? 0, link)
    return true
  }

  /**
   * Returns the caches that this process leads and may serve now. Also starts the takeover of local
   * caches that are newly assigned to it.
   */
  led(): readonly NamedCache[] {
    return this.#options.caches.list().filter(({ name }) => this.placeOf(name) === 'here')
  }

  close(): void {
    clearInterval(this.#timer)
    for (const peer of this.#peers.values()) peer.close()
  }

  #addressOf(node: string): PeerAddress | undefined {
    const address = this.#view.addresses[node]
    return address ? { address } : undefined
  }

  #leaderOf(name: string): string | undefined {
    return this.#placementOf(name)?.leader
  }

  #linkToLeader(name: string): Peer['link'] {
    const leader = this.#leaderOf(name)
    return leader === undefined ? undefined : this.#peers.get(leader)?.link
  }

  #placementOf(name: string) {
    const { table } = this
    if (table !== undefined && !this.#placements.has(name)) {
      const [leader = ''] = nodesOfCache(table, name, 1)
      this.#placements.set(name, { unit: unitOf(table, name), leader })
    }
    return this.#placements.get(name)
  }

  async #takeOver(unit: string): Promise<void> {
    if (this.#takingOver.has(unit)) return
    this.#takingOver.add(unit)
    const { caches } = this.#options
    const { epoch = 0, members = [], colocatesDatabases } = this.table ?? {}
    const isDatabaseGroup = colocatesDatabases && isDatabase(unit)
    const cachesInUnit = isDatabaseGroup
      ? DATABASES.map((number) => `${spaceOf(unit)}/${number}`)
      : [unit]
    const names = cachesInUnit.filter((name) => !this.#ledCaches.has(name))
    const peers = members.flatMap(({ node }) => this.#peers.get(node) ?? [])
    const context = { caches, self: this.#view.self, epoch, peers }
    for (const name of names)
      await this.#options.load?.(name, epoch, () => this.table?.epoch === epoch)
    await Promise.all(names.map((name) => adoptLatest(name, context)))
    this.#takingOver.delete(unit)
    // The table changed during the takeover, so another process may have led the caches.
    if (this.table?.epoch !== epoch) return
    this.#takenOver.add(unit)
    for (const cache of names.flatMap((name) => caches.find(name) ?? [])) this.#lead(cache)
  }

  #lead(cache: NamedCache): void {
    cache.leader = undefined
    if (cache.isPartial) {
      // The takeover has fetched no better copy, so this partial copy becomes authoritative.
      Object.assign(cache, { epoch: this.table?.epoch ?? 0, number: 0, isPartial: false })
    }
    const { settings } = cache
    this.#options.caches.applySettings(cache)
    // An older-version replica drops its entries when the settings change, so force a full sync.
    if (cache.settings !== settings) cache.number++
    this.#ledCaches.set(cache.name, new Copies(cache, this.#options.caches))
    this.#replicate(cache)
  }

  /**
   * Tells the leader of each locally held database that the database exists. After databases are
   * regrouped, a leader may hold none of a blueprint's databases and not know about them.
   */
  #announceDatabases(): void {
    for (const { name, epoch } of this.#options.caches.list()) {
      const link = this.#linkToLeader(name)
      const isWrittenDatabase = epoch !== 0 && isDatabase(name)
      if (link === undefined || !isWrittenDatabase || this.#announced.has(name)) continue
      this.#announced.add(name)
      link.request(['aether.held', name], () => {})
    }
  }

  /** Replicates a cache to the nodes that the table assigns to it. */
  #replicate(cache: NamedCache): void {
    const { table } = this
    if (table === undefined) return
    const { replicas = DEFAULT_REPLICAS } = cache.settings
    const others = nodesOfCache(table, cache.name, replicas).filter((node) => node !== this.self)
    const links = others.map((node) => [node, this.#peers.get(node)?.link] as const)
    const copies = this.#ledCaches.get(cache.name)
    copies?.setReplicas(table.epoch, new Map(links))
    const areComplete = copies?.areCompleteIn(table.epoch)
    const isRebalancing = table.target !== undefined
    if (areComplete && !isRebalancing) this.#dropSurplusCopies(cache.name, others)
  }

  /**
   * Tells the connected nodes except `holders` to drop their copy, so that stale entries cannot
   * reappear.
   */
  #dropSurplusCopies(cache: string, holders: readonly string[]): void {
    const { epoch = 0 } = this.table ?? {}
    const last = this.#dropRequests.get(cache)
    const nodes = last?.epoch === epoch ? last.nodes : new Set<string>()
    this.#dropRequests.set(cache, { epoch, nodes })
    for (const [node, { link }] of this.#peers) {
      if (link === undefined || holders.includes(node) || nodes.has(node)) continue
      nodes.add(node)
      link.request(['aether.release', cache, epoch], (reply) => {
        // The peer may still use another table, so retry on the next poll.
        if (reply instanceof ReplyError) nodes.delete(node)
      })
    }
  }

  /** Takes over newly assigned caches, restarts failed replication, and reports status changes. */
  #poll(): void {
    for (const cache of this.led()) {
      this.#options.caches.applySettings(cache)
      this.#replicate(cache)
    }
    this.#announceDatabases()
    for (const member of this.#leadership.departed) {
      if (this.#peers.get(member.node)?.hasExited(member.boot)) this.#leadership.recordExit(member)
    }
    const reportJson = JSON.stringify(this.report(''))
    if (reportJson === this.#lastReportJson) return
    this.#lastReportJson = reportJson
    this.#options.changed()
  }

  /**
   * Maintains one connection to every other member, and to former members that may still be
   * serving.
   */
  #updateConnections(): void {
    const { self } = this.#view
    const members = this.table?.members ?? []
    const neededNodes = new Set([...members, ...this.#leadership.departed].map(({ node }) => node))
    for (const [node, peer] of this.#peers) {
      if (neededNodes.has(node) && this.#addressOf(node)?.address === peer.address.address) continue
      peer.close()
      this.#peers.delete(node)
    }
    for (const node of neededNodes) {
      const address = this.#addressOf(node)
      if (node === self || address === undefined || this.#peers.has(node)) continue
      const peer = new Peer({
        self,
        node,
        address,
        links: this.links,
        epoch: () => this.table?.epoch ?? 0,
        onHeartbeat: (epoch, sentMs) => this.#leadership.recordHeartbeat(node, epoch, sentMs),
        onTable: (table) => this.adopt(table),
        onConnected: (link) => this.#sendSharedState(link),
      })
      this.#peers.set(node, peer)
    }
  }

  /** Sends the loaded scripts and the cache settings to a process that has just connected. */
  #sendSharedState(link: NonNullable<Peer['link']>): void {
    for (const { source, space } of this.#options.scripts.loaded()) {
      link.request(['aether.script', source, space], () => {})
    }
    for (const [cache, opened] of this.#options.caches.registry.opened) {
      link.request(['aether.opened', cache, JSON.stringify(opened)], () => {})
    }
  }
}

const POLL_INTERVAL_MS = 50
/** Timeout of `askAll`. A live process responds in a millisecond unless it runs a long script. */
const RESPONSE_TIMEOUT_MS = 2_000
