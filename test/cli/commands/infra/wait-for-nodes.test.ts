import { expect, test } from 'vitest'
import { VERSION } from '../../../../src/base/program-version.disk.ts'
import { aether, startServer } from '../../fixture.ts'

const STATUS = { cluster: 'c', epoch: 1, slot: 1, self: 'n1', hasQuorum: true, waiting: [] }

/** `infra upgrade` at a cluster whose node n2 has these versions in turn, and then the last. */
async function upgrade(seconds: string, versions: readonly (string | undefined)[]) {
  let asked = 0
  const server = await startServer((request, response) => {
    const members = [VERSION, versions[Math.min(asked++, versions.length - 1)]].map(
      (version, at) => ({ id: `n${at + 1}`, vitals: { isReady: true, version } }),
    )
    const status = { ...STATUS, members }
    const services = [{ name: 'artifact-repo', version: VERSION }]
    response.end(JSON.stringify(request.url === '/api/v1/cluster' ? status : { services }))
    return true
  })
  const args = ['infra', 'upgrade', '--wait-for-nodes', seconds, '--server', server.url]
  return { ran: await aether(args), requests: server.requests.map(({ line }) => line) }
}

test('services are looked at only when all nodes run the version of the command', async () => {
  const { ran, requests } = await upgrade('20', [undefined, '0.0.1', VERSION])
  expect(ran).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('n2 does not run') })
  const cluster = 'GET /api/v1/cluster'
  // The last request looks for hosts that still run an older version.
  expect(requests).toEqual([cluster, cluster, cluster, 'GET /api/v1/services', cluster])
})

test('a node that keeps its version ends it, and no service is touched', async () => {
  const { ran, requests } = await upgrade('1', ['0.0.1'])
  expect(ran.exitCode).toBe(1)
  expect(ran.stderr).toContain(`no service was upgraded: n2 does not run ${VERSION} yet`)
  expect(requests).not.toContain('GET /api/v1/services')
})

test('a wait for node-3 is reported after a wait for node-2', async () => {
  let upgradedCount = 0
  const server = await startServer((request, response) => {
    upgradedCount += 1
    const members = [1, 2, 3].map((number) => ({
      id: `node-${number}`,
      vitals: { isReady: true, version: number <= upgradedCount ? VERSION : '0.0.1' },
    }))
    const status = { ...STATUS, self: 'node-1', members }
    const services = [{ name: 'artifact-repo', version: VERSION }]
    response.end(JSON.stringify(request.url === '/api/v1/cluster' ? status : { services }))
    return true
  })
  const ran = await aether(['infra', 'upgrade', '--wait-for-nodes', '20', '--server', server.url])
  expect(ran.stdout).toMatch(/^node-2 does not run .*\nnode-3 does not run /)
})

test('a requested version that already runs is not called the newest', async () => {
  const server = await startServer((request, response) => {
    const status = { ...STATUS, members: [] }
    const services = [{ name: 'files', version: '1.0.0', newer: '2.0.0' }]
    response.end(JSON.stringify(request.url === '/api/v1/cluster' ? status : { services }))
    return true
  })
  const ran = await aether(['infra', 'upgrade', 'files', '1.0.0', '--server', server.url])
  expect(ran).toMatchObject({ exitCode: 0, stdout: 'files 1.0.0 is already running\n' })
})
