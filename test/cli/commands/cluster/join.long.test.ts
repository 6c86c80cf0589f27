import { appendFileSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClusterNode, sendRequest } from '../../../support/fixture/cluster.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

const launcher = fileURLToPath(new URL('../../../../bin/aether.mjs', import.meta.url))
const FILE = '/repository/releases/com/acme/notes/1/notes-1.txt'

/** Gets the administrator's token. */
const env: Record<string, string> = {}

async function machine(id: string) {
  const [directory, http] = [temporaryDirectory(), await freePort(11)]
  const options = { id, directory, host: '127.0.0.1', http, listen: http + 10, flags: [], launcher }
  const node = new ClusterNode(options)
  onTestFinished(() => node.close())
  const flags = ['--config', node.config, '--data', node.data, '--port', `${http}`]
  const cluster = (...args: string[]) => aether(['cluster', ...args, ...flags])
  const ask = (...args: string[]) => aether(['cluster', ...args, '--server', node.origin], { env })
  const start = () => node.start().then(() => node.ready())
  return { directory, node, cluster, ask, start }
}

test('a single node with data grows to three, and is replaced', async () => {
  const [a, b, c] = [await machine('a'), await machine('b'), await machine('c')]
  a.node.runAlone()
  await a.start()
  const token = () => a.node.newToken()
  env['AETHER_TOKEN'] = await vi.waitUntil(token, 30_000)
  expect((await sendRequest(a.node.origin + FILE, { method: 'PUT', body: 'hi' })).status).toBe(201)
  expect((await a.ask('invite')).stderr).toContain('aether cluster init')
  const proxy = 'public_url = "https://repo.test"\ntrusted_proxies = ["10.0.0.0/8"]\n'
  const rules = 'private_groups = ["com.secret"]\nrealm = "ours"\n'
  appendFileSync(
    a.node.config,
    `${proxy + rules}[repositories.extra]\ntype = "hosted"\nversions = "any"\n`,
  )
  const founded = await a.cluster('init', '--advertise', '127.0.0.1', '--json')
  expect(JSON.parse(founded.stdout)).toMatchObject({ hasData: true })
  await a.node.stop()
  await a.start()

  const invite = async (member) => {
    const { stdout, stderr } = await member.ask('invite')
    expect(stdout, stderr).toMatch(/^aether cluster join \S+\n$/)
    return stdout.trim().split(' ')[3]
  }
  const first = await invite(a)

  const mistyped = first.replace(/.$/, (last) => (last === '0' ? '1' : '0'))
  expect(await b.cluster('join', mistyped)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('aether cluster invite'),
  })
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 90_000 })
  const early = await b.cluster('join', first).finally(() => vi.useRealTimers())
  expect(early.stderr).toMatch(/\d+ s ahead .*node-1.*NTP/s)
  const other = createServer().listen(b.node.httpPort, '127.0.0.1')
  expect((await b.cluster('join', first)).stderr).toMatch(
    new RegExp(`EADDRINUSE.*:${b.node.httpPort}`),
  )
  other.close()
  expect(readdirSync(b.directory)).toEqual([])

  const joined = await b.cluster('join', first)
  expect(joined).toMatchObject({ exitCode: 0, stderr: '' })
  expect(joined.stdout).toMatch(/node-1\b.* private_groups, repositories, realm/)
  expect(readFileSync(b.node.config, 'utf8')).toContain(proxy)
  expect(await c.cluster('join', first)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/\bused\b.*aether cluster invite/s),
  })
  await b.start()
  appendFileSync(c.node.config, 'realm = "other"\n')
  expect(await c.cluster('join', await invite(b), '--id', 'c')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/\brealm\b.*node-2/),
  })
  await c.start()

  const voters = async () =>
    JSON.parse((await c.ask('status', '--json')).stdout)
      .members.filter(({ role }) => role === 'voter')
      .map(({ id }) => id)
  await expect.poll(voters, { timeout: 60_000 }).toEqual(['c', 'node-1', 'node-2'])
  const headers = { Authorization: `Bearer ${env['AETHER_TOKEN']}` }
  expect((await sendRequest(c.node.origin + FILE, { headers })).body).toBe('hi')
  expect((await c.ask('status')).stdout).toContain('encryption: on')
  expect((await c.ask('status')).stdout.match(/^settings: .*/gm)).toEqual([
    expect.stringMatching(/\brealm\b.*\bc\b.*node-1.*node-2/),
  ])
  const check = async () => (await b.ask('status', '--check')).exitCode
  await expect.poll(check, { timeout: 120_000, interval: 500 }).toBe(0)

  await a.node.kill()
  rmSync(a.node.data, { recursive: true })
  a.node.launch()
  await expect
    .poll(() => a.node.logTail(), { timeout: 60_000 })
    .toMatch(/aether cluster join.*aether cluster init/s)
  expect(await check()).toBe(1)
  // The others have to take over its partitions first.
  const invitation = await invite(b)
  const replace = async () => JSON.parse((await a.cluster('join', invitation, '--json')).stdout)
  await expect
    .poll(replace, { interval: 1_000 })
    .toMatchObject({ id: 'node-1', isReplacement: true })
  await expect.poll(check, { timeout: 120_000, interval: 500 }).toBe(0)
  expect((await sendRequest(a.node.origin + FILE, { headers })).body).toBe('hi')
})
