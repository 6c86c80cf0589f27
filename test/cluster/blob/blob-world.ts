import { err, ok } from '../../../src/base/result.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { createBlobStore } from '../../../src/cluster/blob/blob-store.driver.ts'
import { ChunkMaintenance } from '../../../src/cluster/blob/chunk-maintenance.driver.ts'
import { ChunkPlacement } from '../../../src/cluster/blob/chunk-placement.ts'
import { MANIFEST_SPACE, REFERENCE_SPACE } from '../../../src/cluster/blob/index.ts'
import { entriesOf } from '../../../src/cluster/blob/manifest.ts'
import { BlobReplication } from '../../../src/cluster/blob/replication/blob-replication.driver.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { BlobCache } from '../../../src/storage/blob-cache.ts'
import { openStorage, type Storage } from '../../../src/storage/storage.disk.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openLevelTwin } from '../../support/twin/level.ts'
import { NetworkTwin, type NetworkTwinOptions } from '../../support/twin/network.ts'

export type BlobWorldOptions = NetworkTwinOptions & {
  readonly nodes?: readonly string[]
  /** Of every chunk, or by partition; `n1` to `n3` if absent. */
  readonly replicas?: readonly string[] | ((partition: number) => readonly string[])
  /** How long an upload tries; once if absent. */
  readonly waitMs?: number
  /** Nodes repair and sweep, at once. Otherwise only reads repair. */
  readonly maintenance?: boolean
  /** False: nodes write blobs as releases without chunk references did. */
  readonly isUpgraded?: boolean
  /** How old a reference without a manifest is when it is collected. */
  readonly graceMs?: number
  /** How long a node waits for the chunk of a new reference. */
  readonly arrivalMs?: number
  /** The object store of a node that starts, if it has one. */
  readonly outside?: (disk: DiskTwin, storage: Storage) => Promise<object | undefined>
}

/** Nodes with a disk each, which share one map and one control state that never fail. */
export class BlobWorld {
  readonly network: NetworkTwin
  readonly nodes = new Map()
  readonly members = new Set<string>()
  readonly control = new Map()
  /** `<node> <level> <message>` */
  readonly logged: string[] = []
  isUpgraded: boolean
  /** Awaited before each write to the map; a result takes the place of the write. */
  beforeWrite = (_space: string, _operations): unknown => undefined
  map
  #row
  readonly #options: BlobWorldOptions

  private constructor(map, options: BlobWorldOptions) {
    this.network = new NetworkTwin(options)
    this.map = map
    this.#options = options
    this.isUpgraded = options.isUpgraded ?? true
    this.place(options.replicas ?? ['n1', 'n2', 'n3'])
    map.replicas.onStored((partition, entries) => {
      for (const { maintenance } of this.nodes.values()) maintenance.stored(partition, entries)
    })
  }

  static async open(options: BlobWorldOptions = {}): Promise<BlobWorld> {
    const { engine, highWater } = await openOn(new DiskTwin())
    const world = new BlobWorld(
      await openReplicatedMap({ engine, highWater, self: 'map' }),
      options,
    )
    for (const id of options.nodes ?? ['n1', 'n2', 'n3']) await world.start(id)
    return world
  }

  /** Changes all rows. The map writes in epoch 1, so a row of epoch 0 is outdated. */
  place(replicas: BlobWorldOptions['replicas'], rest = {}): void {
    this.#row = (partition) => {
      const ids = typeof replicas === 'function' ? replicas(partition) : replicas
      return { replicas: ids, primary: ids.find((id) => this.nodes.has(id)), epoch: 1, ...rest }
    }
    for (const { maintenance } of this.nodes.values()) maintenance.tableChanged()
  }

  /** Starts a node, on what its disk holds if it had one. */
  async start(id: string, disk = new DiskTwin()) {
    const { waitMs = 0, arrivalMs = 100, graceMs } = this.#options
    const storage = await openOn(disk)
    const { chunks } = storage
    this.members.add(id)
    const placement = new ChunkPlacement({
      self: id,
      row: (partition) => this.#row(partition),
      members: () => [...this.members],
    })
    const network = this.network.join(id)
    const replication = new BlobReplication({ network, chunks, placement, waitMs })
    const map = this.#mapView()
    const maintenance = new ChunkMaintenance({
      busyMembers: () => new Map(),
      chunks,
      map,
      control: this.#controlView(),
      placement,
      replication,
      outside: await this.#options.outside?.(disk, storage),
      mayBackfill: () => this.isUpgraded,
      isCoordinator: () => [...this.nodes.keys()][0] === id,
      members: () => this.#conditions(),
      report: (level, message) => this.logged.push(`${id} ${level} ${message}`),
      jobs: systemJobs((_, message) => this.logged.push(`${id} warn ${message}`)),
      timing: { tickMs: 10, pauseMs: 1, arrivalMs, graceMs },
    })
    const store = createBlobStore({
      manifests: map.space(MANIFEST_SPACE),
      chunks,
      cache: new BlobCache(0),
      replication,
      index: this.isUpgraded ? maintenance.index : undefined,
      offloaded: maintenance.offload?.reads,
      suspect: (entry) => maintenance.repair.suspect(entry),
    })
    const node = { id, disk, storage, placement, replication, maintenance, store }
    this.nodes.set(id, node)
    if (this.#options.maintenance) maintenance.start()
    return node
  }

  node(name: string) {
    const node = this.nodes.get(name)
    if (node === undefined) throw new Error(`no node ${name}`)
    return node
  }

  /** Power loss; gives the disk as it is found then. */
  crash(name: string): DiskTwin {
    const { id, disk, maintenance } = this.node(name)
    this.network.kill(id)
    this.nodes.delete(name)
    void maintenance.close()
    return disk.crash()
  }

  /** The chunks that manifests name. */
  async chunks() {
    return (await this.#entries(MANIFEST_SPACE)).flatMap(({ value }) => [...entriesOf(value)])
  }

  /** The chunk of each reference. */
  async references(): Promise<string[]> {
    return (await this.#entries(REFERENCE_SPACE)).map(({ partitionKey }) => partitionKey).sort()
  }

  /** The digests of the published chunks on a node's disk. */
  async heldBy(name: string): Promise<string[]> {
    const paths = await chunkFiles(this.node(name).disk)
    return paths.filter((path) => !path.includes('/tmp/')).map((path) => path.slice(-64))
  }

  async close(): Promise<void> {
    const nodes = [...this.nodes.values()]
    await Promise.all(nodes.flatMap((node) => [node.maintenance.close(), node.replication.close()]))
    for (const { storage } of nodes) await storage.close()
    await this.map.close()
  }

  /** What the members' heartbeats would say. */
  #conditions() {
    const condition = (id: string) => {
      const { missing = 0, isCatchingUp } = this.nodes.get(id)?.maintenance.repair.totals ?? {}
      if (!this.nodes.has(id)) return { state: 'down', missing }
      return { state: missing > 0 || isCatchingUp ? 'incomplete' : 'complete', missing }
    }
    return new Map([...this.members].map((id) => [id, condition(id)]))
  }

  async #entries(space: string) {
    const entries = []
    for (const partition of await this.map.partitionsWith(space)) {
      entries.push(...(await Array.fromAsync(this.map.entriesHere(space, partition))))
    }
    return entries
  }

  #mapView() {
    const { map } = this
    const spaceView = (name: string) => {
      const space = map.space(name)
      return {
        get: (...call) => space.get(...call),
        peek: (...call) => space.peek(...call),
        scan: (...call) => space.scan(...call),
        write: async (key, operations, options) =>
          (await this.beforeWrite(name, operations)) ?? space.write(key, operations, options),
      }
    }
    const empty = ok({ entries: [], next: undefined })
    return {
      space: spaceView,
      entriesHere: (space, partition) => map.entriesHere(space, partition),
      partitionsWith: (space) => map.partitionsWith(space),
      transfer: {
        // Opening a thousand empty partitions would be most of a test's time.
        page: async (partition, query) =>
          map.replicas.opened(partition) ? map.transfer.page(partition, query) : empty,
      },
    }
  }

  #controlView() {
    return {
      get: async (key) => ok(this.control.get(key)),
      write: async ([{ kind, key, value }], { preconditions = [] }) => {
        const isTaken = preconditions.some(
          (it) => it.revision === 'absent' && this.control.has(it.key),
        )
        if (isTaken) return err({ kind: 'conflict' })
        if (kind === 'delete') return ok(Number(this.control.delete(key)))
        return ok(this.control.set(key, { value, revision: 1 }).size)
      },
    }
  }
}

export function openOn(disk: DiskTwin): Promise<Storage> {
  const openStore = (directory: string) => openLevelTwin(disk, directory)
  return openStorage({ disk, directory: '/data', openStore })
}

/** The files of chunks, staged (in `tmp`) and published. */
export async function chunkFiles(disk: DiskTwin): Promise<string[]> {
  const names: string[] = []
  for (const directory of await disk.list('/data/chunks')) {
    if (directory === 'unclean' || directory === 'damaged') continue
    for (const name of await disk.list(`/data/chunks/${directory}`)) {
      names.push(`/data/chunks/${directory}/${name}`)
    }
  }
  return names.sort()
}

export function chunkPath(digest: string): string {
  return `/data/chunks/${digest.slice(0, 2)}/${digest}`
}

/** Lets the bytes at `position` rot. */
export async function rot(disk: DiskTwin, path: string, position: number): Promise<void> {
  const file = await disk.open(path, 'read')
  await file.write(Uint8Array.of(1, 2, 3), position)
  await file.close()
}
