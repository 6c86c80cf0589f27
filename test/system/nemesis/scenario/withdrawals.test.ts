/** Deletes, blocks and revocations hold on every node, whatever has happened to it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../../sim/random.ts'
import { Arena } from '../arena.ts'
import { SmallDisk } from '../small-disk.ts'
import { perform } from '../stage.ts'
import { WithdrawalLoad } from '../withdrawal-load.ts'

const FOUNDERS = ['n1', 'n2', 'n3']
const STEPS = ['bridge', 'pause', 'kill', 'isolate', 'one-way', 'full-disk', 'delay'] as const
const JAR = '/repository/releases/org/full/app/1.0/app-1.0.jar'

async function send(arena: Arena, id: string, method: string, path: string, body?: string) {
  const options = { method, body, timeoutMs: 30_000 }
  const type = path.startsWith('/api/') && { 'Content-Type': 'application/json' }
  const headers = { ...arena.cluster.credentials, ...type }
  return (await sendRequest(arena.node(id).origin + path, { ...options, headers })).status
}

const statuses = (arena: Arena, path: string) =>
  Promise.all(FOUNDERS.map((id) => send(arena, id, 'GET', path)))

async function release(arena: Arena): Promise<void> {
  expect(await send(arena, 'n1', 'PUT', JAR, 'old')).toBe(201)
  const metadata =
    '<metadata><versioning><versions><version>1.0</version></versions></versioning></metadata>'
  const path = '/repository/releases/org/full/app/maven-metadata.xml'
  expect(await send(arena, 'n1', 'PUT', path, metadata)).toBeLessThan(300)
  expect(await statuses(arena, JAR)).toEqual([200, 200, 200])
}

test('no node gives an old answer under faults', { timeout: 300_000 }, async () => {
  const arena = await Arena.open({ seed: SEED, founders: FOUNDERS, withSmallDisk: true })
  onTestFinished(() => arena.close())
  await arena.start()
  const random = new Random(SEED)
  const load = new WithdrawalLoad({
    random: random.split('load'),
    nodes: () => arena.nodes(),
    credentials: () => arena.cluster.credentials,
  })
  load.start()
  for (const kind of STEPS) {
    await sleep(3_000)
    await perform(arena, { kind, seed: random.int(1, 2 ** 31), holdMs: 6_000 })
    await arena.start()
  }
  await load.stop()
  expect(load.faults).toEqual([])
  expect(load.outcomes.reads).toBeGreaterThan(1_000)
  expect(arena.crashes()).toEqual([])
})

test.for([2, 3])(
  'with %d full disks, downloads go on and a purge holds',
  async (count, context) => {
    const arena = await Arena.open({ seed: SEED, founders: FOUNDERS })
    const disks = FOUNDERS.slice(-count).map((id) => SmallDisk.mount(arena.node(id).data))
    onTestFinished(async () => {
      await arena.cluster.close()
      for (const disk of disks) disk?.unmount()
      await arena.close()
    })
    if (disks.includes(undefined)) return context.skip('this user may not mount a small disk')
    await arena.start()
    await release(arena)
    // Below the node's reserve of 96 MiB, of which deletes may use a quarter.
    for (const disk of disks) disk.fill(88 * 1_024 ** 2)
    const upload = () =>
      send(arena, 'n3', 'PUT', `/repository/releases/notes/${Date.now()}`, 'x'.repeat(500_000))
    await expect.poll(upload, { timeout: 30_000 }).toBe(507)
    // A change that cannot be stored must not cost the nodes their leases.
    void send(arena, 'n1', 'PUT', '/api/v1/control/user/key', 'value').catch(() => {})
    for (let seconds = 0; seconds < 8; seconds++) {
      expect(await statuses(arena, JAR)).toEqual([200, 200, 200])
      await sleep(1_000)
    }
    expect(await statuses(arena, '/health/ready')).toEqual([200, 200, 200])
    const purge = JSON.stringify({ target: 'org.full:app:1.0', purge: true, force: true })
    expect(await send(arena, 'n1', 'POST', '/api/v1/services/artifact-repo/delete', purge)).toBe(
      200,
    )
    expect(await statuses(arena, JAR)).toEqual([404, 404, 404])
  },
)

test('an isolated node refuses builds, and still tells its operator why', async () => {
  const arena = await Arena.open({ seed: SEED, founders: FOUNDERS })
  onTestFinished(() => arena.close())
  await arena.start()
  await release(arena)
  for (const id of ['n1', 'n2']) arena.proxy.setBoth('n3', id, { kind: 'cut' })
  await expect.poll(() => send(arena, 'n3', 'GET', JAR), { timeout: 20_000 }).toBe(503)
  for (const path of ['/api/v1/tokens', '/health/ready', '/metrics/../repository/releases/']) {
    expect(await send(arena, 'n3', 'GET', path), path).toBe(503)
  }
  for (const path of ['status', 'cluster', 'diagnostics', 'me']) {
    expect(await send(arena, 'n3', 'GET', `/api/v1/${path}`), path).toBe(200)
  }
  expect(await send(arena, 'n3', 'GET', '/metrics')).toBe(200)
  arena.proxy.heal()
  await arena.node('n3').ready()
  expect(await send(arena, 'n3', 'GET', JAR)).toBe(200)
})
