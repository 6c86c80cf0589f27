/** A singleton on three nodes whose network and processes fail: two of it never run at once, and in the end one does. */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { NODES, Site, until } from './site.ts'

let site: Site
/** Each process of it writes its number and the time there, twenty times a second. */
let notes: string

beforeAll(async () => {
  site = await Site.open()
  const shared = join(site.directory, 'shared')
  mkdirSync(shared)
  chmodSync(shared, 0o777)
  notes = join(shared, 'notes')
  // It has another user on each node.
  writeFileSync(notes, '')
  chmodSync(notes, 0o666)
  await site.store(
    'job',
    '1',
    `import { appendFileSync } from 'node:fs'
    const note = () => appendFileSync('${notes}', process.pid + ' ' + Date.now() + '\\n')
    note()
    setInterval(note, 50)
    process.on('SIGTERM', () => {})
    export default { fetch: () => new Response('') }`,
  )
  const file = join(site.directory, 'job.toml')
  writeFileSync(
    file,
    '[blueprint]\nmin_healthy_time = 0\nname = "job"\n[slices."com.acme:job:1"]\nsingleton = true\nmemory = "128MB"\n',
  )
  expect(await site.run(['blueprint', 'apply', file])).toMatchObject({ exitCode: 0 })
  await site.store('web', '1', "export default { fetch: () => new Response('') }")
  const other = join(site.directory, 'web.toml')
  writeFileSync(
    other,
    '[blueprint]\nmin_healthy_time = 0\nname = "web"\n[slices."com.acme:web:1"]\ninstances = 3\nmemory = "128MB"\n',
  )
  expect(await site.run(['blueprint', 'apply', other])).toMatchObject({ exitCode: 0 })
})

afterAll(() => site.close())

/** Where it runs, and another node. */
let home = ''
let other = ''

beforeEach(async () => {
  const healthy = async () =>
    (await site.status('job')).instances.find(({ state }) => state === 'healthy')
  await until(async () => (await healthy()) !== undefined)
  home = (await healthy())?.node ?? ''
  other = NODES.find((id) => id !== home) ?? ''
})

type Run = { readonly pid: string; readonly fromMs: number; untilMs: number }

/** Every process that there was, by its first note. */
function runs(): readonly Run[] {
  const found = new Map<string, Run>()
  for (const line of readFileSync(notes, 'utf8').trim().split('\n')) {
    const [pid = '', time] = line.split(' ')
    const run = found.get(pid) ?? { pid, fromMs: Number(time), untilMs: 0 }
    run.untilMs = Number(time)
    found.set(pid, run)
  }
  return [...found.values()]
}

function expectOneAtATime(): void {
  const all = runs()
  const overlaps = all.filter(({ fromMs }, at) => fromMs <= (all[at - 1]?.untilMs ?? 0))
  const gaps = all.map(({ fromMs }, at) => fromMs - (all[at - 1]?.untilMs ?? fromMs))
  console.log(`between one and the next: ${gaps.slice(1).join(', ')} ms`)
  expect(overlaps).toEqual([])
}

/** One that has started after now is still there. */
async function untilStarted(count: number): Promise<void> {
  await until(() => runs().length > count && Date.now() - (runs().at(-1)?.untilMs ?? 0) < 500)
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

function isolate(id: string): void {
  for (const peer of NODES) {
    if (peer !== id) site.arena.proxy.setBoth(id, peer, { kind: 'cut' })
  }
}

test('its node is cut off: it ends there before it starts elsewhere', async () => {
  const { length } = runs()
  isolate(home)
  await untilStarted(length)
  const status = await site.status('job', other)
  expect(status.instances.find(({ state }) => state !== 'lost')?.node).not.toBe(home)
  site.arena.proxy.heal()
  await sleep(3_000)
  expectOneAtATime()
  expect(runs()).toHaveLength(length + 1)
})

test('the cut is over before others take over: it starts again where it was', async () => {
  const { length } = runs()
  isolate(home)
  // Not when it has been silent for a while: on a busy machine it may just be slow.
  await until(() => !isRunning(Number(runs().at(-1)?.pid)))
  site.arena.proxy.heal()
  await untilStarted(length)
  expectOneAtATime()
})

test('its node is frozen: it ends though nobody tells it to, and the node comes back to nothing', async () => {
  const { length } = runs()
  site.arena.node(home).pause()
  await untilStarted(length)
  site.arena.node(home).resume()
  await sleep(3_000)
  expectOneAtATime()
  expect(runs()).toHaveLength(length + 1)
})

test('its node gets its answers late: it ends, and what is no singleton goes on', async () => {
  const { length } = runs()
  const before = await site.processes('web')
  expect(Object.keys(before)).toHaveLength(3)
  for (const peer of NODES) {
    if (peer === home) continue
    site.arena.proxy.setBoth(home, peer, { kind: 'delay', minMs: 700, maxMs: 800 })
  }
  await until(() => !isRunning(Number(runs().at(-1)?.pid)))
  // Longer than any lease.
  await sleep(30_000)
  const pids = Object.values(before).map((process) => Number.parseInt(process, 10))
  expect(pids.filter((pid) => !isRunning(pid))).toEqual([])
  const deleted = await site.run(['blueprint', 'delete', 'web'], { at: other })
  expect(deleted).toMatchObject({ exitCode: 0, stderr: '' })
  site.arena.proxy.heal()
  await until(() => pids.every((pid) => !isRunning(pid)))
  await untilStarted(length)
  expectOneAtATime()
})
