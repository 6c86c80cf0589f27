/** Nodes with two slices: `stock` has a method, `load` calls it as fast as it can, or at a fixed rate. */
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BlueprintStatus } from '../../../src/api-types/blueprints.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { ClusterFixture, type ClusterNode } from '../../support/fixture/cluster.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'

/** Rate and processor time of calls, and how long one took. */
export type CallSample = {
  readonly rate: number
  readonly cpuUs: number
  readonly p99Ms: number
}

export type Load = {
  readonly durationMs: number
  readonly inFlight?: number
  /** Calls a second; as many as possible if absent. */
  readonly rate?: number
}

/** What the process of a load gives. */
export type Loaded = { readonly calls: number; readonly ms: number; readonly p99Ms: number }

/** Calls `call` as `load` says; also for the other contender, so it stands alone. */
export const LOAD = `
async function runLoad(call, { durationMs, inFlight = 1, rate }) {
  const start = performance.now()
  const end = start + durationMs
  const taken = []
  const one = async () => {
    const began = performance.now()
    await call({ item: 'book', count: 1 })
    taken.push(performance.now() - began)
  }
  const under = []
  if (rate === undefined) {
    for (let at = 0; at < inFlight; at++) {
      under.push((async () => { while (performance.now() < end) await one() })())
    }
  } else {
    while (performance.now() < end) {
      const due = (performance.now() - start) * rate / 1000
      while (under.length < due) under.push(one())
      await new Promise((resolve) => setTimeout(resolve, 1))
    }
  }
  await Promise.all(under)
  const ms = performance.now() - start
  taken.sort((a, b) => a - b)
  return { calls: taken.length, ms, p99Ms: taken[Math.floor(taken.length * 0.99)] }
}`

const STOCK = `
import { defineMethod, defineSlice } from 'aether/slice'
import * as z from 'zod/mini'
export const slice = defineSlice({
  methods: {
    reserve: defineMethod(z.object({ item: z.string(), count: z.number() }), async ({ item, count }) => ({ item, left: 10 - count })),
  },
})`

const LOADER = `
import { defineMethod, defineSlice } from 'aether/slice'
import * as z from 'zod/mini'
${LOAD}
let stock
export const slice = defineSlice({
  methods: { run: defineMethod(z.any(), (load) => runLoad((input) => stock.reserve(input), load)) },
  start(context) { stock = context.service('stock') },
})`

/** An instance, and where it is. */
type Running = BlueprintStatus['instances'][number]

export class CallSite {
  readonly #cluster: ClusterFixture

  private constructor(cluster: ClusterFixture) {
    this.#cluster = cluster
  }

  static async open(
    directory: string,
    names: readonly string[],
    nodeFlags: readonly string[],
  ): Promise<CallSite> {
    mkdirSync(directory)
    const cluster = await ClusterFixture.found(names, {
      directory,
      host: '127.0.0.1',
      nodeFlags: () => nodeFlags,
    })
    const site = new CallSite(cluster)
    await Promise.all(site.nodes.map((node) => node.start()))
    await Promise.all(site.nodes.map((node) => node.ready()))
    await cluster.authorize()
    for (const [name, source] of Object.entries({ stock: STOCK, load: LOADER })) {
      const lines = [`Slice-Artifact: bench:${name}:1.0`, 'Slice-Main: main.mjs']
      const jar = await jarOf(lines, [['main.mjs', await bundledSlice(source)]])
      await site.ask('PUT', `/repository/releases/bench/${name}/1.0/${name}-1.0.jar`, jar)
    }
    return site
  }

  get nodes(): readonly ClusterNode[] {
    return [...this.#cluster.nodes.values()]
  }

  /** Runs so many instances of each; resolves with them when all are healthy. */
  async run(stock: number, load: number): Promise<readonly Running[]> {
    const slices = `"bench:stock:1.0" = ${stock}\n"bench:load:1.0" = ${load}\n`
    const text = `[blueprint]\nmin_healthy_time = 0\nname = "bench"\n[slices]\n${slices}`
    await this.ask('POST', '/api/v1/blueprints', Buffer.from(text))
    for (;;) {
      const answer = await this.ask('GET', '/api/v1/blueprints/bench')
      const status = (await answer.json()) as BlueprintStatus
      if (status.state === 'healthy') return status.instances
      if (status.state === 'failed') throw new Error(JSON.stringify(status.failure))
      await sleep(100)
    }
  }

  async ask(method: string, path: string, body?: Buffer): Promise<Response> {
    const headers = this.#cluster.credentials
    const url = `${this.nodes[0]?.origin}${path}`
    const answer = await fetch(url, {
      method,
      headers,
      ...(body && { body: new Uint8Array(body) }),
    })
    if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`)
    return answer
  }

  get token(): Readonly<Record<string, string>> {
    return this.#cluster.credentials
  }

  async close(): Promise<void> {
    // Node writes a profile only when it ends by itself.
    for (const node of this.#cluster.running()) await node.stop()
    for (const { data } of this.nodes) await killRunner(data)
  }
}

/** Has the instance `load` make the calls. */
export async function runCalls({ port }: Running, load: Load): Promise<Loaded> {
  const answer = await fetch(`http://127.0.0.1:${port}/run`, {
    method: 'POST',
    headers: { 'Aether-Call': 'run', 'Aether-Deadline-Ms': '60000' },
    body: JSON.stringify(load),
  })
  if (!answer.ok) throw new Error(await answer.text())
  return (await answer.json()) as Loaded
}
