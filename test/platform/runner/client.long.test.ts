import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { readlink } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { Level } from 'level'
import { aroundEach, expect, test } from 'vitest'
import type { InstanceSpec, LogLine } from '../../../src/platform/runner/index.ts'
import { readLog } from '../../../src/platform/runner/logs/log-file.disk.ts'
import { receiveMessages, sendMessage } from '../../../src/platform/runner/messages.tcp.ts'
import { logDirectory, socketPath } from '../../../src/platform/runner/paths.disk.ts'
import { killRunner, startRunner } from '../../../src/platform/runner/start.process.ts'
import type { Identity } from '../../../src/platform/runner/system/family.ts'
import {
  afterThisTest,
  connectNode,
  dataDirectory,
  eventually,
  isRunning,
  SERVER,
  script,
  withCleanups,
} from './fixture.ts'

aroundEach(withCleanups)

test.concurrent('runs what is in the list on a port of its own, and ends it when it is gone from there', async () => {
  const { runner, until, seen } = await connectNode()
  runner.run([script('shop.web.1', SERVER, { health: '/' }), script('shop.web.2', SERVER)])
  const first = await until('shop.web.1', { state: 'healthy' })
  const second = await until('shop.web.2', { state: 'healthy' })
  const answer = await fetch(`http://127.0.0.1:${first.port}/`)
  expect(await answer.text()).toBe(`${first.pid}`)
  expect(second.port).not.toBe(first.port)
  runner.run([script('shop.web.2', SERVER)])
  await until('shop.web.1', undefined)
  expect(isRunning(first.pid)).toBe(false)
  expect(seen('shop.web.1').at(-1)?.state).toBe('stopping')
  expect(isRunning(second.pid)).toBe(true)
})

test.concurrent('tells a runner with an older protocol to quit, and starts a new one', async () => {
  const directory = dataDirectory()
  const received: string[] = []
  const old = createServer((socket) => {
    socket.write(`${JSON.stringify({ kind: 'state', instances: [{ id: 'a.b.1', pid: 1 }] })}\n`)
    receiveMessages(socket, ({ kind }) => {
      received.push(kind)
      old.close()
      socket.end()
    })
  })
  mkdirSync(dirname(socketPath(directory)), { recursive: true })
  await once(old.listen(socketPath(directory)), 'listening')
  const { runner, until, seen } = await connectNode(directory)
  expect([received, seen('a.b.1')]).toEqual([['quit'], []])
  runner.run([script('a.b.1', SERVER)])
  await until('a.b.1', { state: 'healthy' })
})

test.concurrent('keeps to other ports than another node on the machine, whose instance may just be restarting', async () => {
  const ports: number[] = []
  for (let node = 1; node <= 2; node++) {
    const { runner, until } = await connectNode()
    runner.run([script('shop.web.1', SERVER)])
    ports.push((await until('shop.web.1', { state: 'healthy' })).port)
    runner.run([])
    await until('shop.web.1', undefined)
  }
  expect(ports[0]).not.toBe(ports[1])
})

test.concurrent('leaves the instances alone when the node is killed, and the next node finds them', async () => {
  const directory = dataDirectory()
  const node = await nodeProcess(directory, [script('a.b.1', SERVER)])
  node.kill('SIGKILL')
  await once(node, 'exit')
  const next = await connectNode(directory)
  const [found] = next.seen('a.b.1')
  expect(found).toMatchObject({ state: 'healthy', restarts: 0 })
  next.runner.run([script('a.b.1', SERVER)])
  await next.until('a.b.1', { pid: found?.pid, state: 'healthy' })
})

test.concurrent('ends the instances with a runner that is killed, and runs them again on the same ports', async () => {
  const { runner, until, directory } = await connectNode()
  const child = `const child = require('child_process').spawn('/bin/sleep', ['1000'], { detached: true })
    console.log(child.pid);`
  runner.run([script('a.b.1', child + SERVER)])
  const before = await until('a.b.1', { state: 'healthy' })
  await eventually(() => expect(recordOf(directory).instances).toHaveLength(2))
  const { runner: own, instances: old } = recordOf(directory)
  process.kill(own.pid, 'SIGKILL')
  await until('a.b.1', undefined)
  const after = await until('a.b.1', { state: 'healthy', port: before.port, restarts: 0 })
  expect(after.pid).not.toBe(before.pid)
  await eventually(() => expect(old.filter(({ pid }) => isRunning(pid))).toEqual([]))
})

test.concurrent('restarts what has crashed on the port that it had, and tells why', async () => {
  const { runner, until, seen, output } = await connectNode()
  const crash = "console.error('no database'); process.on('SIGUSR2', () => process.exit(3));"
  runner.run([script('a.b.1', crash + SERVER)])
  const { port, pid } = await until('a.b.1', { state: 'healthy' })
  process.kill(pid, 'SIGUSR2')
  await until('a.b.1', { state: 'healthy', restarts: 1, port })
  const waiting = { state: 'waiting', reason: expect.stringMatching(/code 3$/), port }
  expect(seen('a.b.1')).toContainEqual(expect.objectContaining(waiting))
  await eventually(async () => expect(await output('a.b.1')).toBe('no database\nno database'))
})

test.concurrent('says what is missing when a program cannot start', async () => {
  const { runner, until } = await connectNode()
  runner.run([
    script('a.b.1', '', { command: '/no/java' }),
    script('a.b.2', '', { cwd: '/no/where' }),
    script('a.b.3', 'setInterval(() => {}, 1000)', { startTimeoutMs: 500 }),
  ])
  await until('a.b.1', { reason: expect.stringContaining('/no/java') })
  await until('a.b.2', { reason: expect.stringContaining('/no/where') })
  const { port } = await until('a.b.3', { state: 'waiting' })
  await until('a.b.3', { reason: expect.stringMatching(` ${port} .* 1 s$`) })
})

test.concurrent('ends all with the node when it is told to, also what has left its session', async () => {
  const { runner, until, directory, output } = await connectNode()
  const shell = 'trap "echo asked to end; exit" TERM; echo up; while :; do sleep 1 & wait; done'
  const options = "{ detached: true, stdio: 'inherit' }"
  const child = `require('child_process').spawn('/bin/sh', ['-c', '${shell}'], ${options});`
  runner.run([script('a.b.1', child + SERVER)])
  await until('a.b.1', { state: 'healthy' })
  await eventually(async () => expect(await output('a.b.1')).toBe('up'))
  await eventually(() => expect(recordOf(directory).instances.length).toBeGreaterThan(1))
  const { runner: own, instances } = recordOf(directory)
  await runner.quit()
  await eventually(() =>
    expect([own, ...instances].filter(({ pid }) => isRunning(pid))).toEqual([]),
  )
  expect(await output('a.b.1')).toContain('asked to end')
})

// `lease-renewal.test.ts` and `supervisor.test.ts` prove the leases in virtual time.
test.concurrent('ends what may not outlive its node when that is frozen, and nothing else', async () => {
  const directory = dataDirectory()
  const [single, other] = [script('a.single.1', SERVER), script('a.other.1', SERVER)]
  // It gets its short lease only now, so that a slow start does not end it.
  const leased = [{ ...single, outlivesNodeMs: 1_500 }, other]
  const node = await nodeProcess(directory, [single, other], leased)
  node.kill('SIGSTOP')
  let isCurrent = false
  const next = await connectNode(directory, { isCurrent: () => isCurrent })
  next.runner.run([single, other])
  await next.until('a.single.1', { state: 'waiting' })
  await next.until('a.other.1', { state: 'healthy', restarts: 0 })
  isCurrent = true
  await next.until('a.single.1', { state: 'healthy' })
})

test.concurrent('takes nothing of its node along, and gives nothing to its instances', async () => {
  const directory = dataDirectory()
  const database = new Level(join(directory, 'engine'))
  await database.open()
  afterThisTest(() => database.close())
  const { runner, until, output } = await connectNode(directory)
  const user = process.getuid?.() === 0 ? { uid: 54_321, gid: 54_322 } : undefined
  const look =
    'ls -l /proc/self/fd; env; umask; pwd; cat /proc/self/status; echo end; exec sleep 1000'
  runner.run([
    script('a.b.1', '', { command: '/bin/sh', args: ['-c', look], env: { A: 'b{port}' }, user }),
  ])
  await eventually(async () => expect(await output('a.b.1')).toMatch(/\nend$/))
  const { port } = await until('a.b.1', { pid: expect.any(Number) })
  const text = await output('a.b.1')
  const files = [...text.matchAll(/ (\d+) -> (\w+|\S+)/g)].map(
    ([, number, to]) => `${number} ${to}`,
  )
  expect(files).toEqual(['0 /dev/null', '1 socket', '2 socket', expect.stringMatching('^3 /proc/')])
  expect(text).toMatch(new RegExp(`\nA=b${port}\nPWD=/\n0022\n/\n`))
  expect(text).toMatch(/^NoNewPrivs:\t1$/m)
  if (user !== undefined) {
    expect(text).toMatch(/^Uid:(\t54321){4}\nGid:(\t54322){4}$/m)
    expect(text).toMatch(/^Groups:\s*$/m)
    expect(text).toMatch(/^CapInh:\t0+\nCapPrm:\t0+\nCapEff:\t0+$/m)
  }
  const { pid } = recordOf(directory).runner
  // The runner opens and closes files of /proc all the time.
  const links = readdirSync(`/proc/${pid}/fd`).map((name) => readlink(`/proc/${pid}/fd/${name}`))
  const open = (await Promise.allSettled(links)).flatMap((link) => link.value ?? [])
  expect(open).not.toEqual([])
  expect(open.filter((path) => path.includes('engine'))).toEqual([])
})

test.concurrent('kills what takes more memory than it may, with its children, and says so', async () => {
  const { runner, until } = await connectNode()
  const hog = 'const all = []; setInterval(() => all.push(Buffer.alloc(10_000_000, 1)), 5)'
  const parent = `require('child_process').spawn(process.execPath, ['-e', '${hog}']);`
  runner.run([script('a.b.1', parent + SERVER, { memoryBytes: 300 * 2 ** 20 })])
  await until('a.b.1', { state: 'waiting', reason: expect.stringContaining(' 300 MB') })
})

test.concurrent('holds up no program that floods its log, and takes no memory for it', async () => {
  const { runner, until, directory } = await connectNode()
  const flood = 'yes 0123456789012345678901234567890123456789 | head -c 100000000; echo'
  // Lines right after the flood may be dropped with it.
  const end = 'for i in $(seq 20); do echo end; sleep 0.2; done; exec sleep 99'
  runner.run([script('a.b.1', '', { command: '/bin/sh', args: ['-c', `${flood}; ${end}`] })])
  const last = async () => (await readLog(logDirectory(directory, 'a.b.1'), 30)).map(said)
  const dropped = expect.stringMatching(/^\d+ KB /)
  await eventually(async () => expect(await last()).toContainEqual(dropped))
  await eventually(async () => expect(await last()).toContain('end'))
  await until('a.b.1', { state: 'starting' })
  const status = readFileSync(`/proc/${recordOf(directory).runner.pid}/status`, 'utf8')
  expect(Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1])).toBeLessThan(250_000)
})

test.concurrent('ends all when its data directory is removed, since nobody could any more', async () => {
  const { runner, until, directory } = await connectNode()
  runner.run([script('a.b.1', SERVER)])
  const { pid } = await until('a.b.1', { state: 'healthy' })
  runner.close()
  rmSync(directory, { recursive: true })
  await eventually(() => expect(isRunning(pid)).toBe(false))
})

test.concurrent('reports a runner that is killed after its directory was removed', async () => {
  const directory = dataDirectory()
  const ended = new Promise((resolve) => startRunner(directory, resolve))
  await eventually(() => recordOf(directory))
  const { pid } = recordOf(directory).runner
  rmSync(directory, { recursive: true })
  process.kill(pid, 'SIGKILL')
  expect(await ended).toContain('SIGKILL')
})

test.concurrent('lets no second runner work for a data directory', async () => {
  const { runner, until, directory } = await connectNode()
  runner.run([script('a.b.1', SERVER)])
  const { pid } = await until('a.b.1', { state: 'healthy' })
  const ended = new Promise((resolve) => startRunner(directory, resolve))
  expect(await ended).toBeUndefined()
  await until('a.b.1', { state: 'healthy', pid, restarts: 0 })
})

test.concurrent('understands a node of another release, and works in a directory with a long path', async () => {
  const directory = join(dataDirectory(), 'd'.repeat(120))
  mkdirSync(directory)
  afterThisTest(() => killRunner(directory))
  const { runner, until } = await connectNode(directory)
  const later = { ...script('a.b.1', SERVER), isLater: true }
  runner.run([later])
  const { pid } = await until('a.b.1', { state: 'healthy' })
  const socket = connect(socketPath(directory))
  sendMessage(socket, { kind: 'later' })
  sendMessage(socket, { kind: 'run', instances: [later], isLater: true })
  await once(socket, 'data')
  socket.destroy()
  await until('a.b.1', { state: 'healthy', pid })
  await runner.quit()
})

/** A node in a process of its own. When its instances are healthy it sends `then`, and resolves. */
async function nodeProcess(
  directory: string,
  instances: readonly InstanceSpec[],
  then = instances,
) {
  const node = spawn(process.execPath, [
    '--input-type=module-typescript',
    '--eval',
    `import { Runner } from '${join(import.meta.dirname, '../../../src/platform/runner/client.driver.ts')}'
     const up = Promise.withResolvers()
     const runner = await Runner.connect({
       directory: '${directory}',
       isCurrent: () => true,
       onFailure: console.error,
       onState: (all) => all.filter(({ state }) => state === 'healthy').length === ${instances.length}
         && up.resolve(),
     })
     runner.run(${JSON.stringify(instances)})
     await up.promise
     runner.run(${JSON.stringify(then)})
     console.log('up')`,
  ])
  afterThisTest(() => node.kill('SIGKILL'))
  await once(node.stdout, 'data')
  return node
}

function recordOf(directory: string): { runner: Identity; instances: Identity[] } {
  return JSON.parse(readFileSync(join(directory, 'runner/processes.json'), 'utf8'))
}

function said({ text }: LogLine): string {
  return text
}
