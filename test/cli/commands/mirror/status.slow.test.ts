import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { hex } from '../../../maven/protocol/client.ts'
import { type Server, startServer } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { aether } from '../../fixture.ts'

const POM = 'org/lib/lib/1.0/lib-1.0.pom'

let upstream: Upstream
let server: Server

beforeAll(async () => {
  upstream = await Upstream.start()
  const body = '<project/>'
  upstream.answer(POM, { body, headers: { 'X-Checksum-SHA1': hex('sha1', body) } })
  server = await startServer()
})

afterAll(async () => {
  await Promise.all([server.stop(), upstream.close()])
})

async function run(...args: readonly string[]) {
  const ran = await aether([...args, '--server', server.url], {
    env: { AETHER_TOKEN: `${server.token}` },
  })
  expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
  return ran.stdout
}

test('says how each remote answers, and how to mend one that is blocked', async () => {
  expect(await run('mirror', 'status')).toContain('aether repo add central')
  await run('repo', 'add', 'central', '--url', upstream.url)
  const get = async (path: string) =>
    (await fetch(`${server.url}/repository/public/${path}`)).status
  expect(await get(POM)).toBe(200)
  // Until it is on the disk, others share the fetch; what is stored is noted a second later.
  await vi.waitFor(
    async () => expect(await run('mirror', 'status')).toMatch(/^central +ok +0% +1 +10 B /m),
    { timeout: 20_000, interval: 200 },
  )
  expect([await get(POM), await get(POM), await get(POM)]).toEqual([200, 200, 200])
  expect(await run('mirror', 'status')).toMatch(/^central +ok +75% +1 +10 B +1 +http/m)
  const metrics = await (await fetch(`${server.url}/metrics`)).text()
  expect(metrics).toContain('aether_remote_hits{repository="central"} 3\n')

  await upstream.close()
  expect(await get('org/lib/lib/2.0/lib-2.0.pom')).toBe(503)
  expect(await get('org/lib/lib/2.0/lib-2.0.pom')).toBe(503)
  const text = await run('mirror', 'status')
  expect(text).toMatch(/^central +BLOCKED for \d+ s +/m)
  expect(text).toMatch(/lib-2.0.pom: .*ECONNREFUSED/)
  expect(text).toContain('aether repo set central --url <address>')

  await run('repo', 'set', 'central', '--offline')
  expect(await run('mirror', 'status')).toMatch(/^central +offline +/m)
  const { remotes, silent } = JSON.parse(await run('mirror', 'status', '--json'))
  expect(silent).toEqual([])
  expect(remotes).toMatchObject([{ name: 'central', state: 'offline', stored: { files: 1 } }])
})
