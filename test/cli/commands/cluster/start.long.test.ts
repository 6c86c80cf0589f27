import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import type { ClusterStatus } from '../../../../src/cluster/membership/index.ts'
import { Client } from '../../../maven/protocol/client.ts'
import { newTokenIn } from '../../../support/fixture/admin-token.ts'
import { cleanEnvironment, WITHOUT_TOKENS } from '../../../support/fixture/environment.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { temporaryDirectory as directoryOfFile } from '../../../support/fixture/server.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

describe('a trial of three nodes', { shuffle: false }, () => {
  let data: string
  let port: number
  let trial: Trial
  let token: string

  beforeAll(async () => {
    data = join(directoryOfFile(), 'trial')
    port = await freePort(HTTP_TO_CLUSTER + 3)
    trial = await startTrial(['--nodes', '3', '--port', `${port}`, '--data', data])
    token = newTokenIn(trial.stdout())
  }, START_MS)

  afterAll(() => stop())

  async function stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    trial.child.kill(signal)
    return trial.ended
  }

  test('is up when all nodes are, and shows where they are but not the token', () => {
    const out = trial.stdout()
    expect(out).toMatch(/^3\b.*\b3\b/)
    for (const at of [0, 1, 2]) expect(out).toContain(`n${at + 1}  http://127.0.0.1:${port + at}\n`)
    expect(token).toMatch(/^aether_/)
    expect(out).not.toContain(token)
  })

  test('has lines of all nodes, each with its name and without colour', async () => {
    const linesOf = () => trial.stderr().split('\n').slice(0, -1)
    const names = () => new Set(linesOf().map((line) => line.slice(0, 2)))
    await expect.poll(names, { timeout: 10_000 }).toEqual(new Set(['n1', 'n2', 'n3']))
    expect(linesOf().filter((line) => !/^n[123] \| \d\d:\d\d:\d\d /.test(line))).toEqual([])
  })

  test('keeps its secret and settings to its user', () => {
    for (const file of ['cluster.secret', 'n1.toml', 'n2.toml', 'n3.toml']) {
      expect(statSync(join(data, file)).mode & 0o777).toBe(0o600)
    }
    // Applications with users of their own pass through it.
    expect(statSync(data).mode & 0o777).toBe(0o711)
  })

  test('is one cluster: each node knows the members, and what another was told', async () => {
    for (const at of [0, 1, 2]) {
      await expect
        .poll(async () => statusOf(port + at), { timeout: 10_000 })
        .toMatchObject({ self: `n${at + 1}`, hasQuorum: true, members: [1, 2, 3].map(connected) })
    }
    expect(await control('PUT', port, 'told to n1')).toBe(204)
    expect(await control('GET', port + 2)).toBe('told to n1')
  })

  test('starts a node again that was asked to restart', async () => {
    const before = await bootOf('n2')
    const client = new Client({ port }, { Authorization: `Bearer ${token}` })
    const asked = await client.send('POST', '/api/v1/cluster/restart', { body: '{"node":"n2"}' })
    expect(asked.status).toBe(202)
    await expect.poll(() => bootOf('n2'), { timeout: 30_000 }).not.toBe(before)
    for (const path of ['/health/ready', '/api/v1/cluster']) {
      const second = new Client({ port: port + 1 }, { Authorization: `Bearer ${token}` })
      const answer = async () => (await second.send('GET', path).catch(() => undefined))?.status
      await expect.poll(answer, { timeout: 30_000 }).toBe(200)
      second.close()
    }
    expect(trial.stderr()).not.toContain('n2 exited')
    client.close()
  })

  test('ends with its nodes, and goes on with what they held', async () => {
    expect(await stop()).toBe(0)
    for (const at of [0, 1, 2]) {
      expect(await statusOf(port + at)).toMatchObject({ error: { kind: 'no-connection' } })
    }
    trial = await startTrial(['--data', data])
    expect(trial.stdout()).not.toContain('token')
    expect(await control('GET', port + 1)).toBe('told to n1')
    expect(await stop('SIGINT')).toBe(0)
  })

  test('goes on with what it held after its directory was moved', async () => {
    const elsewhere = `${data}-moved`
    for (const [from, to] of [
      [data, elsewhere],
      [elsewhere, data],
    ] as const) {
      expect(await stop()).toBe(0)
      renameSync(from, to)
      trial = await startTrial(['--data', to])
      expect(trial.stdout()).not.toContain('token')
      expect(await control('GET', port + 1)).toBe('told to n1')
      expect(existsSync(from)).toBe(false)
    }
  })

  test('leaves no node behind when it is killed', async () => {
    const remaining = () =>
      execFileSync('ps', ['-A', '-o', 'args'], { encoding: 'utf8' })
        .split('\n')
        .filter((line) => line.includes(data))
    // The command itself, and its nodes.
    expect(remaining()).toHaveLength(4)
    // By the path by which it was called, which may lead to a new version when a node restarts.
    expect(remaining().filter((line) => line.includes(CALLED))).toHaveLength(4)
    trial.child.kill('SIGKILL')
    await expect.poll(remaining, { timeout: 30_000 }).toEqual([])
  })

  test('goes on without a node that ends, and says how to start it again', async () => {
    appendFileSync(join(data, 'n2.toml'), '\nnonsense = 1\n')
    trial = await startTrial(['--data', data, '--json'])
    expect(JSON.parse(trial.stdout())).toEqual({
      nodes: [
        { id: 'n1', url: `http://127.0.0.1:${port}` },
        { id: 'n3', url: `http://127.0.0.1:${port + 2}` },
      ],
    })
    expect(trial.stderr()).toMatch(/^aether: n2 .*code 2\b/m)
    expect(trial.stderr()).toMatch(/ \S*aether\S* start --config \S+\/n2\.toml\n/)
  })

  function connected(id: number) {
    return { id: `n${id}`, role: 'voter', isConnected: true }
  }

  async function statusOf(port: number): Promise<unknown> {
    const { stdout } = await aether(['cluster', 'status', '--json', '--server', urlOf(port)])
    return JSON.parse(stdout)
  }

  async function bootOf(id: string): Promise<unknown> {
    const status = (await statusOf(port)) as ClusterStatus
    return status.members.find((member) => member.id === id)?.vitals?.boot
  }

  async function control(method: string, port: number, body?: string): Promise<unknown> {
    const client = new Client({ port }, { Authorization: `Bearer ${token}` })
    const options = body === undefined ? {} : { body }
    const answer = await client.send(method, '/api/v1/control/user/trial', options)
    client.close()
    return method === 'GET' ? answer.body.toString() : answer.status
  }
})

describe('a trial does not start', () => {
  const listening: Server[] = []
  afterEach(() => {
    for (const server of listening.splice(0)) server.close()
  })

  test('when one of its ports is taken, and names all that it takes', async () => {
    const port = await freePort(HTTP_TO_CLUSTER + 2)
    for (const taken of [port + 1, port + 11]) {
      const server = createServer().listen(taken, '127.0.0.1')
      await once(server, 'listening')
      const ran = await start(['--nodes', '2', '--port', `${port}`, '--data', temporaryDirectory()])
      expect(ran.exitCode).toBe(1)
      const all = [port, port + 1, port + 10, port + 11].join(', ')
      expect(ran.stderr).toMatch(new RegExp(`port ${taken} .*${all}`))
      server.close()
    }
  })

  test('in the data directory of a single node, or among other files', async () => {
    const single = temporaryDirectory()
    mkdirSync(join(single, 'engine'))
    const other = temporaryDirectory()
    writeFileSync(join(other, 'thesis.txt'), '')
    for (const data of [single, other]) {
      const ran = await start(['--data', data])
      expect(ran.exitCode).toBe(1)
      expect(ran.stderr).toContain(`aether: ${data} `)
      expect(ran.stderr.includes('standalone')).toBe(data === single)
      expect(ran.stderr).toContain('aether cluster start --data <directory>')
    }
  })

  test('as another cluster than the one it has', async () => {
    const data = temporaryDirectory()
    writeFileSync(join(data, 'cluster.json'), '{"format":1,"nodes":2,"port":9000}')
    for (const flags of [
      ['--nodes', '3'],
      ['--port', '9001'],
    ]) {
      const ran = await start(['--data', data, ...flags])
      expect(ran.exitCode).toBe(2)
      expect(ran.stderr).toMatch(/\b2 nodes.*\b9000\b.*--data/s)
    }
  })

  test('empty elsewhere while the data of a node is here', async () => {
    const data = temporaryDirectory()
    writeFileSync(join(data, 'cluster.json'), '{"format":1,"nodes":1,"port":9000}')
    writeFileSync(join(data, 'n1.toml'), `data = "${join(data, 'former/n1')}"\n`)
    mkdirSync(join(data, 'n1'))
    const ran = await start(['--data', data])
    expect(ran.exitCode).toBe(1)
    expect(ran.stderr).toContain(join(data, 'former/n1'))
    expect(ran.stderr).toContain(`data = "${join(data, 'n1')}"`)
    expect(ran.stderr).toContain(join(data, 'n1.toml'))
  })

  test('from a plan that it does not understand', async () => {
    const data = temporaryDirectory()
    for (const plan of ['{"format":2,"nodes":2,"port":9000}', '{"format":1', '[]']) {
      writeFileSync(join(data, 'cluster.json'), plan)
      const ran = await start(['--data', data])
      expect(ran.exitCode).toBe(1)
      expect(ran.stderr).toContain('cluster.json')
      expect(ran.stderr).toContain('--data')
    }
  })

  test.each([
    ['--nodes', '0'],
    ['--nodes', '6'],
    ['--port', '0'],
    ['--port', '65530'],
  ])('with %s %s', async (...flags) => {
    const data = join(temporaryDirectory(), 'new')
    expect((await start([...flags, '--data', data])).exitCode).toBe(2)
    expect(() => readFileSync(join(data, 'cluster.json'))).toThrow('ENOENT')
  })

  function start(flags: readonly string[]) {
    return aether(['cluster', 'start', ...flags])
  }
})

type Trial = {
  readonly child: ChildProcess
  /** The exit code; null when it was killed. */
  readonly ended: Promise<number | null>
  stdout(): string
  stderr(): string
}

/** Far above what three nodes need to start, so that a busy machine fails no test. */
const START_MS = 60_000

/** A trial's nodes talk to each other on the ports ten above those of their HTTP. */
const HTTP_TO_CLUSTER = 10

const LAUNCHER = fileURLToPath(new URL('../../../../bin/aether.mjs', import.meta.url))

/** A link to the launcher, as an installation has it. */
const CALLED = join(directoryOfFile(), 'aether')
symlinkSync(LAUNCHER, CALLED)

const running = new Set<ChildProcess>()
afterAll(async () => {
  const ends = [...running].map((child) => once(child, 'exit'))
  for (const child of running) child.kill('SIGKILL')
  await Promise.all(ends)
})

/** Resolves when the trial has said on stdout that it is up. */
async function startTrial(flags: readonly string[]): Promise<Trial> {
  const env = { ...cleanEnvironment(), ...WITHOUT_TOKENS }
  const child = spawn(process.execPath, [CALLED, 'cluster', 'start', ...flags], {
    cwd: tmpdir(),
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  running.add(child)
  child.once('exit', () => running.delete(child))
  const output = { stdout: '', stderr: '' }
  const isUp = new Promise<void>((resolve) => {
    child.stdout.on('data', (text) => {
      output.stdout += text
      resolve()
    })
  })
  child.stderr.on('data', (text) => {
    output.stderr += text
  })
  const ended = once(child, 'close').then(([code]) => code as number | null)
  const failed = ended.then((code) => {
    throw new Error(`it does not start: exit ${code}\n${output.stderr.slice(-4_000)}`)
  })
  await Promise.race([isUp, failed])
  failed.catch(() => {})
  return { child, ended, stdout: () => output.stdout, stderr: () => output.stderr }
}

function urlOf(port: number): string {
  return `http://127.0.0.1:${port}`
}
