/** Queues and streams on three real nodes that are killed, restarted and restored. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { UNREACHABLE } from '../../../src/messaging/peers.http.ts'
import { NOT_OWNER } from '../../../src/messaging/refusal.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { postMessaging } from '../../support/fixture/messaging.ts'
import { freePort } from '../../support/fixture/port.ts'
import { NODES, Site, until } from './site.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Ownership moves after a process has started, and the metrics follow up to two seconds later. */
const OWNER_STABLE_MS = 5_000

class MessagingSite extends Site {
  readonly ports = new Map<string, number>()

  begin(nodes: readonly string[]): Promise<void> {
    return this.start(nodes, undefined, async (id) => {
      this.ports.set(id, await freePort())
      return `[services.messaging]\nport = ${this.ports.get(id)}\n`
    })
  }

  /** A node that is gone gives the status 0. */
  post(at: string, path: string, body = {}) {
    const token = this.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
    const address = `127.0.0.1:${this.ports.get(at)}`
    return postMessaging(address, `shop:${token}`, path, body).catch(() => ({ status: 0 }))
  }

  async serves(): Promise<void> {
    for (const at of this.ports.keys()) {
      await until(async () => (await this.post(at, '/list')).status === 200)
    }
  }

  /** Waits until the same node has reported the lag of `shop` for a while, and returns that node. */
  async owner(): Promise<string> {
    let owners: string[] = []
    let sinceMs = 0
    await until(async () => {
      const headers = this.arena.cluster.credentials
      const pages = await Promise.all(
        NODES.map((id) => sendRequest(`${this.arena.node(id).origin}/metrics`, { headers })),
      )
      const found = NODES.filter((_, at) => pages[at].body.includes('"shop",figure="lag_messages"'))
      if (found.join() !== owners.join()) sinceMs = performance.now()
      owners = found
      return owners.length === 1 && performance.now() - sinceMs > OWNER_STABLE_MS
    })
    return owners[0]
  }

  async values(at: string, stream: string): Promise<string[]> {
    const values: string[] = []
    for (let from = 0; ;) {
      const read = await this.post(at, `/streams/${stream}/read`, { from, max: 1_000 })
      if (read.messages.length === 0) return values
      values.push(...read.messages.map(({ value }) => value.trim()))
      from = read.nextOffset
    }
  }
}

const site = new MessagingSite()

beforeAll(async () => {
  await site.begin(NODES)
  await site.run(['infra', 'install', 'messaging'])
  expect(await site.apply('shop', 'requires = ["messaging"]\n[slices]')).toMatchObject({
    exitCode: 0,
  })
})
beforeEach(async () => {
  await site.restore()
  await site.serves()
})
afterAll(() => site.close())

/** Sends numbers to a stream and a queue, one at a time, and works off the queue. */
function startTraffic(at: string, name: string) {
  const traffic = { confirmed: [], queued: [], handled: new Set(), longestPauseMs: 0, end }
  let isEnded = false
  async function produce(path: string, confirmed: string[]): Promise<void> {
    let lastMs = performance.now()
    for (let number = 0; !isEnded; number++) {
      const { status } = await site.post(at, path, { messages: [{ value: `${number}` }] })
      if (status === 200) {
        confirmed.push(`${number}`)
        traffic.longestPauseMs = Math.max(traffic.longestPauseMs, performance.now() - lastMs)
        lastMs = performance.now()
      }
      await sleep(20)
    }
  }
  async function work(): Promise<void> {
    const request = { waitMs: 200, ackTimeoutMs: 1_000, backoffMs: 0, maxAttempts: 100 }
    const { messages = [] } = await site.post(at, `/queues/${name}/receive`, request)
    for (const { value } of messages) traffic.handled.add(value)
    await site.post(at, `/queues/${name}/ack`, { receipts: messages.map((it) => it.receipt) })
  }
  const running = Promise.all([
    produce(`/streams/${name}/append`, traffic.confirmed),
    produce(`/queues/${name}/send`, traffic.queued),
    until(() => work().then(() => isEnded)),
  ])
  async function end(): Promise<void> {
    isEnded = true
    await running
    await until(() => work().then(() => traffic.queued.every((it) => traffic.handled.has(it))))
  }
  return traffic
}

const FAULTS = {
  'loses its power': (id: string) => site.switchOff(id),
  'is killed without the service': (id: string) => site.arena.node(id).kill(),
  'stops as planned': (id: string) => site.arena.node(id).stop(),
}

async function survive(fault: keyof typeof FAULTS): Promise<void> {
  const owner = await site.owner()
  const survivor = NODES.find((id) => id !== owner)
  const at = fault === 'loses its power' ? survivor : owner
  const name = fault.replaceAll(' ', '-')
  const traffic = startTraffic(at, name)
  const goesOn = async () => {
    const before = traffic.confirmed.length
    await until(() => traffic.confirmed.length > before + 20)
  }
  await goesOn()
  await FAULTS[fault](owner)
  await goesOn()
  const pauseMs = traffic.longestPauseMs
  await site.restore()
  await site.serves()
  await goesOn()
  await traffic.end()
  process.stdout.write(`${fault}: writes paused for ${Math.round(pauseMs)} ms\n`)

  const stored = await site.values(owner, name)
  const confirmed = new Set(traffic.confirmed)
  expect(stored.filter((value) => confirmed.has(value))).toEqual(traffic.confirmed)
  expect(stored).toEqual([...new Set(stored)].sort((a, b) => a - b))
}

test('nothing confirmed is lost when the owner loses its power', () => survive('loses its power'))

test.each(['is killed without the service', 'stops as planned'] as const)(
  'the clients of a node that %s go on through the others',
  survive,
)

test('an owner that cannot reach the map says so in the status, until it serves again', async () => {
  const owner = await site.owner()
  const append = () => site.post(owner, '/streams/alone/append', { messages: [{ value: 'a' }] })
  const outages = async () => {
    const { stdout } = await site.run(['cluster', 'status', '--json'], { at: owner })
    return JSON.parse(stdout).serviceOutages ?? []
  }
  const delayed = { service: 'messaging', node: owner, reason: expect.stringContaining(' shop: ') }
  expect((await append()).status).toBe(200)
  for (const id of NODES.filter((it) => it !== owner)) await site.arena.node(id).kill()
  const appending = append()
  await expect.poll(outages, { timeout: 120_000, interval: 200 }).toContainEqual(delayed)
  await site.restore()
  await appending
  await until(async () => (await append()).status === 200)
  await until(async () => (await outages()).every(({ reason }) => !reason.includes(' shop: ')))
})

test('a slice answers requests with the variables that the platform sets', async () => {
  const cwd = join(site.directory, 'pricing')
  mkdirSync(join(cwd, 'node_modules'), { recursive: true })
  symlinkSync(ROOT, join(cwd, 'node_modules/aether'))
  const manifest = { name: 'pricing', version: '1.0.0', aether: { group: 'com.acme' } }
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
  const source = `import { defineSlice } from 'aether/slice'
    import { queue } from 'aether/slice/messaging'
    export const slice = defineSlice({
      async start() {
        await queue<number, number>('shop.prices').respond((count) => count * 120)
      },
    })`
  writeFileSync(join(cwd, 'slice.ts'), source)
  for (const command of ['slice build', 'deploy pricing-1.0.0.jar']) {
    expect(await site.run(command.split(' '), { cwd })).toMatchObject({ exitCode: 0 })
  }
  const requires = 'requires = ["messaging"]\n[slices]'
  await site.apply('shop', `${requires}\n[services.messaging]\nshare = "prices:pricing"`)
  await site.apply('pricing', `${requires}\n"com.acme:pricing:1.0.0" = 2`)
  for (const at of NODES) {
    const request = { message: { value: '3' }, timeoutMs: 60_000 }
    const { message } = await site.post(at, '/queues/prices/request', request)
    expect(message).toMatchObject({ value: '360' })
  }
  await site.delete('pricing')
})

test('a backup has the segments, the tails, the offsets and the queues', async () => {
  const values = Array.from({ length: 12 }, (_, at) => `${at}`)
  const succeed = async (path: string, body: object) => {
    // The topics may be returning to a node that another test has killed. A 503 has no effect.
    await until(async () => {
      const { status, detail } = await site.post('n1', path, body)
      const isMoving = [NOT_OWNER, UNREACHABLE].some(({ error }) => error.detail === detail)
      expect(status, detail).toBe(isMoving ? 503 : 200)
      return status === 200
    })
  }
  for (const value of values) {
    await succeed('/streams/kept/append', { messages: [{ value: value.padEnd(900_000) }] })
  }
  await succeed('/streams/kept/groups/g/seek', { to: 5 })
  await succeed('/queues/kept/send', { messages: [{ value: 'done' }, { value: 'waits' }] })
  await succeed('/queues/kept/receive', { max: 1, delivery: 'at-most-once' })

  const backup = [join(site.directory, 'backup'), '--key', join(site.directory, 'backup.key')]
  expect(await site.run(['backup', 'create', ...backup])).toMatchObject({ exitCode: 0 })
  const restored = new MessagingSite()
  await restored.begin(['n1'])
  onTestFinished(() => restored.close())
  expect(await restored.run(['backup', 'restore', '--take-over', ...backup])).toMatchObject({
    exitCode: 0,
  })
  await restored.serves()
  expect(await restored.values('n1', 'kept')).toEqual(values)
  const firstOf = async (path: string) => (await restored.post('n1', path)).messages[0].value.trim()
  expect(await firstOf('/streams/kept/groups/g/receive')).toBe('5')
  expect(await firstOf('/queues/kept/receive')).toBe('waits')
})
