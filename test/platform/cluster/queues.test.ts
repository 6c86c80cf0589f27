/** A queue of BullMQ in the caches of three nodes, which die one after the other. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Queue, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NODES, Site, until } from './site.ts'

const MANUAL = readFileSync(join(import.meta.dirname, '../../../docs/platform/caching.md'), 'utf8')

let site: Site

function connectionTo(node: string) {
  const port = Number(new URL(site.arena.node(node).origin).port) + 10_000
  const password = site.arena.cluster.credentials['Authorization']?.replace('Bearer ', '')
  return {
    host: '127.0.0.1',
    port,
    username: 'cached',
    password,
    db: 1,
    maxRetriesPerRequest: null,
  }
}

beforeAll(async () => {
  site = await Site.open()
  // With the usual settings, a job that was added in the last moment may be lost.
  const [settings] = /\[caches\.1\][^`]+/.exec(MANUAL.slice(MANUAL.indexOf('## Persistent caches')))
  const blueprint = `[blueprint]\nname = "cached"\nrequires = ["caching"]\n[slices]\n${settings}`
  writeFileSync(join(site.directory, 'cached.toml'), blueprint)
  for (const command of ['infra install caching', 'blueprint apply cached.toml']) {
    const { exitCode, stderr } = await site.run(command.split(' '))
    expect(exitCode, stderr).toBe(0)
  }
  const client = new Redis(connectionTo('n1')).on('error', () => {})
  await until(async () => (await client.info('memory').catch(String)).includes('noeviction'))
  client.disconnect()
})

afterAll(() => site?.close())

test('every job is done while nodes die', async () => {
  const done = new Set<unknown>()
  const errors: string[] = []
  const note = ({ message }: Error) => errors.push(message)
  let count = 0
  for (const [at, victim] of NODES.entries()) {
    const connection = connectionTo(NODES[(at + 1) % NODES.length] as string)
    const queue = new Queue('orders', { connection })
    // A job stalls each time that the reply which hands it out is lost.
    const stalling = { stalledInterval: 2_000, lockDuration: 2_000, maxStalledCount: 10 }
    const options = { connection, concurrency: 5, ...stalling }
    const worker = new Worker('orders', async (job) => done.add(job.data.order), options)
    queue.on('error', note)
    worker.on('error', note)
    const wanted = count + 300
    let ending: Promise<void> | undefined
    while (count < wanted) {
      if (count === wanted - 200) ending ??= site.switchOff(victim)
      // Its id makes an order one job, however often it is added.
      const added = await queue.add('order', { order: count }, { jobId: `order-${count}` }).then(
        () => true,
        () => false,
      )
      if (added) count++
    }
    await ending
    await until(async () => done.size === count)
    await worker.close()
    await queue.close()
    await site.arena.start()
  }
  expect(done.size, errors.slice(0, 20).join('\n')).toBe(900)
})
