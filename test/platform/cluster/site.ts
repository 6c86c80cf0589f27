/** Real nodes that run slices, three unless told otherwise, as an administrator sees them. */
import { appendFileSync, chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BlueprintStatus } from '../../../src/api-types/blueprints.ts'
import { readRecord } from '../../../src/platform/runner/record.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { listProcesses } from '../../../src/platform/runner/system/process-table.process.ts'
import { aether, type Ran, writeJar } from '../../cli/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { Arena, type ArenaOptions } from '../../system/nemesis/arena.ts'

export const NODES = ['n1', 'n2', 'n3']

const TOO_BUSY = /cannot be (kept|stored): (outcome-unknown|unavailable)|\(503 for PUT/
const ATTEMPTS = 5

export class Site {
  arena: Arena
  /** As `ClusterOptions.requestLog`; set it before `start`. */
  requestLog = false
  /** Of the router of each node. */
  readonly #ports = new Map<string, number>()

  static async open(nodes: readonly string[] = NODES): Promise<Site> {
    const site = new Site()
    await site.start(nodes)
    return site
  }

  /** Founds the cluster. Leaves no process behind when that fails. */
  async start(
    nodes: readonly string[] = NODES,
    launcher?: ArenaOptions['launcher'],
    settingsOf = async (_id: string) => '',
  ): Promise<void> {
    this.arena = await Arena.open({
      seed: 1,
      founders: nodes,
      launcher,
      requestLog: this.requestLog,
    })
    try {
      // So that slices have users of their own, if this user may start programs as others.
      chmodSync(this.directory, 0o755)
      for (const id of nodes) {
        const port = await freePort()
        this.#ports.set(id, port)
        appendFileSync(
          this.arena.node(id).config,
          `[routing]\nport = ${port}\n${await settingsOf(id)}`,
        )
      }
      await this.arena.start()
    } catch (cause) {
      await this.close()
      throw cause
    }
  }

  /** Mends the network and starts the nodes that are down; resolves when all see each other up. */
  async restore(): Promise<void> {
    this.arena.proxy.heal()
    for (const node of this.arena.nodes()) if (node.isRunning) node.resume()
    await this.arena.start()
    for (const id of this.arena.members) {
      await this.arena.until(id, ({ members }) => members.every(({ state }) => state === 'up'))
    }
  }

  get directory(): string {
    return this.arena.directory
  }

  /** The address of a node's router. */
  router(id: string): string {
    return `http://${this.arena.cluster.host}:${this.#ports.get(id)}`
  }

  /** A command of the administrator, to the node `at`. */
  run(args: readonly string[], { at = 'n1', cwd = this.directory, stdin = '' } = {}): Promise<Ran> {
    const token = this.arena.cluster.credentials['Authorization']?.replace('Bearer ', '') ?? ''
    const env = { AETHER_SERVER: this.arena.node(at).origin, AETHER_TOKEN: token }
    return aether(args, { env, cwd, stdin })
  }

  async status(blueprint: string, at = 'n1'): Promise<BlueprintStatus> {
    const { stdout } = await this.run(['blueprint', 'status', blueprint, '--json'], { at })
    return JSON.parse(stdout)
  }

  /**
   * Applies a blueprint that has `rest` below its name, and is good as soon as it is healthy. As a
   * user would, it tries again when the nodes were too busy to store anything.
   */
  async apply(name: string, rest: string, at = 'n1'): Promise<Ran> {
    const file = join(this.directory, `${name}.toml`)
    writeFileSync(file, `[blueprint]\nname = "${name}"\nmin_healthy_time = 0\n${rest}\n`)
    for (let attempt = 1; ; attempt++) {
      const ran = await this.run(['blueprint', 'apply', file], { at })
      if (ran.exitCode === 0 || attempt === ATTEMPTS || !TOO_BUSY.test(ran.stderr)) return ran
    }
  }

  /** Resolves when nothing is left of the blueprint. */
  async delete(blueprint: string): Promise<void> {
    await this.restore()
    await until(async () => {
      const { stdout } = await this.run(['blueprint', 'delete', blueprint, '--data', '--json'])
      return JSON.parse(stdout).error?.cause === 'not-found'
    })
    await until(async () => (await this.instances(blueprint)).length === 0)
  }

  /** None while the node cannot say. Cheaper than `status`, for waiting. */
  async instances(blueprint: string, at = 'n1'): Promise<BlueprintStatus['instances']> {
    const url = `${this.arena.node(at).origin}/api/v1/blueprints/${blueprint}`
    const headers = this.arena.cluster.credentials
    const answer = await sendRequest(url, { headers }).catch(() => undefined)
    return answer?.status === 200 ? JSON.parse(answer.body).instances : []
  }

  /** Resolves with the instances of a blueprint when all are healthy. */
  async healthy(blueprint: string, at = 'n1'): Promise<BlueprintStatus['instances']> {
    let instances: BlueprintStatus['instances'] = []
    await until(async () => {
      instances = await this.instances(blueprint, at)
      return instances.length > 0 && instances.every(({ state }) => state === 'healthy')
    })
    return instances
  }

  /** Resolves when so many instances of a blueprint are healthy on other nodes than `lost`. */
  async movedFrom(lost: string, blueprint: string, count: number): Promise<void> {
    const at = NODES.find((id) => id !== lost)
    const hasMoved = ({ node, state }) => node !== lost && state === 'healthy'
    await until(async () => (await this.instances(blueprint, at)).filter(hasMoved).length >= count)
  }

  /** The processes of a blueprint, by instance. */
  async processes(blueprint: string, at = 'n1'): Promise<Readonly<Record<string, string>>> {
    const { instances } = await this.status(blueprint, at)
    return Object.fromEntries(instances.map(({ id, node, pid }) => [id, `${pid} on ${node}`]))
  }

  /** Stores a JavaScript module as the main jar of `com.acme:<name>:<version>`. */
  async store(name: string, version: string, main: string): Promise<void> {
    const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:${name}:${version}\nSlice-Main: main.mjs\n\n`
    const entries = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main }
    const jar = await writeJar(this.directory, `${name}-${version}.jar`, entries)
    const coordinates = ['--group', 'com.acme', '--artifact', name, '--version', version]
    const { exitCode, stderr } = await this.run(['deploy', jar, ...coordinates])
    if (exitCode !== 0) throw new Error(stderr)
  }

  /** Resolves when `path` is answered by the routers of all these nodes. */
  async routed(path: string, nodes: readonly string[] = [...this.#ports.keys()]): Promise<void> {
    await Promise.all(nodes.map((id) => until(async () => (await this.#get(id, path)) === 200)))
  }

  /** As when its machine loses its power: nothing of it is left but what is on its disk. */
  async switchOff(id: string): Promise<void> {
    const node = this.arena.node(id)
    // A node also starts JVMs of its own, which prepare class data.
    const pid = node.isRunning ? node.pid : undefined
    const children = (await listProcesses()).filter(({ parent }) => parent === pid)
    if (node.isRunning) await node.kill()
    await killRunner(node.data)
    await endChildren(children)
  }

  runnerOf(id: string): number {
    const { runner } = readRecord(this.arena.node(id).data)
    if (runner === undefined) throw new Error(`${id} has no runner`)
    return runner.pid
  }

  async close(): Promise<void> {
    for (const id of this.#ports.keys()) await this.switchOff(id)
    await this.arena.close()
  }

  /** What the nodes have complained of, to be printed when a test fails. */
  complaints(): string {
    const lines = [...this.#ports.keys()].flatMap((id) =>
      readFileSync(join(this.directory, id, `${id}.log`), 'utf8')
        .split('\n')
        .filter((line) => /"level":(40|50|60|"warn"|"error")/.test(line))
        .map((line) => `${id} ${line}`),
    )
    return lines.slice(-60).join('\n')
  }

  async #get(id: string, path: string): Promise<number | undefined> {
    const answer = await sendRequest(this.router(id) + path).catch(() => undefined)
    return answer?.status
  }
}

async function endChildren(children): Promise<void> {
  for (const { pid, start } of await listProcesses()) {
    if (!children.some((child) => child.pid === pid && child.start === start)) continue
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // It has just ended.
    }
  }
}

/** Resolves when `isSo`; rejects when that takes far longer than anything here should. */
export async function until(isSo: () => Promise<boolean> | boolean, timeoutMs = 120_000) {
  const startMs = performance.now()
  while (!(await isSo())) {
    if (performance.now() - startMs > timeoutMs) throw new Error(`not so after ${timeoutMs} ms`)
    await sleep(200)
  }
  return performance.now() - startMs
}
