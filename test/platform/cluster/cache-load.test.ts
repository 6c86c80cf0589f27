/** Caches on three nodes under the load of `redis-benchmark`, while each node is killed once. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { beforeAll, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { RawClient } from '../../cache/redis/place.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { isInstalled } from '../../system/clients/maven.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const MANUAL = readFileSync(join(import.meta.dirname, '../../../docs/platform/caching.md'), 'utf8')

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const hasLoad = isRequired || isInstalled('redis-benchmark', '--version')

const site = sharedSite()

beforeAll(async () => {
  // With the usual settings, a job that was added in the last moment may be lost.
  const [settings] = /\[caches\.1\][^`]+/.exec(MANUAL.slice(MANUAL.indexOf('## Persistent caches')))
  expect(await site.run(['infra', 'install', 'caching'])).toMatchObject({ exitCode: 0 })
  const applied = await site.apply('cached', `requires = ["caching"]\n[slices]\n${settings}`)
  expect(applied).toMatchObject({ exitCode: 0 })
  const client = new Redis(connectionTo('n1')).on('error', () => {})
  await until(async () => (await client.info('memory').catch(String)).includes('noeviction'))
  client.disconnect()
})

function connectionTo(id: string) {
  const port = site.arena.node(id).httpPort + 10_000
  const password = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const login = { username: 'cached', password }
  return { host: '127.0.0.1', port, ...login, db: 1, maxRetriesPerRequest: null }
}

/** Runs the benchmark until the test ends: in bursts, or in the search up to its first error. */
function load(id: string): void {
  const { port, username, password } = connectionTo(id)
  const args = `-p ${port} --user ${username} -a ${password} -t set,get -c 10 -r 10000 -q`
  let isOver = false
  let child: ChildProcess
  const running = (async () => {
    for (; !isOver; await sleep(rounds(2_000, 500))) {
      const length = rounds('-n 500', '-l')
      child = spawn('redis-benchmark', `${args} ${length}`.split(' '), { stdio: 'ignore' })
      await once(child, 'exit')
    }
  })()
  onTestFinished(() => {
    isOver = true
    child.kill()
    return running
  })
}

/** A connection that uses a cache with three copies. */
async function open(id: string, name: string, writeQuorum: number): Promise<RawClient> {
  const { host, port, username, password } = connectionTo(id)
  const given = [name, JSON.stringify({ replicas: 3, writeQuorum }), 'com.acme:shop', '1']
  let client: RawClient | undefined
  await until(async () => {
    client?.socket.destroy()
    client = new RawClient(connect(port, host))
    if ((await client.ask('auth', username, password)) !== '+OK') return false
    return (await client.ask('aether.open', ...given)) === '+OK'
  })
  await client.ask('select', name)
  return client
}

test('no answered write is lost, and BullMQ does every job', async () => {
  const written: string[] = []
  const done = new Set<unknown>()
  const errors: string[] = []
  const note = ({ message }: Error) => errors.push(message)
  onTestFailed(() => console.error(errors.slice(0, 20).join('\n')))
  let jobs = 0
  const goOn = () => {
    const [writesGoal, jobsGoal] = [written.length + rounds(200, 500), jobs + rounds(50, 200)]
    return until(() => written.length >= writesGoal && jobs >= jobsGoal)
  }
  if (hasLoad) for (const id of NODES) load(id)
  for (const [at, victim] of NODES.entries()) {
    // This is answered when all three have everything.
    const all = await open(victim, 'everywhere', 3)
    await until(async () => (await all.ask('set', 'a', '1')) === '+OK')
    all.socket.destroy()
    const other = NODES[(at + 1) % NODES.length]
    const client = await open(other, 'orders', 2)
    const connection = connectionTo(other)
    const queue = new Queue('orders', { connection }).on('error', note)
    // A job stalls each time that the reply which hands it out is lost.
    const stalling = { stalledInterval: 2_000, lockDuration: 2_000, maxStalledCount: 10 }
    const options = { connection, concurrency: 5, ...stalling }
    const worker = new Worker('orders', async (job) => done.add(job.data.order), options)
    worker.on('error', note)

    let isOver = false
    const write = async () => {
      for (let count = 0; !isOver; count++) {
        const key = `${victim}-${count}`
        const answer = await client.ask('set', key, key)
        if (answer === '+OK') written.push(key)
        else expect(answer).toMatch(/^-(UNKNOWN|TRYAGAIN)/)
      }
    }
    const addJobs = async () => {
      // Its id makes an order one job, however often it is added.
      const add = () => queue.add('order', { order: jobs }, { jobId: `order-${jobs}` })
      for (let isAdded = false; !(isOver && isAdded); jobs += Number(isAdded)) {
        isAdded = await add().then(Boolean, () => false)
      }
    }
    const fail = async () => {
      try {
        await goOn()
        await site.switchOff(victim)
        await goOn()
      } finally {
        isOver = true
      }
    }
    await Promise.all([write(), addJobs(), fail()])

    for (const key of written) expect(await client.ask('get', key)).toBe(`$${key.length} ${key}`)
    await expect.poll(() => done.size, { timeout: 120_000 }).toBe(jobs)
    client.socket.destroy()
    await worker.close()
    await queue.close()
    await site.arena.start()
  }
})
