/** A node whose clock the benchmark moves, with the requests and measurements of a year. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { type AetherServer, LAUNCHER, startAether } from './aether.ts'

const CLOCK = join(import.meta.dirname, 'year-clock.ts')

/** A node is idle after this many quiet seconds: indexing and sweeps begin within three. */
const QUIET_SECONDS = 4
const QUIET_CPU_MS = 100
const QUIET_UTILIZATION = 0.6

export type YearNodeOptions = {
  readonly directory: string
  readonly cacheBytesMax?: number
  readonly settings?: string
  readonly aheadMs?: number
}

type SendOptions = { readonly token?: string; readonly mayBeMissing?: boolean }

export class YearNode {
  readonly server: AetherServer
  readonly data: string
  readonly #options: YearNodeOptions
  readonly #agent = new Agent({ keepAlive: true })
  aheadMs = 0

  static async start(options: YearNodeOptions): Promise<YearNode> {
    const { directory, cacheBytesMax, settings = '', aheadMs = 0 } = options
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, 'aether.toml'), settings)
    const variables = [`YEAR_SOCKET=${join(directory, 'clock')}`, `YEAR_AHEAD_MS=${aheadMs}`]
    const server = await startAether({
      directory,
      cacheBytesMax,
      core: 'any',
      flags: ['--config', join(directory, 'aether.toml')],
      program: ['env', ...variables, process.execPath, '--expose-gc', '--import', CLOCK, LAUNCHER],
    })
    return new YearNode(server, options)
  }

  constructor(server: AetherServer, options: YearNodeOptions) {
    this.server = server
    this.data = join(options.directory, 'data')
    this.#options = options
  }

  /** Resolves with the body, or with undefined for a 404 that `mayBeMissing` allows. */
  async send(method: string, path: string, body?: Buffer | string, options: SendOptions = {}) {
    const { token = this.server.adminToken(), mayBeMissing } = options
    const type = path.startsWith('/api/') && method !== 'PUT' ? 'json' : 'octet-stream'
    const headers = {
      'content-type': `application/${type}`,
      ...(token && { authorization: `Bearer ${token}` }),
    }
    const target = { method, headers, agent: this.#agent }
    const { status, bytes } = await exchange(request(this.server.origin + path, target), body)
    if (status === 404 && mayBeMissing) return undefined
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${bytes}`)
    return bytes
  }

  async api(method: string, path: string, input?: object, token?: string) {
    const body = input && JSON.stringify(input)
    return JSON.parse(`${await this.send(method, `/api/v1/${path}`, body, { token })}`)
  }

  /** Runs a command of `year-clock.ts`. */
  async control(command: string, argument: string | number = '') {
    const socketPath = join(this.#options.directory, 'clock')
    const target = { socketPath, path: `/${command}?${argument}`, agent: false }
    return JSON.parse(`${(await exchange(request(target))).bytes}`)
  }

  /** Moves the clock, runs the daily jobs, and gives the storage an idle night. */
  async pass(ms: number): Promise<void> {
    this.aheadMs += ms
    await this.control('advance', ms)
    await this.untilIdle()
    await this.control('night')
    await this.untilIdle(1)
  }

  async untilIdle(seconds = QUIET_SECONDS): Promise<void> {
    for (let quiet = 0; quiet < seconds;) {
      const { utilization, cpuMs } = await this.control('activity', 1_000)
      quiet = utilization < QUIET_UTILIZATION && cpuMs < QUIET_CPU_MS ? quiet + 1 : 0
    }
  }

  /** Measures the node's CPU time and scanned entries for each of `count` operations. */
  async costOf(count: number, work: () => Promise<unknown>) {
    const before = await this.control('totals')
    await work()
    const after = await this.control('totals')
    return {
      cpuMs: (after.cpuMs - before.cpuMs) / count,
      scannedEntries: (after.scannedEntries - before.scannedEntries) / count,
    }
  }

  /** Starts a copy, so that the node itself runs for the whole year and shows its leaks. */
  async startCpuMs(): Promise<number> {
    const directory = `${this.#options.directory}-copy`
    mkdirSync(join(directory, 'data'), { recursive: true })
    this.server.process.child.kill('SIGSTOP')
    try {
      for (const name of readdirSync(this.data).filter((it) => it !== 'node-process.json')) {
        const how = name === 'chunks' || name === 'values' ? '-al' : '-a'
        execFileSync('cp', [how, join(this.data, name), join(directory, 'data')])
      }
    } finally {
      this.server.process.child.kill('SIGCONT')
    }
    const copy = await YearNode.start({
      directory,
      settings: 'offline = true',
      aheadMs: this.aheadMs,
    })
    const cpuMs = copy.server.process.cpuMs()
    copy.server.process.child.kill('SIGKILL')
    await copy.close()
    rmSync(directory, { recursive: true })
    return cpuMs
  }

  /** Counts the files in a part of the data directory, and their bytes. */
  stored(part = ''): { files: number; bytes: number } {
    const entries = readdirSync(join(this.data, part), { recursive: true, withFileTypes: true })
    const sizes = entries
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false }))
      .map((stats) => stats?.size ?? 0)
      .filter((size) => size > 0)
    return { files: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) }
  }

  async close(): Promise<void> {
    this.#agent.destroy()
    await this.server.stop()
  }
}

/** Polls until the condition holds. Resolves with false after `limitMs`. */
export async function until(condition: () => unknown, limitMs: number): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (!(await condition())) {
    if (performance.now() > endMs) return false
    await sleep(500)
  }
  return true
}

function exchange(outgoing, body?: Buffer | string): Promise<{ status: number; bytes: Buffer }> {
  return new Promise((resolve, reject) => {
    outgoing.on('response', (response) =>
      buffer(response).then((bytes) => resolve({ status: response.statusCode, bytes }), reject),
    )
    outgoing.on('error', reject).end(body)
  })
}
