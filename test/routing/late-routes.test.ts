/** The router of another node may learn of an instance before the router on its node does. */
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

/** The first router sends all requests to the second, which has no instance until `learn`. */
async function routers() {
  const received: string[] = []
  const port = await place.program(async (request, response) => {
    received.push(await text(request))
    response.end()
  })
  const second = await place.router()
  const target = { instance: 'web.0', router: `http://127.0.0.1:${second.port}` }
  const first = await place.limitedRouter({ targets: [target] })
  const post = (body: string, signal?: AbortSignal) =>
    fetch(`http://127.0.0.1:${first.port}/shop/`, { method: 'POST', body, signal })
  const learn = () => {
    const targets = [{ instance: 'web.0', port, isLeaving: false }]
    const routes = [{ path: '/shop/*', blueprint: 'shop', slice: 'web', targets }]
    second.router.use({ version: '2', hop: 'secret', routes })
  }
  return { post, learn, received, second }
}

test.each([0, 5, 200_000])('a request with %i bytes waits for the routes', async (size) => {
  const { post, learn, received } = await routers()
  const answer = post('x'.repeat(size))
  await sleep(200)
  learn()
  expect((await answer).status).toBe(200)
  expect(received.map(({ length }) => length)).toEqual([size])
})

test('it is refused when no instance appears', async () => {
  const { post } = await routers()
  expect((await post('order')).status).toBe(503)
})

test('it reaches no instance when its client has left meanwhile', async () => {
  const { post, learn, received, second } = await routers()
  await expect(post('left', AbortSignal.timeout(200))).rejects.toThrow()
  await sleep(200)
  learn()
  expect((await post('stayed')).status).toBe(200)
  expect(received).toEqual(['stayed'])
  await expect.poll(() => second.router.busy).toEqual([])
})
