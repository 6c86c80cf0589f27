/** Three nodes on one machine, each with its default port for internal routes. */
import { expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { NODES, Site } from './site.ts'

test('every node serves an internal route on its own loopback port, and none in public', async () => {
  const site = await Site.open()
  onTestFinished(() => site.close())
  await site.store(
    'stock',
    '1',
    'export default () => new Response(process.env.AETHER_INTERNAL_URL)',
  )
  const applied = await site.apply(
    'shop',
    `requires = ["http-routing"]
    [slices]
    "com.acme:stock:1" = 1
    [routing]
    "/stock/*" = { slice = "stock", internal = true }`,
  )
  expect(applied.exitCode, applied.stderr).toBe(0)
  const urlOn = (id) => {
    const { port } = new URL(site.arena.node(id).origin)
    return `http://127.0.0.1:${Number(port) + 11_500}/shop`
  }
  const [{ node: home }] = await site.healthy('shop')
  for (const id of NODES) {
    const call = async () => (await sendRequest(`${urlOn(id)}/stock/`)).body
    await expect.poll(call, { timeout: 60_000, interval: 200 }).toBe(urlOn(home))
    const headers = { 'Aether-Internal': 'internal:default' }
    expect((await sendRequest(`${site.router(id)}/stock/`, { headers })).status).toBe(404)
  }
})
