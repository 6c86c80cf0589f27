/** Instances on three nodes call each other while nodes are killed, paused and restarted. */
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()

/** Each execution leaves an entry of its own, so that a second one is noticed. */
const LEDGER = `
  import { defineMethod, defineSlice } from 'aether/slice'
  import * as z from 'zod/mini'
  let entries
  export const slice = defineSlice({
    methods: {
      add: defineMethod(z.object({ id: z.string() }), async ({ id }) => {
        await entries.set(id + '/' + crypto.randomUUID(), { by: process.pid })
        return id
      }),
      all: defineMethod(z.any(), async () => {
        const keys = []
        for await (const { key } of entries.list()) keys.push(key.split('/')[0])
        return keys
      }),
      time: defineMethod(z.any(), async () => Date.now(), { idempotent: true }),
    },
    start(context) { entries = context.map('entries') },
  })`

const FRONT = `
  import { defineMethod, defineSlice } from 'aether/slice'
  import * as z from 'zod/mini'
  let ledger
  export const slice = defineSlice({
    methods: {
      order: defineMethod(z.object({ id: z.string() }), (order) => ledger.add(order)),
      time: defineMethod(z.any(), () => ledger.time(0), { idempotent: true }),
    },
    start(context) { ledger = context.service('ledger') },
  })`

beforeAll(async () => {
  await site.store('ledger', '1', await bundledSlice(LEDGER))
  await site.store('front', '1', await bundledSlice(FRONT))
  const file = join(site.directory, 'calls.toml')
  // Each node has a front, whose calls go to another node as soon as its ledger is missing.
  const front = `{ instances = ${rounds(3, 16)}, memory = "96MB" }`
  const slices = `"com.acme:ledger:1" = 4\n"com.acme:front:1" = ${front}\n`
  writeFileSync(file, `[blueprint]\nmin_healthy_time = 0\nname = "calls"\n[slices]\n${slices}`)
  const applied = await site.run(['blueprint', 'apply', file])
  if (applied.exitCode !== 0) throw new Error(applied.stderr)
})

beforeEach(async () => {
  await site.healthy('calls')
})

type Called = { readonly status: number; readonly body: string }

function call(at: string, method: string, input: object): Promise<Called> {
  return sendRequest(`${site.arena.node(at).origin}/api/v1/call/${method}`, {
    method: 'POST',
    headers: site.arena.cluster.credentials,
    body: JSON.stringify(input),
    timeoutMs: 15_000,
  }).catch((cause: Error) => ({ status: 0, body: cause.message }))
}

test('nothing acknowledged is lost, and nothing is done twice, while nodes fail', async () => {
  const acknowledged: string[] = []
  const failures = new Map<string, number>()
  let isOver = false
  const clients = NODES.flatMap((at) => Array(rounds(1, 3)).fill(at)).map(async (at) => {
    while (!isOver) {
      const id = randomUUID()
      const { status, body } = await call(at, 'front/order', { id })
      if (status === 200) acknowledged.push(id)
      else {
        const kind = status === 0 ? 'no connection' : `${JSON.parse(body).kind}`
        failures.set(kind, (failures.get(kind) ?? 0) + 1)
      }
      await sleep(status === 200 ? 5 : 50)
    }
  })
  const goOn = () => {
    const goal = acknowledged.length + rounds(30, 100)
    return until(() => acknowledged.length >= goal)
  }
  const isDown = (id: string) => (status) =>
    status.members.some((member) => member.id === id && member.state === 'down')
  onTestFinished(() => {
    isOver = true
  })
  await goOn()
  for (const [id, fail] of [
    ['n2', 'kill'],
    ['n3', 'pause'],
    ['n1', 'stop'],
  ]) {
    await site.arena.node(id)[fail]()
    await site.arena.until(
      NODES.find((other) => other !== id),
      isDown(id),
    )
    // Calls go on all the time, on the other nodes.
    await goOn()
    await site.restore()
    await goOn()
  }
  isOver = true
  await Promise.all(clients)
  await until(async () => (await call('n1', 'ledger/all', {})).status === 200)
  const done: string[] = JSON.parse((await call('n1', 'ledger/all', {})).body)
  const times = new Map<string, number>()
  for (const id of done) times.set(id, (times.get(id) ?? 0) + 1)
  console.log(`${acknowledged.length} acknowledged, ${done.length} done, failed:`, failures)
  expect(acknowledged.filter((id) => !times.has(id))).toEqual([])
  expect([...times].filter(([, count]) => count > 1)).toEqual([])
  expect(failures.get('unknown')).toBeUndefined()
})

test('an idempotent method is called again when its answer was lost', async () => {
  const { instances } = await site.status('calls')
  const ledgers = instances.filter(({ slice }) => slice === 'ledger')
  const results: Called[] = []
  let isOver = false
  const clients = NODES.map(async (at) => {
    while (!isOver) results.push(await call(at, 'front/time', {}))
  })
  onTestFinished(() => {
    isOver = true
  })
  const goOn = () => {
    const goal = results.length + 50
    return until(() => results.length >= goal)
  }
  for (const { pid } of ledgers.slice(0, 3)) {
    await goOn()
    process.kill(pid, 'SIGKILL')
  }
  await goOn()
  isOver = true
  await Promise.all(clients)
  expect(results.filter(({ status }) => status !== 200)).toEqual([])
})
