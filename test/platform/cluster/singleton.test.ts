/** Leases with real processes. `../singleton.slow.test.ts` has all other faults, in virtual time. */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { isRunning } from '../runner/fixture.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()

async function running(name: string, main: string, settings: string): Promise<void> {
  await site.store(name, '1', `${main}\nexport default { fetch: () => new Response('') }`)
  onTestFinished(() => site.delete(name))
  const slice = `[slices."com.acme:${name}:1"]\nmemory = "128MB"\n${settings}`
  const { exitCode, stderr } = await site.apply(name, slice)
  expect(exitCode, stderr).toBe(0)
}

/** A file to which each process of the singleton writes its number, twenty times a second. */
function sharedFile(): string {
  const shared = join(site.directory, 'shared')
  mkdirSync(shared, { recursive: true })
  chmodSync(shared, 0o777)
  const notes = join(shared, 'notes')
  // It has another user on each node.
  writeFileSync(notes, '')
  chmodSync(notes, 0o666)
  return notes
}

test('a singleton whose node is cut off ends there before it starts elsewhere', async () => {
  const notes = sharedFile()
  const job = `import { appendFileSync } from 'node:fs'
    const note = () => appendFileSync('${notes}', process.pid + '\\n')
    note()
    setInterval(note, 50)
    process.on('SIGTERM', () => {})`
  await running('job', job, 'singleton = true')
  const [{ node: home }] = await site.healthy('job')
  const others = NODES.filter((id) => id !== home)
  for (const peer of others) site.arena.proxy.setBoth(home, peer, { kind: 'cut' })
  await site.movedFrom(home, 'job', 1)
  await site.restore()
  const [{ node, pid }] = await site.healthy('job', home)
  expect(node).not.toBe(home)

  // No process has written after the next one began to.
  const lines = readFileSync(notes, 'utf8').trim().split('\n').map(Number)
  const turns = lines.filter((line, at) => line !== lines[at - 1])
  expect(turns).toEqual([...new Set(lines)])
  expect(turns.length).toBeGreaterThan(1)
  expect(turns.slice(0, turns.indexOf(pid)).filter(isRunning)).toEqual([])
})

test('a singleton whose node is stopped gets its stop_timeout before it starts elsewhere', async () => {
  const notes = sharedFile()
  // Only the first process is slow to stop: slower than its lease, and than the default timeout.
  const job = `import { appendFileSync, readFileSync } from 'node:fs'
    const note = (text) => appendFileSync('${notes}', text + '\\n')
    const finish = () => { note('finished'); process.exit() }
    const delayMs = readFileSync('${notes}').length === 0 ? 12_000 : 0
    const stop = () => setTimeout(finish, delayMs)
    note('started')
    // Node drops a pending signal when its last listener is removed, so this one must stay.
    process.on('SIGTERM', stop)
    const others = () => process.listeners('SIGTERM').filter((listener) => listener !== stop)
    setInterval(() => others().forEach((listener) => process.off('SIGTERM', listener)), 50)`
  await running('slow', job, 'singleton = true\nstop_timeout = "1m"')
  const [{ node: home }] = await site.healthy('slow')
  const node = site.arena.node(home)
  process.kill(node.pid, 'SIGINT')
  await until(() => !node.isRunning)
  await site.movedFrom(home, 'slow', 1)
  expect(readFileSync(notes, 'utf8')).toMatch(/^started\nfinished\nstarted\n/)
})
