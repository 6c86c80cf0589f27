/** The listener of `auto_https` treats a client on loopback like any remote one. */
import { once } from 'node:events'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { DAY_MS } from '../../../src/base/duration.ts'
import { openCluster } from '../../../src/cluster/cluster.driver.ts'
import { HOSTS } from '../../../src/node/acme/records.ts'
import { cacheBudgetOf } from '../../../src/node/cache-budget.ts'
import { consensusMeter } from '../../../src/node/metrics/cluster-metrics.ts'
import { NodeMetrics } from '../../../src/node/metrics/metrics.ts'
import { newRequestId } from '../../../src/node/request-id.ts'
import { issueCertificate } from '../../support/fixture/certificate.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { openNodeWithPrincipals } from './route-principals.ts'
import { ADMIN_METHODS, OTHER_ROUTES, ROUTES } from './route-rights.ts'

const HOST = 'repo.test'
/** Nothing listens there, and no order is due. */
const directory = 'https://127.0.0.1:1/dir'

let node: Awaited<ReturnType<typeof openNodeWithPrincipals>>
let agent: Agent
let port: number

const client = {
  async send(method, path, { headers = {}, body } = {}) {
    const options = { host: '127.0.0.1', servername: HOST, port, agent, method, path }
    const sent = request({ ...options, headers: { host: `${HOST}:${port}`, ...headers } })
    const [response] = await once(sent.end(body), 'response')
    return { status: response.statusCode, headers: response.headers, text: await text(response) }
  },
}

/** Leaves a data directory as an order does. */
async function storeCertificate(data: string, { cert, key }): Promise<void> {
  const cluster = await openCluster({
    directory: data,
    cacheBudget: cacheBudgetOf(undefined),
    meter: consensusMeter(new NodeMetrics('1').registry),
    onSynced() {},
    report() {},
  })
  await cluster.start()
  await vi.waitUntil(() => cluster.unavailableReason() === undefined, 60_000)
  const times = { receivedMs: Date.now(), untilMs: Date.now() + DAY_MS }
  const value = JSON.stringify({ certificate: { directory, chain: cert, key: `${key}`, ...times } })
  const put = { kind: 'put', key: HOSTS + HOST, value }
  expect((await cluster.control.write([put], { requestId: newRequestId() })).ok).toBe(true)
  await cluster.close()
}

beforeAll(async () => {
  const [home, certificate] = [temporaryDirectory(), issueCertificate(HOST)]
  await storeCertificate(join(home, 'data'), certificate)
  agent = new Agent({ keepAlive: true, ca: certificate.cert })
  port = await freePort()
  const settings = `public_url = "https://${HOST}:${port}"
    auto_https = true
    acme_directory = "${directory}"`
  node = await openNodeWithPrincipals(settings, home)
})

afterAll(async () => {
  // The client's idle connections must not keep the node from closing.
  await node.close()
  agent.destroy()
})

const ROWS = { ...ROUTES, ...ADMIN_METHODS }

test.each(Object.keys(ROWS))('%s admits only the principals of its row', async (row) => {
  expect(node.requestsOf(row)).not.toEqual([])
  for (const each of node.requestsOf(row)) {
    expect(await node.admittedTo(client, ...each)).toEqual(ROWS[row].toSorted())
  }
})

test.each(Object.keys(OTHER_ROUTES))('%s admits only the principals of its row', async (row) => {
  expect(await node.admittedTo(client, ...row.split(' '))).toEqual(OTHER_ROUTES[row].toSorted())
})

test.each([
  ['localhost', 401],
  ['192.0.2.1', 401],
  ['other.test', 421],
])('an anonymous request for the host %s gets %i', async (host, status) => {
  const response = await client.send('GET', '/repository/releases/', { headers: { host } })
  expect(response.status).toBe(status)
})

test('a change from a foreign origin is refused, as are oversized headers', async () => {
  const authorization = `Bearer ${node.tokens['admin token']}`
  const statusWith = async (headers) => {
    const options = { headers: { authorization, ...headers } }
    return (await client.send('POST', '/api/v1/certificates/orders', options)).status
  }
  expect(await statusWith({ origin: `https://${HOST}:${port}` })).toBe(200)
  expect(await statusWith({ origin: 'https://other.test' })).toBe(403)
  expect(await statusWith({ padding: 'a'.repeat(17_000) })).toBe(431)
})
