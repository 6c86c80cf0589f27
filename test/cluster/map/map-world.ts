/**
 * The maps of three nodes and their failure detectors, over disks and connections in memory. The table is the test's: a
 * partition gets its row when somebody first asks for it, since a thousand would be taken over in each test otherwise.
 */

import type { NodeId, PartitionId } from '../../../src/base/ids.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { openReplicatedMap, type ReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { Liveness } from '../../../src/cluster/membership/liveness.driver.ts'
import type { PartitionRow } from '../../../src/cluster/partition/index.ts'
import { ROLES_TICK_MS } from '../../../src/cluster/partition/index.ts'
import { HEARTBEAT_CHANNEL, type PeerNetwork } from '../../../src/cluster/wire/index.ts'
import type { Storage } from '../../../src/storage/storage.disk.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { NetworkTwin } from '../../support/twin/network.ts'
import { openTwinStorage } from '../fixture.ts'

/** Short, so that what is repeated in a second is repeated at once. */
const TICK_MS = 10

export type MapWorldOptions = {
  readonly seed?: number
  /** The place of who leads a partition first, 1 if absent. */
  readonly leader?: (partition: PartitionId) => number
  readonly replicas?: readonly number[]
  readonly waitMs?: number
  readonly tickMs?: number
}

export class MapWorld {
  readonly network: NetworkTwin
  readonly ids = ['n1', 'n2', 'n3'] as readonly string[] as readonly NodeId[]
  hasQuorum = true
  readonly removed = new Set<string>()
  readonly #options: MapWorldOptions
  readonly #disks = new Map<NodeId, DiskTwin>()
  readonly #nodes = new Map<NodeId, MapNode>()
  readonly #rows = new Map<PartitionId, PartitionRow>()
  readonly #listeners = new Map<NodeId, (() => void)[]>()
  /** What some nodes take for the table. */
  readonly #frozen = new Map<NodeId, ReadonlyMap<PartitionId, PartitionRow>>()
  /** While nodes look through the whole table. */
  #returnsOld = false
  #isTableClosed = false

  private constructor(options: MapWorldOptions) {
    this.#options = options
    this.network = new NetworkTwin({ seed: options.seed ?? 1 })
  }

  static async open(options: MapWorldOptions = {}): Promise<MapWorld> {
    const world = new MapWorld(options)
    await world.start()
    return world
  }

  /** The map of the node at that place, from 1. */
  map(place: number): ReplicatedMap {
    const node = this.#nodes.get(this.id(place))
    if (node === undefined) throw new Error(`node ${place} is not there`)
    return node.map
  }

  engine(place: number) {
    return this.#nodes.get(this.id(place)).storage.engine
  }

  disk(place: number): DiskTwin {
    return this.#disks.get(this.id(place))
  }

  /** No further partition gets a row, so a node that goes through all of them finds only these. */
  closeTable(): void {
    this.#isTableClosed = true
  }

  /** Through whom the one node reaches the other, as it has found out by now. */
  relays(from: number, to: number): readonly NodeId[] {
    return this.#nodes.get(this.id(from))?.liveness.relaysTo(this.id(to)) ?? []
  }

  id(place: number): NodeId {
    return this.ids[place - 1] as NodeId
  }

  /** Starts those nodes that are not there, on what their disks have. */
  async start(): Promise<void> {
    this.#returnsOld = true
    for (const id of this.ids) if (!this.#nodes.has(id)) await this.#start(id)
    this.#returnsOld = false
  }

  /** The process of a node ends at once. The table goes on to name it. */
  kill(place: number): void {
    const id = this.id(place)
    this.network.kill(id)
    clearInterval(this.#nodes.get(id)?.ticker)
    this.#listeners.delete(id)
    this.#disks.set(id, (this.#disks.get(id) as DiskTwin).crash())
    this.#nodes.delete(id)
  }

  /** From now on this node leads all partitions that anybody has asked for; all nodes hear of it. */
  elect(place: number): void {
    const primary = this.id(place)
    for (const [partition, row] of this.#rows) {
      if (row.primary !== primary)
        this.#rows.set(partition, { ...row, primary, epoch: row.epoch + 1 })
    }
    this.#tell()
  }

  /** The node learns of no other table than this one. */
  freeze(place: number): void {
    this.#frozen.set(this.id(place), new Map(this.#rows))
  }

  /** Ends all nodes in order. */
  async stop(): Promise<void> {
    for (const [id, { map, storage, ticker }] of this.#nodes) {
      clearInterval(ticker)
      await map.close()
      await storage.close()
      this.network.kill(id)
      this.#disks.set(id, (this.#disks.get(id) as DiskTwin).kill())
    }
    this.#nodes.clear()
    this.#listeners.clear()
  }

  async #start(id: NodeId): Promise<void> {
    const disk = this.#disks.get(id) ?? new DiskTwin()
    this.#disks.set(id, disk)
    const storage = await openTwinStorage(disk)
    const listeners: (() => void)[] = []
    this.#listeners.set(id, listeners)
    const { engine, highWater } = storage
    const { waitMs } = this.#options
    const network = this.network.join(id)
    const liveness = this.#watch(id, network)
    const map = await openReplicatedMap({
      engine,
      highWater,
      self: id,
      jobs: systemJobs(() => {}),
      tickMs: this.#options.tickMs ?? TICK_MS,
      ...(waitMs !== undefined && { waitMs }),
      cluster: {
        network,
        relaysTo: (peer) => liveness.relaysTo(peer),
        expectsQuorum: () => this.hasQuorum,
        directory: {
          row: (partition) => this.#frozen.get(id)?.get(partition) ?? this.#row(partition),
          follow: (listener) => {
            listeners.push(listener)
            listener()
          },
        },
        isFirstDisk: true,
        isRemoved: (node) => this.removed.has(node),
        setBehind: () => {},
      },
    })
    const ticker = setInterval(() => liveness.tick(), ROLES_TICK_MS)
    this.#nodes.set(id, { map, storage, liveness, ticker })
  }

  #watch(self: NodeId, network: PeerNetwork): Liveness {
    const send = (to: readonly NodeId[], heartbeat: Uint8Array) => {
      for (const peer of to) network.send(peer, HEARTBEAT_CHANNEL, heartbeat)
    }
    const liveness = new Liveness({ self, send, report: () => {} })
    liveness.take({ kind: 'members', members: this.ids, voters: this.ids })
    network.listen(HEARTBEAT_CHANNEL, {
      receive: (from, payload) => liveness.receive(from, payload),
      connected: (peer) => liveness.take({ kind: 'connected', peer }),
    })
    return liveness
  }

  #row(partition: PartitionId): PartitionRow | undefined {
    const known = this.#rows.get(partition)
    if (known !== undefined || this.#returnsOld || this.#isTableClosed) return known
    const { leader = () => 1, replicas: places = [1, 2, 3] } = this.#options
    const primary = this.id(leader(partition))
    const replicas = places.map((place) => this.id(place))
    const row = {
      replicas,
      primary,
      epoch: 1,
      target: undefined,
      origin: undefined,
    } as const
    this.#rows.set(partition, row)
    queueMicrotask(() => this.#tell())
    return row
  }

  #tell(): void {
    this.#returnsOld = true
    for (const listeners of this.#listeners.values()) for (const listener of listeners) listener()
    this.#returnsOld = false
  }
}

type MapNode = {
  readonly map: ReplicatedMap
  readonly storage: Storage
  readonly liveness: Liveness
  readonly ticker: NodeJS.Timeout
}
