/** A machine with its disk and clock, on which the shipped cluster runs as a node runs it. */

import type { Digest, NodeId } from '../../../../src/base/ids.ts'
import {
  type Cluster,
  type ClusterOptions,
  openCluster,
} from '../../../../src/cluster/cluster.driver.ts'
import type { Devices } from '../../../../src/cluster/devices.driver.ts'
import { type Enrollment, enroll } from '../../../../src/cluster/membership/enrollment.disk.ts'
import { VitalSigns } from '../../../../src/cluster/vital-signs.driver.ts'
import { type TimeSync, UNTIMED } from '../../../../src/storage/file-system.ts'
import type { LevelStore } from '../../../../src/storage/level-store.ts'
import { type DiskCall, DiskTwin } from '../../../support/twin/disk.ts'
import { openLevelTwin } from '../../../support/twin/level.ts'
import type { Random } from '../random.ts'
import { MILLISECOND, SECOND, type World } from '../world.ts'
import { VirtualProcess } from './process.ts'
import { sleep } from './runtime.ts'
import type { SlowCpu } from './slow-cpu.ts'
import type { VirtualNetwork } from './sockets.ts'

export type MachineOptions = {
  readonly world: World
  readonly network: VirtualNetwork
  readonly id: NodeId
  readonly address: string
  /** The founders, or the members that a joining node asks, with their `host:port`. */
  readonly peers: ReadonlyMap<NodeId, string>
  readonly isJoining: boolean
  /** Its settings are those of `cluster init` and `join`. */
  readonly needsEnrollment?: boolean
}

export const PORT = 7_000

const DATA = '/simulated-data'
const SECRET = new Uint8Array(32).fill(7)
const NO_METER = { applied() {}, synced() {}, saved() {} }

export class Machine {
  readonly id: NodeId
  readonly address: string
  /** How far its wall clock is ahead. */
  wallOffsetMs = 0
  /** How many times longer than usual a sync takes. */
  slowness = 1
  /** What each sync takes beyond that. */
  syncDelayMs = 0
  /** Undefined for a CPU on which work takes no time. */
  cpu: SlowCpu | undefined
  /** The warnings that its nodes have logged, with their fields. */
  readonly warnings: string[] = []
  secret: Uint8Array = SECRET
  /** The setting `replace_after` of its next start. */
  replaceAfterMs: number | undefined
  disk: DiskTwin
  process: VirtualProcess | undefined
  /** Undefined while the node is down, and until it has started. */
  cluster: Cluster | undefined
  /** Why the node has stopped by itself. */
  fault: Error | undefined
  readonly #options: MachineOptions
  readonly #random: Random
  #store: LevelStore | undefined
  #timeSync = UNTIMED
  #hang: PromiseWithResolvers<void> | undefined
  #hasWaitingCall = false

  constructor(options: MachineOptions) {
    this.id = options.id
    this.address = options.address
    this.#options = options
    this.#random = options.world.random.split(`machine ${options.address}`)
    this.disk = this.#emptyDisk()
  }

  /** As `/health/ready`. */
  get isReady(): boolean {
    return this.cluster !== undefined && this.notReadyReason() === undefined
  }

  /** Whether a call waits for a disk that hangs. */
  get isStalled(): boolean {
    return this.#hasWaitingCall
  }

  notReadyReason(): string | undefined {
    return this.ask((cluster) =>
      cluster.disk.isStalled
        ? 'its disk has stalled'
        : (cluster.unavailableReason() ??
          cluster.catchUpReason() ??
          (cluster.lease.hasFailed ? 'it has no read lease' : undefined)),
    )
  }

  /** What the node says now; undefined while it is down. */
  ask<T>(question: (cluster: Cluster) => T): T | undefined {
    const { cluster, process } = this
    return cluster && process?.run(() => question(cluster))
  }

  /** Has the node do `work`; undefined if it is down, or ends before it is done. */
  async call<T>(work: (cluster: Cluster) => Promise<T>): Promise<T | undefined> {
    const { cluster, process } = this
    return cluster && process?.call(() => work(cluster))
  }

  start(): void {
    if (this.process !== undefined) return
    const { world, network } = this.#options
    const process = new VirtualProcess(world, this)
    this.process = process
    this.fault = undefined
    network.isolated.delete(this.address)
    this.#trace('starts')
    process.soon(async () => {
      const fault = (await this.#run().catch((cause) => cause)) as Error
      this.#trace(`stops: ${fault.message}`)
      this.fault = fault
      this.kill()
    })
  }

  kill(): void {
    if (this.#end()) this.disk = this.disk.kill()
  }

  /** Nothing answers at its address until it starts again. */
  losePower(): void {
    this.#options.network.isolated.add(this.address)
    this.#end()
    this.disk = this.disk.crash()
  }

  async sync(): Promise<void> {
    await this.#whileHung()
    const latencyUs = this.#random.skewed(MILLISECOND / 2, 4 * MILLISECOND) * this.slowness
    await sleep(Math.min(latencyUs, SYNC_MAX_US) / MILLISECOND + this.syncDelayMs)
  }

  loseDisk(): void {
    this.kill()
    this.disk = this.#emptyDisk()
  }

  /** Does what `cluster init` and `join` do to the data directory. */
  async enroll(enrollment: Enrollment): Promise<void> {
    await this.disk.makeDirectory(DATA)
    await this.disk.syncDirectory('/')
    await enroll(this.disk, DATA, enrollment)
  }

  copyDisk(original: Pick<Machine, 'disk'>): void {
    this.disk = original.disk.copy({ before: (call) => this.#beforeDiskCall(call) })
  }

  /** Writes and syncs wait until the returned function is called. */
  hangDisk(): () => void {
    const hang = Promise.withResolvers<void>()
    this.#hang = hang
    return () => {
      this.#hang = undefined
      this.#hasWaitingCall = false
      hang.resolve()
    }
  }

  /** The sealed value that the engine of the running node has under this key. */
  stored(key: Uint8Array): Uint8Array | undefined {
    return this.#store?.get(key)
  }

  /** Opens LevelDB by itself; the node is down. */
  openEngine(): Promise<LevelStore> {
    return openLevelTwin(this.disk, `${DATA}/engine`)
  }

  /** Resolves with the reason when the node has to stop. */
  async #run(): Promise<unknown> {
    const { id, address, peers, isJoining } = this.#options
    const { disk } = this
    const listen = `${address}:${PORT}`
    const options: ClusterOptions = {
      directory: DATA,
      cacheBudget: { entryBytes: 16 * 1_024 ** 2, blobBytes: 0 },
      peering: {
        name: 'simulated',
        id,
        secret: this.secret,
        needsEnrollment: this.#options.needsEnrollment,
        join: isJoining,
        listen,
        address: listen,
        peers,
        zone: undefined,
        tls: undefined,
        replaceAfterMs: this.replaceAfterMs,
      },
      meter: NO_METER,
      onSynced() {},
      report: (level, message, fields) => {
        const line = `${message} ${JSON.stringify(fields)}`
        if (level === 'warn') this.warnings.push(line)
        this.#trace(line)
      },
    }
    const cluster = await openCluster(options, ({ time }) => this.#devices(time))
    const vitals = new VitalSigns({
      version: '0.0.0',
      isReady: () => this.isReady,
      freeSpace: () => disk.freeSpace(),
      diskWaitMs: () => cluster.disk.waitMs,
      health: () => cluster.health(),
      publish: (current) => cluster.setVitals(current),
    })
    await vitals.start()
    await cluster.start()
    this.cluster = cluster
    return cluster.failed
  }

  #emptyDisk(): DiskTwin {
    const seed = this.#random.int(1, 2 ** 30)
    return new DiskTwin({
      seed,
      before: (call) => this.#beforeDiskCall(call),
      beforeRead: () => this.#read(),
    })
  }

  #devices(timeSync: TimeSync): Devices {
    const { disk } = this
    this.#timeSync = timeSync
    return {
      disk,
      openStore: async (directory) => {
        this.#store = await openLevelTwin(disk, directory)
        return this.#store
      },
    }
  }

  #end(): boolean {
    const { process } = this
    if (process === undefined) return false
    this.#trace('ends')
    process.end()
    this.#options.network.closeAll(process)
    this.process = undefined
    this.cluster = undefined
    this.#store = undefined
    this.#timeSync = UNTIMED
    return true
  }

  #beforeDiskCall({ kind }: DiskCall): Promise<void> {
    const isSync = kind === 'datasync' || kind === 'syncDirectory'
    return isSync ? this.#timeSync(this.sync()) : this.#whileHung()
  }

  /** Most reads come from the page cache. The others take as long as on a network disk. */
  async #read(): Promise<void> {
    if (this.#random.int(1, 4) > 1) return
    await this.#whileHung()
    const latencyUs = this.#random.skewed(MILLISECOND / 2, 4 * MILLISECOND) * this.slowness
    await sleep(Math.min(latencyUs, SYNC_MAX_US) / MILLISECOND)
  }

  async #whileHung(): Promise<void> {
    if (this.#hang === undefined) return
    this.#hasWaitingCall = true
    await this.#hang.promise
  }

  #trace(line: string): void {
    this.#options.world.trace(`${this.id}@${this.address} ${line}`)
  }
}

/** Slower disks are those with a `syncDelayMs`, and those that hang. */
const SYNC_MAX_US = SECOND

export function chunkPath(digest: Digest): string {
  return `${DATA}/chunks/${digest.slice(0, 2)}/${digest}`
}
