import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeTls } from 'aether/slice'
import { PeerLinks } from 'aether/slice/service'
import { type CachePlacement, nodesOfCache } from '../../../src/cache/cache-placement.ts'
import { Caches } from '../../../src/cache/caches.ts'
import { COLOCATION, cachePlacementOf } from '../../../src/cache/control/service-config.ts'
import { CacheFiles } from '../../../src/cache/persistent/cache-files.disk.ts'
import { Service } from '../../../src/cache/redis/index.ts'
import { RedisServer } from '../../../src/cache/redis/server/server.tcp.ts'
import { Group } from '../../../src/cache/replication/group.driver.ts'
import { copyCommands } from '../../../src/cache/replication/index.ts'
import { scriptGuards } from '../../../src/cache/script-guard.driver.ts'
import {
  isRecoveringFromFullRestart,
  nextPlacement,
} from '../../../src/platform/services/placement.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { QUICK_LIMITS, RawClient } from '../redis/place.ts'

/** Known to all members. */
export const SECRET = 'mellon'

const random = seededRandom(SEED)

const LIMIT = 16 * 1_024 ** 2

/** Several processes of the caches in one, with real connections, and what the nodes do for them. */
export class Circle {
  readonly members = new Map<string, Member>()
  table: CachePlacement | undefined
  /** False: the tables are as while a process of an older version takes part. */
  colocates = true
  /** The certificates of the nodes. */
  tls: NodeTls = {}
  /** The memory of each member that starts from now on. */
  bytesMax = 64 * 1_024 ** 2
  /** Outlives the members. */
  readonly #directory = mkdtempSync(join(tmpdir(), 'aether-circle-'))
  readonly #clients: RawClient[] = []
  /** Takes connections and never answers. */
  readonly #silence: Server = createServer(() => {})
  readonly #relays: Server[] = []
  /** `from to`: what the first reaches in the place of the second. */
  readonly #detours = new Map<string, Server>()
  readonly #timer = setInterval(() => this.#poll(), 20)

  async start(...names: readonly string[]): Promise<this> {
    for (const name of names) {
      const member = new Member(join(this.#directory, name), () => this.#view(name), this.bytesMax)
      const view = { peerSecret: SECRET, tls: this.tls }
      member.server.listener.use(view)
      member.links.use(view)
      await member.listen()
      this.members.set(name, member)
    }
    return this
  }

  /** Resolves when all caches are where the planner wants them. */
  async settled(): Promise<void> {
    while (this.table?.target !== undefined || !this.#isSettled()) await sleep(10)
  }

  client(name: string): RawClient {
    const member = this.members.get(name)
    if (member === undefined) throw new Error(`${name} is not there`)
    const client = new RawClient(connect(member.port, '127.0.0.1'))
    this.#clients.push(client)
    return client
  }

  /** Nothing that `from` sends arrives at `to` any more. */
  async cut(from: string, to: string): Promise<void> {
    await this.#divert(from, to, this.#silence)
  }

  /** What `from` sends arrives at `to` in pieces of `bytes`, a hundred a second at most. */
  async throttle(from: string, to: string, bytes: number): Promise<void> {
    async function* slowly(source: AsyncIterable<Buffer>) {
      for await (const piece of source) {
        for (let at = 0; at < piece.length; at += bytes) {
          yield piece.subarray(at, at + bytes)
          await sleep(10)
        }
      }
    }
    const relay = createServer((near) => {
      const far = connect(this.members.get(to)?.port ?? 0, '127.0.0.1')
      pipeline(near, slowly, far, near, () => {})
    })
    this.#relays.push(relay)
    await this.#divert(from, to, relay)
  }

  /** Returns the list to which all bytes between members are added from now on. */
  async record(): Promise<Buffer[]> {
    const seen: Buffer[] = []
    for (const [to, { port }] of this.members) {
      const relay = createServer((near) => {
        const far = connect(port, '127.0.0.1')
        pipeline(near, far, near, () => {})
        for (const socket of [near, far]) socket.on('data', (bytes) => seen.push(bytes))
      })
      this.#relays.push(relay)
      for (const from of this.members.keys()) await this.#divert(from, to, relay)
    }
    return seen
  }

  /** Everything arrives again. */
  mend(): void {
    this.#detours.clear()
    for (const [name, { group }] of this.members) group.use(this.#view(name))
  }

  /** Who has a cache with so many replicas, the leader first. */
  holdersOf(cache: string, replicas: number): readonly string[] {
    return this.table === undefined ? [] : nodesOfCache(this.table, cache, replicas)
  }

  /** How many whole files of persistent caches there are, on all members. */
  journalCount(): number {
    const paths = readdirSync(this.#directory, { recursive: true, encoding: 'utf8' })
    return paths.filter((path) => /[\da-f]{64}\/[\da-f]{64}$/.test(path)).length
  }

  async kill(name: string): Promise<void> {
    const member = this.members.get(name)
    this.members.delete(name)
    await member?.close()
  }

  /** Who leads a cache, in the words of the first member that knows. */
  leaderOf(cache: string): string | undefined {
    return [...this.members].find(([, { group }]) => group.placeOf(cache) === 'here')?.[0]
  }

  async end(): Promise<void> {
    clearInterval(this.#timer)
    for (const { socket } of this.#clients) socket.destroy()
    await Promise.all([...this.members.keys()].map((name) => this.kill(name)))
    for (const server of [this.#silence, ...this.#relays]) server.close()
    rmSync(this.#directory, { recursive: true, force: true })
  }

  async #divert(from: string, to: string, server: Server): Promise<void> {
    if (!server.listening) await once(server.listen(0, '127.0.0.1'), 'listening')
    this.#detours.set(`${from} ${to}`, server)
    this.members.get(from)?.group.use(this.#view(from))
  }

  #isSettled(): boolean {
    const epoch = this.table?.epoch ?? 1
    return [...this.members.values()].every(({ group }) => group.report('').settled >= epoch)
  }

  #poll(): void {
    const live = [...this.members].map(([node, { server }]) => ({
      node,
      boot: server.listener.boot,
      zone: undefined,
      features: this.colocates ? [COLOCATION] : [],
    }))
    if (isRecoveringFromFullRestart(this.table, live)) return
    this.table = cachePlacementOf(nextPlacement(this.table, live, this.#isSettled())) ?? this.table
    for (const [name, { group }] of this.members) group.use(this.#view(name))
  }

  #view(self: string) {
    const addresses = [...this.members].map(([name, member]) => {
      const detour = this.#detours.get(`${self} ${name}`)?.address() as AddressInfo | undefined
      const { port } = detour ?? member
      return [name, `127.0.0.1:${port}`]
    })
    const table = this.table && { ...this.table, features: [COLOCATION] }
    return { self, nodeCount: this.members.size, table, addresses: Object.fromEntries(addresses) }
  }
}

class Member {
  readonly caches: Caches
  readonly links = new PeerLinks()
  readonly group: Group
  readonly service: Service
  readonly server: RedisServer
  readonly #files: CacheFiles
  port = 0

  constructor(
    directory: string,
    view: () => ConstructorParameters<typeof Group>[0],
    bytesMax: number,
  ) {
    const nowMs = () => Math.floor(performance.timeOrigin + performance.now())
    this.#files = new CacheFiles(directory, (reason) => {
      throw new Error(reason)
    })
    const memory = { bytesMax, nowMs: nowMs(), seed: [1, 2] } as const
    this.caches = new Caches({ ...memory, journals: this.#files })
    this.#files.restore(this.caches)
    const service = new Service({
      caches: this.caches,
      valueBytesMax: LIMIT,
      userOf: (name) => ({ name, space: name === 'billing' ? name : 'default' }),
      random: () => Math.floor(random() * 2 ** 32),
      scriptGuard: scriptGuards(QUICK_LIMITS),
    })
    this.service = service
    this.server = new RedisServer({
      service,
      caches: this.caches,
      limits: { argumentBytesMax: LIMIT, requestBytesMax: 2 * LIMIT },
      anonymous: () => ({ name: 'anonymous', space: 'default' }),
      nowMs,
    })
    this.group = new Group(view(), {
      boot: this.server.listener.boot,
      caches: this.caches,
      links: this.links,
      changed: () => {},
      scripts: service.scripts,
    })
    service.places = this.group
    service.peerCommands = copyCommands({
      caches: this.caches,
      table: () => this.group.table,
      led: () => this.group.led(),
      mayAnswer: () => this.group.mayAnswer,
      heardFrom: (node, epoch) => this.group.heardFrom(node, epoch),
      copyTo: (cache, node) => this.group.copyTo(cache, node),
    })
  }

  async listen(): Promise<void> {
    this.port = await this.server.listener.listen([{ host: '127.0.0.1', port: 0 }])
  }

  async close(): Promise<void> {
    this.group.close()
    await this.server.close()
    await this.#files.close()
  }
}
