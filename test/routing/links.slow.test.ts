import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { relayTo } from '../support/fixture/link-relay.ts'
import { ask, LINKS, Place } from './place.ts'

const place = new Place()
afterEach(() => place.end())

const SECRET = { authorization: 'Bearer the-password', 'x-forwarded-for': '203.0.113.7' }

/** The router `near` passes requests on to `far`, through a relay. */
async function start(handle = undefined) {
  const program = await place.program(
    handle ?? ((request, response) => response.end(JSON.stringify(request.headers))),
    (socket) => {
      socket.write('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
      socket.pipe(socket)
    },
  )
  const far = await place.router(program)
  const relay = await relayTo(far.port)
  const targets = [{ instance: 'web.0', router: `http://${relay.address}` }]
  const near = await place.limitedRouter({ targets })
  return { near, far, relay }
}

test('requests, bodies and WebSockets cross between routers encrypted', async () => {
  const { near, relay } = await start()
  for (let round = 0; round < 3; round++) {
    const { body } = await ask(near.port, '/shop/x', SECRET)
    expect(JSON.parse(body)).toMatchObject({
      ...SECRET,
      'x-forwarded-for': '203.0.113.7, 127.0.0.1',
    })
    expect(JSON.parse(body)['x-forwarded-proto']).toBe('http')
  }
  expect(relay.text().match(/aether-link/g)).toHaveLength(1)
  const body = 'the-password'.repeat(100_000)
  expect((await fetch(`http://127.0.0.1:${near.port}/shop/x`, { method: 'POST', body })).ok).toBe(
    true,
  )
  const upgrade =
    'GET /shop/x HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
  const client = place.client(near.port, upgrade)
  await client.until('101')
  client.socket.write('the-password')
  await client.until('the-password')
  expect(relay.text()).not.toMatch(/password|shop|Aether-Hop/)
})

test('requests go through a third router while the link is cut, and return to it', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const { near, far, relay } = await start()
  const [third, detour] = [await place.router(), await relayTo(far.port)]
  const member = (node, address) => ({ node, isUp: true, status: { address } })
  const members = [member('far', relay.address), member('third', `127.0.0.1:${third.port}`)]
  near.router.links.use({ ...LINKS, self: 'near', members })
  third.router.links.use({ ...LINKS, self: 'third', members: [member('far', detour.address)] })
  for (const { router } of [near, third]) onTestFinished(() => router.links.stopReports())
  const passSeconds = async (seconds: number) => {
    for (let turns = 0; turns < seconds * 300; turns++) {
      if (turns % 300 === 0) vi.advanceTimersByTime(1_000)
      await turn()
    }
  }
  const pathOfRequest = async () => {
    const before = detour.text().length
    expect((await ask(near.port, '/shop/x')).status).toBe(200)
    return detour.text().length > before ? 'detour' : 'direct'
  }
  await passSeconds(3)
  expect(await pathOfRequest()).toBe('direct')
  relay.forget()
  relay.refuses = true
  await passSeconds(20)
  expect(await pathOfRequest()).toBe('detour')
  relay.refuses = false
  await passSeconds(20)
  expect(await pathOfRequest()).toBe('direct')
})

test('the secret of the routers does not count in the clear', async () => {
  const { far } = await start()
  const claim = {
    'aether-hop': 'secret',
    'x-real-ip': '203.0.113.7',
    'x-forwarded-for': '127.0.0.1',
  }
  expect(JSON.parse((await ask(far.port, '/shop/x', claim)).body)['x-real-ip']).toBe('127.0.0.1')
})

test('a router that closes finishes a slow request of another router', async () => {
  const arrived = Promise.withResolvers<void>()
  const { near, far } = await start((_, response) => {
    arrived.resolve()
    // Longer than a closing router leaves to an idle connection.
    setTimeout(() => response.end('late'), 1_500)
  })
  const answer = ask(near.port, '/shop/x')
  await arrived.promise
  await far.router.close()
  expect(await answer).toMatchObject({ status: 200, body: 'late' })
})
