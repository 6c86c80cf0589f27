/** Real nodes that run slices, three unless told otherwise, as an administrator sees them. */
import { appendFileSync, chmodSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BlueprintStatus } from '../../../src/node/index.ts'
import { readRecord } from '../../../src/runner/record.disk.ts'
import { killRunner } from '../../../src/runner/start.process.ts'
import { aether, type Ran, writeJar } from '../../cli/fixture.ts'
import { sendRequest } from '../../fixture/cluster.ts'
import { freePort } from '../../fixture/port.ts'
import { Arena } from '../../nemesis/arena.ts'

export const NODES = ['n1', 'n2', 'n3']

export class Site {
  readonly arena: Arena
  /** Of the router of each node. */
  readonly #ports = new Map<string, number>()

  private constructor(arena: Arena) {
    this.arena = arena
  }

  static async open(nodes: readonly string[] = NODES): Promise<Site> {
    const site = new Site(await Arena.open({ seed: 1, founders: nodes }))
    // So that slices have users of their own, if this user may start programs as others.
    chmodSync(site.directory, 0o755)
    for (const id of nodes) {
      const port = await freePort()
      site.#ports.set(id, port)
      appendFileSync(site.arena.node(id).config, `[routing]\nport = ${port}\n`)
    }
    await site.arena.start()
    return site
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
    if (node.isRunning) await node.kill()
    await killRunner(node.data)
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

/** Resolves when `isSo`; rejects when that takes far longer than anything here should. */
export async function until(isSo: () => Promise<boolean> | boolean, timeoutMs = 60_000) {
  const startMs = performance.now()
  while (!(await isSo())) {
    if (performance.now() - startMs > timeoutMs) throw new Error(`not so after ${timeoutMs} ms`)
    await sleep(50)
  }
  return performance.now() - startMs
}
