import { expect, test } from 'vitest'
import { aether, startServer } from '../../fixture.ts'

test('infra upgrade fails if another version takes the place of its own', async () => {
  const cluster = {
    cluster: 'c',
    epoch: 1,
    slot: 1,
    self: 'n1',
    hasQuorum: true,
    waiting: [],
    members: [],
  }
  const service = { name: 'files', version: '1.0.0', state: 'ACTIVE', isInside: false }
  const server = await startServer(({ method, url }, response) => {
    if (method === 'PUT') service.version = '3.0.0'
    const bodies = { '/api/v1/cluster': cluster, '/api/v1/services': { services: [service] } }
    response.end(JSON.stringify(bodies[url] ?? service))
    return true
  })
  const ran = await aether(['infra', 'upgrade', 'files', '2.0.0', '--server', server.url])
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('replaced by 3.0.0') })
})
