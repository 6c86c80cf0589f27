/** Takes one node through a year, and measures it after each month. */
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { concurrently } from '../../../src/base/concurrently.ts'
import { anonymousBytesOf } from './process.ts'
import { until, YearNode } from './year-node.ts'
import {
  DAY_MS,
  REQUESTS_AT_ONCE,
  range,
  SERVICES,
  startUpstream,
  Team,
  type TeamSize,
} from './year-team.ts'

export type YearOptions = {
  readonly directory: string
  readonly size: TeamSize
  readonly hasRules: boolean
  readonly cacheBytesMax?: number
}

export type Month = Awaited<ReturnType<Year['month']>>

/** Next to nothing, so that the content cache is no part of the measured memory. */
const CACHE_BYTES = 1_000_000

const METADATA_READS = 1_000

/** A node returns its spare memory in steps, which are less than this apart while it idles. */
const SETTLED_SECONDS = 30
const SETTLED_SHARE = 0.98

const EXPIRY_HOURS_MAX = 5
const BACKUP_MS_MAX = 30 * 60_000

/** The proxy and the build cache hold about the files of one month. */
const BYTES_PER_LIBRARY = 60_000

/** What is deleted while the node is busy: files for chunks, and files for the value files. */
const DELETED = [
  { files: 20, bytes: 300_000 },
  { files: 200, bytes: 30_000 },
]
const FREED_SHARE = 0.9

export class Year {
  readonly node: YearNode
  readonly #team: Team
  readonly #size: TeamSize
  readonly #upstream: Awaited<ReturnType<typeof startUpstream>>

  static async begin(options: YearOptions): Promise<Year> {
    const { directory, size, hasRules, cacheBytesMax = CACHE_BYTES } = options
    const upstream = await startUpstream()
    const home = join(directory, hasRules ? 'rules' : 'defaults')
    const backup = `directory = "${home}/backup"\nkey_file = "${home}/key"\nevery = "10y"\nkeep = 2`
    const settings = `[backup]\n${backup}`
    const node = await YearNode.start({ directory: home, cacheBytesMax, settings })
    const year = new Year(node, size, upstream)
    await year.#configure(hasRules).catch(async (cause) => {
      await year.close()
      throw cause
    })
    return year
  }

  constructor(node: YearNode, size: TeamSize, upstream) {
    this.node = node
    this.#size = size
    this.#team = new Team(node, size)
    this.#upstream = upstream
  }

  /** Does a month's work, and lets 30 days pass. The costs of deploys include their indexing. */
  async month() {
    const { node } = this
    const team = this.#team
    const { modules, builds, releases } = this.#size
    await team.beginMonth()
    await node.untilIdle(2)
    const settled = (work: () => Promise<void>) => () => work().then(() => node.untilIdle(2))
    const snapshot = await node.costOf(
      modules * builds,
      settled(() => team.deploySnapshots()),
    )
    const release = await node.costOf(
      SERVICES * releases,
      settled(() => team.deployReleases()),
    )
    const metadata = await node.costOf(METADATA_READS, () => team.readMetadata(METADATA_READS))
    await node.pass(30 * DAY_MS)
    await this.#untilTrashExpired()
    const metrics = `${await node.send('GET', '/metrics')}`
    return {
      liveBytes: await this.#liveBytes(),
      disk: node.stored(),
      chunks: node.stored('chunks'),
      values: node.stored('values'),
      heapBytes: (await node.control('heap')).heapBytes,
      series: metrics.match(/^\w/gm).length,
      snapshot,
      release,
      metadata,
    }
  }

  async backUp(): Promise<void> {
    const schedule = async () => (await this.node.api('GET', 'backup')).schedules[0]
    await this.node.api('POST', 'backup', { node: (await schedule()).node })
    const isDone = async () => {
      const { failure, isRequested } = await schedule()
      if (failure !== undefined) throw new Error(`the backup failed: ${failure}`)
      return !isRequested
    }
    if (!(await until(isDone, BACKUP_MS_MAX))) throw new Error('the backup did not finish')
  }

  /** Measures private memory once it has stopped falling. */
  async idleMemoryBytes(): Promise<number> {
    const read = () => anonymousBytesOf(this.node.server.process.pid)
    let bytes = read()
    for (let before = Infinity; bytes < SETTLED_SHARE * before; bytes = read()) {
      before = bytes
      await this.node.untilIdle(SETTLED_SECONDS)
    }
    return bytes
  }

  /**
   * Purges files while clients keep the node busy with reads and writes. Resolves with the time
   * until each part of the data directory has freed their space, or with Infinity after `limitMs`.
   */
  async freeWhileBusy(parts: readonly ('chunks' | 'values')[], limitMs: number): Promise<number[]> {
    const { node } = this
    const directory = '/repository/releases/com/acme/temporary'
    const [large, small] = DELETED.map(({ files, bytes }) =>
      range(files).map(() => randomBytes(bytes)),
    )
    const countStoredSmall = watchValueFiles(join(node.data, 'values'), small)
    await concurrently(
      [...[...large, ...small].entries()],
      REQUESTS_AT_ONCE,
      async ([at, bytes]) => {
        await node.send('PUT', `${directory}/1.${at}/temporary-1.${at}.bin`, bytes)
      },
    )
    if (countStoredSmall() < small.length) throw new Error('the small files are not in value files')
    const chunkBytesMax = node.stored('chunks').bytes - FREED_SHARE * Buffer.concat(large).length
    const isFreedIn = {
      chunks: () => node.stored('chunks').bytes <= chunkBytesMax,
      values: () => countStoredSmall() <= (1 - FREED_SHARE) * small.length,
    }
    let isBusy = true
    const clients = range(REQUESTS_AT_ONCE).map(async (client) => {
      const path = `/repository/snapshots/com/acme/status/client${client}.txt`
      for (let count = 0; isBusy; count++) {
        await node.send('PUT', path, `${count}`)
        await node.send('GET', path)
      }
    })
    await node.send('DELETE', `${directory}/`)
    await node.api('POST', 'services/artifact-repo/purge', { target: 'com.acme:temporary' })
    const startMs = performance.now()
    const times = parts.map(async (part) => {
      const isFreed = await until(isFreedIn[part], limitMs)
      return isFreed ? performance.now() - startMs : Infinity
    })
    try {
      return await Promise.all(times)
    } finally {
      isBusy = false
      await Promise.all(clients)
    }
  }

  async close(): Promise<void> {
    await this.node.close()
    await this.#upstream.close()
  }

  async #configure(hasRules: boolean): Promise<void> {
    const add = (settings: object) => this.node.api('POST', 'repositories', settings)
    const change = (name: string, rules: object) =>
      this.node.api('PATCH', `repositories/${name}`, rules)
    const bytesMax = BYTES_PER_LIBRARY * this.#size.libraries
    await add({ name: 'central', type: 'proxy', url: this.#upstream.url })
    await add({ name: 'build-cache', type: 'cache', size: Math.max(bytesMax, 2 ** 20) })
    await this.#team.signUp()
    if (!hasRules) return
    await change('central', { storageBytesMax: bytesMax })
    await change('releases', { keepVersions: 5, keepAge: '20d' })
    const snapshotBuildsMax = Math.min(10, Math.ceil(this.#size.builds / 2))
    await change('snapshots', { snapshotBuildsMax, keepVersions: 1 })
  }

  /** The hourly expiry finds nothing if it runs before the node has accepted the new time. */
  async #untilTrashExpired(): Promise<void> {
    const isExpired = async () => {
      const { items } = await this.node.api('GET', 'services/artifact-repo/trash')
      return items.every(({ expiresMs }) => expiresMs > Date.now() + this.node.aheadMs)
    }
    for (let hours = 0; !(await isExpired()); hours++) {
      if (hours === EXPIRY_HOURS_MAX) throw new Error('the trash did not expire')
      await this.node.pass(DAY_MS / 24)
    }
  }

  /** Adds up all repositories, the build cache and the trash. */
  async #liveBytes(): Promise<number> {
    const get = (path: string) => this.node.api('GET', path)
    const below = async (name: string) => (await get(`browse?repository=${name}`)).entries
    const hosted = [...(await below('releases')), ...(await below('snapshots'))]
    const { repositories } = await get('repositories')
    const { remotes } = await get('mirror/remotes')
    const { total } = await get('services/artifact-repo/trash')
    const cache = repositories.find(({ name }) => name === 'build-cache')
    const others = remotes[0].stored.bytes + cache.usedBytes + total.bytes
    return hosted.reduce((sum, { bytes }) => sum + bytes, others)
  }
}

/**
 * Returns a function that counts the contents that are in value files written from now on. The
 * directory's size cannot show that they were freed, because the busy clients add to it meanwhile.
 */
function watchValueFiles(directory: string, contents: readonly Buffer[]): () => number {
  const numberOf = (name: string) => Number.parseInt(name, 10)
  const newest = Math.max(0, ...readdirSync(directory).map(numberOf))
  let searched = { names: '', count: 0 }
  return () => {
    const names = readdirSync(directory).filter((name) => numberOf(name) >= newest)
    if (names.join() === searched.names) return searched.count
    try {
      const files = names.map((name) => readFileSync(join(directory, name)))
      const stored = contents.filter((content) => files.some((file) => file.includes(content)))
      searched = { names: names.join(), count: stored.length }
    } catch (error) {
      // A file was removed meanwhile, so the next call searches again.
      if (error.code !== 'ENOENT') throw error
    }
    return searched.count
  }
}
