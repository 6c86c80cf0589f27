/** Every route against every kind of principal. The expectations are in `route-rights.ts`. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Client } from '../../maven/protocol/client.ts'
import { Actor } from './fixture.ts'
import { openNodeWithPrincipals } from './route-principals.ts'
import { ADMIN_METHODS, OTHER_ROUTES, ROUTES } from './route-rights.ts'

let node: Awaited<ReturnType<typeof openNodeWithPrincipals>>
let client: Client

beforeAll(async () => {
  node = await openNodeWithPrincipals('hosts = ["repo.test"]')
  client = new Client({ port: node.port })
})

afterAll(async () => {
  client.close()
  await node.close()
})

const ROWS = { ...ROUTES, ...ADMIN_METHODS }

test("a viewer's personal token for builds reads no logs", async () => {
  const token = await new Actor(node.url, node.tokens.viewer).ok(
    'token create laptop --role deploy',
  )
  expect((await new Actor(node.url, token).get('/api/v1/blueprints/absent/log')).status).toBe(403)
})

test('each route has a row in test/node/access/route-rights.ts, and each row a route', () => {
  expect(Object.keys(ROWS).sort()).toEqual([...new Set(node.rows)].sort())
})

test.each(Object.keys(ROWS))('%s admits only the principals of its row', async (row) => {
  for (const request of node.requestsOf(row)) {
    expect(await node.admittedTo(client, ...request)).toEqual(ROWS[row].toSorted())
  }
})

test.each(Object.keys(OTHER_ROUTES))('%s admits only the principals of its row', async (row) => {
  expect(await node.admittedTo(client, ...row.split(' '))).toEqual(OTHER_ROUTES[row].toSorted())
})
