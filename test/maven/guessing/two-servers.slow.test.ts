/** A branch office's server proxies that of the head office, which proxies Central. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { filePath } from '../model-based/upstreams/stand-ins.ts'
import { file } from '../proxy/proxy-fixture.ts'
import { dependsOn } from './pom-parts.ts'

const GUESS = { headers: { 'aether-guess': 'true' } }

let central: Upstream
let head: Server
let branch: Server

beforeAll(async () => {
  central = await Upstream.start()
  head = await startServer()
  branch = await startServer()
  await run(head, `repo add central --url ${central.url}`)
  await run(branch, `repo add central --url ${head.url}/repository/public`)
})

afterAll(() => Promise.all([head.stop(), branch.stop(), central.close()]))

async function run(server, line) {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  const { exitCode, stdout, stderr } = await aether(line.split(' '), { env })
  expect(exitCode, stderr).toBe(0)
  return line.endsWith('--json') ? JSON.parse(stdout) : stdout
}

function publish(library, ...dependencies) {
  central.answer(filePath(library, '1'), file(`<project>${dependsOn(...dependencies)}</project>`))
}

async function get(server, library, { ending = '.pom', ...init } = {}) {
  const response = await fetch(
    `${server.url}/repository/public/${filePath(library, '1', ending)}`,
    init,
  )
  await response.bytes()
  return response.status
}

const guessesOf = async (server) => (await run(server, 'repo status --json')).remotes[0].guesses
const requestsFor = (library) =>
  central.requests.filter(({ path }) => path === filePath(library, '1'))

describe('two servers', { shuffle: false }, () => {
  test('only a build causes guesses, which are marked and reported', async () => {
    const others = [
      { method: 'HEAD' },
      { headers: { 'user-agent': 'aether-cli' } },
      { headers: { 'user-agent': 'Mozilla/5.0' } },
    ]
    for (const [at, init] of others.entries()) {
      publish(`g:other${at}`, 'g:unwanted')
      expect(await get(head, `g:other${at}`, init)).toBe(200)
    }
    publish('g:a', 'g:b', 'g:unused')
    publish('g:b')
    await get(head, 'g:a')
    await expect.poll(() => guessesOf(head)).toEqual({ sent: 2, used: 0 })
    expect(await get(head, 'g:b')).toBe(200)
    expect(requestsFor('g:b')).toMatchObject([GUESS])
    expect(requestsFor('g:unwanted')).toEqual([])
    expect(await run(head, 'repo status')).toContain(
      'central: builds used 1 of 2 prefetched files.',
    )
    const headers = { authorization: `Bearer ${head.token}` }
    const metrics = await (await fetch(`${head.url}/metrics`, { headers })).text()
    expect(metrics).toContain('aether_remote_guesses_total{repository="central"} 2')
    expect(metrics).toContain('aether_remote_guesses_used_total{repository="central"} 1')
  })

  test('an upstream Aether serves stored POMs to guesses, and counts and fetches nothing', async () => {
    const before = await run(head, 'usage g:b --json')
    central.requests.length = 0
    await get(branch, 'g:a')
    await expect.poll(() => guessesOf(branch)).toEqual({ sent: 2, used: 0 })
    expect(await get(branch, 'g:b')).toBe(200)
    expect(await get(head, 'g:b', { ...GUESS, ending: '.pom.sha1' })).toBe(200)
    expect(await run(head, 'usage g:b --json')).toEqual(before)
    expect(central.requests).toEqual([])
    publish('g:unused')
    expect(await get(branch, 'g:unused')).toBe(200)
    expect(await guessesOf(branch)).toEqual({ sent: 2, used: 1 })
  })

  test.each(['Apache-Maven/3.10.3', 'Gradle/9.0'])(
    '%s causes a guess of the jar',
    async (agent) => {
      const library = `g:${agent.split('/')[0]}`
      publish(library)
      await get(head, library, { headers: { 'user-agent': agent } })
      const jar = { ...GUESS, path: filePath(library, '1', '.jar') }
      await expect
        .poll(() => central.requests.find(({ path }) => path === jar.path))
        .toMatchObject(jar)
    },
  )

  test('the header gets neither a jar nor a blocked POM', async () => {
    central.answer(filePath('g:b', '1', '.jar'), file(`PK\x05\x06${'\0'.repeat(18)}`))
    expect(await get(head, 'g:b', { ending: '.jar' })).toBe(200)
    expect(await get(head, 'g:b', { ...GUESS, ending: '.jar' })).toBe(412)
    await run(head, 'block add g:b --reason malware')
    expect(await get(head, 'g:b', GUESS)).toBe(412)
  })

  test('the setting turns guesses off', async () => {
    await run(head, 'repo set central --prefetch off')
    expect(await run(head, 'repo list')).toContain('prefetch off')
    publish('g:c', 'g:d')
    await get(head, 'g:c')
    await get(head, 'g:d')
    expect(await guessesOf(head)).toEqual({ sent: 0, used: 0 })
  })

  test('an offline server does not list a guess as wanted', async () => {
    await run(head, 'repo set central --offline')
    expect(await get(head, 'org.lib:guessed', GUESS)).toBe(412)
    await get(head, 'org.lib:needed')
    expect((await run(head, 'mirror wanted --json')).wanted).toEqual([
      expect.stringContaining('org.lib:needed'),
    ])
  })
})
