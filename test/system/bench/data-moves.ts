/** The cases of `npm run bench -- data` in which partitions move between real nodes. */
import { execFileSync } from 'node:child_process'
import { createCipheriv, createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { showBytes } from '../../../src/base/quantity.ts'
import { ClusterFixture, type ClusterNode, sendRequest } from '../../support/fixture/cluster.ts'
import { MavenClient } from '../nemesis/maven-client.ts'
import type { Outcome, Running } from './bench.ts'
import { fill, timeRsync } from './data-files.ts'
import { cpuMsOf, resetResidentPeakOf, residentBytesOf, residentPeakBytesOf } from './process.ts'
import { round, table } from './report.ts'

const RSYNC_RATIO_MIN = 0.5
const EXTRA_MB_MAX = 100
const BUILD_RATIO_MIN = 0.8
const BALANCE_MAX = 1.15

/** A build resolves this many stored files one after the other, and deploys a POM and a jar. */
const RESOLVED_FILES = 20
const BUILDERS = 4

/** The rest of a build, in which it compiles and asks for nothing. */
const COMPILE_MS = 250

const BASELINE_MS = 10_000

/** One node's files go to a second one. */
export async function measureMoves(
  scratch: string,
  running: Running,
  sizeBytes: number,
): Promise<Outcome> {
  const site = await Site.open(['n1'], scratch, running)
  const files = join(scratch, 'files')
  const paths = await fill(site.node('n1'), files, sizeBytes)
  const rsync = await timeRsync(files, join(scratch, 'copy'))

  await site.startJoiners(['n2'])
  const nodes = site.cluster.running()
  const before = nodes.map(({ pid }) => residentBytesOf(pid))
  for (const { pid } of nodes) resetResidentPeakOf(pid)
  const moveSeconds = await site.add(['n2'])
  const extra = nodes.map(({ pid }, at) => (residentPeakBytesOf(pid) - before[at]!) / 1e6)
  await site.expectFiles('n2', paths, files)

  const rate = rsync.seconds / moveSeconds
  return outcomeOf(
    [
      [`rsync of ${showBytes(sizeBytes)} in ${paths.length} files`, `${round(rsync.seconds)} s`],
      ['their move to a new node', `${round(moveSeconds)} s`],
    ],
    [
      ['rate of the move, against rsync', rate, rate >= RSYNC_RATIO_MIN, '≥ 0.5×'],
      ['extra MB of the sending node', extra[0]!, extra[0]! <= EXTRA_MB_MAX, '≤ 100'],
      ['extra MB of the receiving node', extra[1]!, extra[1]! <= EXTRA_MB_MAX, '≤ 100'],
    ],
  )
}

/** Builds run while three nodes become four. */
export async function measureBuilds(
  scratch: string,
  running: Running,
  sizeBytes: number,
): Promise<Outcome> {
  const site = await Site.open(['n1', 'n2', 'n3'], scratch, running)
  const files = join(scratch, 'files')
  const paths = await fill(site.node('n1'), files, sizeBytes)
  await site.startJoiners(['n4'])
  await site.buildRate(paths, sleep(BASELINE_MS))
  const calm = await site.buildRate(paths, sleep(BASELINE_MS))
  const adding = site.add(['n4'])
  const moving = await site.buildRate(paths, adding)
  const after = await site.buildRate(paths, sleep(BASELINE_MS))
  await site.expectFiles('n4', paths, files)

  const ratio = moving.rate / calm.rate
  const show = ({ rate, cpuMs }) =>
    `${rate.toFixed(1)}, each with ${round(cpuMs)} ms of the nodes' processor time`
  return outcomeOf(
    [
      [`builds a second on three nodes with ${showBytes(sizeBytes)}`, show(calm)],
      ['the same while a fourth takes its share', show(moving)],
      ['the same afterwards', show(after)],
      ['time of the move', `${round(await adding)} s`],
    ],
    [['rate of builds during a move', ratio, ratio >= BUILD_RATIO_MIN, '≥ 0.8×']],
  )
}

/** Three nodes with `count` artifacts become twelve; then one is drained and one is lost. */
export async function measureTwelveNodes(
  scratch: string,
  running: Running,
  count: number,
): Promise<Outcome> {
  const site = await Site.open(['n1', 'n2', 'n3'], scratch, running)
  const numbers = Array.from({ length: count }, (_, number) => number)
  const deploySeconds = await timed(() =>
    concurrently(numbers, 32, (number) => site.deploy(number, ...artifactOf(number))),
  )
  const joiners = Array.from({ length: 9 }, (_, at) => `n${at + 4}`)
  await site.startJoiners(joiners)
  const growSeconds = await site.add(joiners)
  // The nodes report their bytes every two seconds.
  await sleep(3_000)
  const held = (await site.status()).members.map(({ heldBytes }) => heldBytes)
  const balance = (Math.max(...held) * held.length) / held.reduce((a, b) => a + b)
  const residentMB =
    Math.max(...site.cluster.running().map(({ pid }) => residentBytesOf(pid))) / 1e6

  const drainSeconds = await timed(async () => {
    await site.request('PUT', '/members/n2/drain')
    await site.node('n2').ends()
  })
  const rebuildSeconds = await timed(async () => {
    await site.node('n3').kill()
    await site.request('DELETE', '/members/n3')
    await site.settle()
  })
  const nodes = site.cluster.running()
  const readSeconds = await timed(() =>
    concurrently(numbers, 32, (number) =>
      site.expectFile(nodes[number % nodes.length]!, ...artifactOf(number)),
    ),
  )
  return outcomeOf(
    [
      [`deploying ${count} artifacts to three nodes`, `${round(deploySeconds)} s`],
      ['growing to twelve', `${round(growSeconds)} s`],
      ['memory of the largest node', `${round(residentMB)} MB`],
      ['draining one', `${round(drainSeconds)} s`],
      ['rebuilding a lost one', `${round(rebuildSeconds)} s`],
      ['reading and comparing all artifacts', `${round(readSeconds)} s`],
    ],
    [['bytes of the fullest node, against the mean', balance, balance <= BALANCE_MAX, '≤ 1.15×']],
  )
}

/** Every tenth jar is large enough to be a chunk. The same number gives the same bytes. */
function artifactOf(number: number): [path: string, bytes: Buffer] {
  const [artifact, version] = [`lib${Math.floor(number / 10)}`, number % 10]
  const path = `/repository/releases/com/acme/${artifact}/${version}/${artifact}-${version}.jar`
  return [path, bytesOf(path, version === 0 ? 150_000 : 4_000)]
}

function bytesOf(seed: string, sizeBytes: number): Buffer {
  const key = createHash('md5').update(seed).digest()
  return createCipheriv('aes-128-ctr', key, key).update(Buffer.alloc(sizeBytes))
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1_000
}

type Bar = readonly [name: string, value: number, isMet: boolean, bar: string]

function outcomeOf(figures: readonly string[][], bars: readonly Bar[]): Outcome {
  const rows = bars.map(([name, value, isMet, bar]) => {
    return [name, value.toFixed(value < 10 ? 2 : 0), bar, isMet ? 'ok' : 'missed']
  })
  return {
    passed: bars.every(([, , isMet]) => isMet),
    text: `${table(['figure', 'measured'], figures)}\n${table(['figure', 'measured', 'bar', ''], rows)}`,
    report: Object.fromEntries([...figures, ...bars]),
  }
}

/** A cluster, administered through n1. */
class Site {
  readonly cluster: ClusterFixture
  readonly #client: MavenClient
  readonly #founders: readonly ClusterNode[]

  private constructor(cluster: ClusterFixture) {
    this.cluster = cluster
    this.#founders = cluster.running()
    this.#client = new MavenClient({
      nodes: () => cluster.running(),
      credentials: () => cluster.credentials,
    })
  }

  static async open(founders: readonly string[], directory: string, running: Running) {
    const cluster = await ClusterFixture.found(founders, { directory, requestLog: true })
    running.push(cluster)
    await Promise.all(founders.map((id) => cluster.node(id).start()))
    await Promise.all(founders.map((id) => cluster.node(id).ready()))
    await cluster.authorize()
    const site = new Site(cluster)
    running.push({ close: async () => site.#client.close() })
    return site
  }

  node(id: string): ClusterNode {
    return this.cluster.node(id)
  }

  status() {
    return this.request('GET', '')
  }

  /** Asks again for a while when it is refused: most refusals pass. */
  async request(method: string, path: string, body?: object) {
    const url = `${this.node('n1').origin}/api/v1/cluster${path}`
    for (let attempt = 0; ; attempt++) {
      const headers = this.cluster.credentials
      const text = body && JSON.stringify(body)
      const answer = await sendRequest(url, { method, headers, body: text, timeoutMs: 60_000 })
      if (answer.status < 300) return JSON.parse(answer.body)
      if (attempt === 100) throw new Error(`${method} ${url}: ${answer.body}`)
      await sleep(300)
    }
  }

  async startJoiners(ids: readonly string[]): Promise<void> {
    for (const id of ids) await (await this.cluster.prepareJoiner(id)).start()
    while ((await this.status()).waiting.length < ids.length) await sleep(100)
    execFileSync('sync')
  }

  /** Returns the seconds until the nodes have their share. */
  add(ids: readonly string[]): Promise<number> {
    return timed(async () => {
      for (const id of ids) await this.request('POST', '/members', { id })
      await this.settle()
    })
  }

  async settle(): Promise<void> {
    for (;;) {
      const { partitions, members } = await this.status()
      const isMoving = partitions.moves !== undefined || partitions.underReplicated > 0
      if (!isMoving && members.every(({ replicas }) => replicas > 0)) return
      await sleep(250)
    }
  }

  async deploy(turn: number, path: string, bytes: Buffer): Promise<void> {
    const node = this.#founders[turn % this.#founders.length]!
    const { status } = await this.#client.once(node, 'PUT', belowRepository(path), bytes)
    if (status !== 201) throw new Error(`${node.id} answered PUT ${path} with ${status}`)
  }

  async expectFile(node: ClusterNode, path: string, bytes?: Buffer): Promise<void> {
    const { status, body } = await this.#client.once(node, 'GET', belowRepository(path))
    if (status !== 200) throw new Error(`${node.id} answered GET ${path} with ${status}`)
    if (bytes && !body.equals(bytes)) throw new Error(`${node.id} gave other bytes for ${path}`)
  }

  /** Compares what the node serves with the files below `directory`. */
  expectFiles(id: string, paths: readonly string[], directory: string): Promise<void> {
    return concurrently(paths, 4, (path) =>
      this.expectFile(this.node(id), path, readFileSync(join(directory, path))),
    )
  }

  /** Runs builds against n1 to n3 until `end`, and returns their rate and cost. */
  async buildRate(paths: readonly string[], end: Promise<unknown>) {
    const usedMs = () => this.cluster.running().reduce((sum, { pid }) => sum + cpuMsOf(pid), 0)
    const usedBeforeMs = usedMs()
    let isOver = false
    let count = 0
    const build = async (builder: number) => {
      for (let at = builder * RESOLVED_FILES; !isOver; at += BUILDERS * RESOLVED_FILES) {
        const node = this.node(`n${(builder % 3) + 1}`)
        for (let file = 0; file < RESOLVED_FILES; file++) {
          await this.expectFile(node, paths[(at + file) % paths.length]!)
        }
        await sleep(COMPILE_MS)
        const name = randomUUID()
        const stem = `/repository/releases/com/acme/${name}/1/${name}-1`
        await this.deploy(builder, `${stem}.pom`, bytesOf(stem, 4_000))
        await this.deploy(builder, `${stem}.jar`, bytesOf(stem, 250_000))
        count++
      }
    }
    const ending = end.finally(() => {
      isOver = true
    })
    const builders = Array.from({ length: BUILDERS }, (_, builder) => build(builder))
    const seconds = await timed(() => Promise.all([ending, ...builders]))
    return { rate: count / seconds, cpuMs: (usedMs() - usedBeforeMs) / count }
  }
}

function belowRepository(path: string): string {
  return path.slice('/repository/'.length)
}
