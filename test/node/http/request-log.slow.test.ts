import { once } from 'node:events'
import { get } from 'node:http'
import { expect, test } from 'vitest'
import { startServer } from '../../support/fixture/server.ts'

/** The levels of the lines for probes, a scrape, a failed report and a request of a build. */
async function loggedAt(level: string): Promise<string[]> {
  const server = await startServer({ env: { AETHER_LOG_LEVEL: level } })
  const headers = { Authorization: `Bearer ${server.token}` }
  for (const [method, path] of [
    ['GET', '/health/ready'],
    ['OPTIONS', '/'],
    ['GET', '/metrics'],
    ['PUT', '/api/v1/self/1/metrics'],
    ['GET', '/repository/releases/'],
  ]) {
    await (await fetch(server.url + path, { method, headers })).arrayBuffer()
  }
  await server.stop()
  const lines = server.output.stderr.split('\n').filter((line) => line.includes('"msg":"request"'))
  return lines.map((line) => JSON.parse(line)).map(({ level, url }) => `${level} ${url}`)
}

test('logs probes and scrapes at the level debug, and other requests at the default', async () => {
  const others = ['info /api/v1/self/1/metrics', 'info /repository/releases/']
  expect(await loggedAt('info')).toEqual(others)
  const routine = ['debug /health/ready', 'debug /', 'debug /metrics']
  expect(await loggedAt('debug')).toEqual([...routine, ...others])
})

test('a line is JSON whatever the client sends as its target and its id', async () => {
  const server = await startServer({ env: { AETHER_LOG_LEVEL: 'info' } })
  const path = '/repository/releases/a","status":200,"\\u0041\\'
  for (const id of ['build-17', '"}']) {
    const asked = get(server.url, { path, headers: { 'X-Request-Id': id } })
    const [response] = await once(asked, 'response')
    await once(response.resume(), 'end')
  }
  await server.stop()
  const lines = server.output.stderr.split('\n').filter((line) => line.includes('"msg":"request"'))
  const common = {
    level: 'info',
    time: expect.stringMatching(/^\d{4}-.*Z$/),
    method: 'GET',
    url: path,
    status: 400,
    durationMs: expect.any(Number),
    principal: 'anonymous',
    remote: '127.0.0.1',
    msg: 'request',
  }
  expect(lines.map((line) => JSON.parse(line))).toEqual([
    { ...common, requestId: 'build-17' },
    { ...common, requestId: expect.stringMatching(/^\w+-\w+$/) },
  ])
})
