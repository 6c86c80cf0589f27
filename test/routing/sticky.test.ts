import { afterAll, expect, test } from 'vitest'
import { freePort } from '../support/fixture/port.ts'
import { ask, Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

/** Each answers with its name. */
const ports = await Promise.all(
  [0, 1, 2].map((at) =>
    place.program(({ url }, response) => {
      response.writeHead(url === '/busy' ? 503 : 200).end(`web.${at}`)
    }),
  ),
)
const target = (at: number) => ({ instance: `web.${at}`, port: ports[at] ?? 0, isLeaving: false })
const STICKY = { isSticky: true } as const
const cookieOf = (instance: string) => ({ Cookie: `a=1; aether_shop_web=${instance}; b=2` })

/** Who answers twenty requests with the cookie of `instance`, with the cookies that they set. */
async function answersTo(port: number, instance: string): Promise<readonly string[]> {
  const answers = new Set<string>()
  for (let count = 0; count < 20; count++) {
    const { body, headers } = await ask(port, '/shop/', cookieOf(instance))
    answers.add([body, ...(headers['set-cookie'] ?? [])].join(' '))
  }
  return [...answers]
}

test('new clients are spread over the instances, and each stays with its own', async () => {
  const { port } = await place.limitedRouter(STICKY, ...ports)
  const chosen = new Set<string>()
  while (chosen.size < 3) {
    const { body, headers } = await ask(port, '/shop/')
    expect(headers['set-cookie']).toEqual([`aether_shop_web=${body}; Path=/; HttpOnly`])
    chosen.add(body)
  }
  for (const instance of chosen) expect(await answersTo(port, instance)).toEqual([instance])
})

test('a client stays with its instance whichever node it asks, and whichever version is tried', async () => {
  const far = await place.limitedRouter({ ...STICKY, targets: [target(1), target(2)] })
  const router = `http://127.0.0.1:${far.port}`
  const targets = [1, 2].map((at) => ({ instance: `web.${at}`, router }))
  const canary = { percent: 50, targets: [target(0)] }
  const { port } = await place.limitedRouter({ ...STICKY, targets, canary })
  for (const instance of ['web.0', 'web.1', 'web.2']) {
    expect(await answersTo(port, instance)).toEqual([instance])
  }
  const only = await place.limitedRouter({ ...STICKY, targets })
  const { body, headers } = await ask(only.port, '/shop/')
  expect(headers['set-cookie']).toEqual([`aether_shop_web=${body}; Path=/; HttpOnly`])
})

test.each([
  ['is unknown', async () => []],
  ['is about to stop', async () => [{ ...target(0), isLeaving: true }]],
  ['takes no connections', async () => [{ ...target(0), port: await freePort() }]],
  [
    'is on a node that is down',
    async () => [{ instance: 'web.0', router: `http://127.0.0.1:${await freePort()}` }],
  ],
])('a client whose instance %s is given another one', async (_, own) => {
  const { port } = await place.limitedRouter({ ...STICKY, targets: [...(await own()), target(1)] })
  expect(await answersTo(port, 'web.0')).toEqual(['web.1 aether_shop_web=web.1; Path=/; HttpOnly'])
})

test('one overloaded answer does not move a client', async () => {
  const { port } = await place.limitedRouter(STICKY, ...ports)
  const { status, body, headers } = await ask(port, '/shop/busy', cookieOf('web.2'))
  expect([status, body, headers['set-cookie']]).toEqual([503, 'web.2', undefined])
})

test('the cookie suits the scheme and the prefix of a proxy', async () => {
  const { port } = await place.limitedRouter({ ...STICKY, targets: [target(0)] })
  const proxy = { 'X-Forwarded-Proto': 'https', 'X-Forwarded-Prefix': '/edge' }
  expect((await ask(port, '/shop/', proxy)).headers['set-cookie']).toEqual([
    'aether_shop_web=web.0; Path=/edge; HttpOnly; Secure; SameSite=None',
  ])
})

test('without the setting a cookie is neither set nor followed', async () => {
  const { port } = await place.limitedRouter({
    targets: [target(0)],
    canary: { percent: 100, targets: [target(1)] },
  })
  expect(await answersTo(port, 'web.0')).toEqual(['web.1'])
})
