import { createHash } from 'node:crypto'
import { createServer, request as send } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { HttpRouter } from '../../src/routing/proxy/router.http.ts'
import { LINKS, Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

const router = new HttpRouter()
const near = new HttpRouter()
for (const { links } of [router, near]) links.use(LINKS)
let port = 0
/** Of a router that has the instance on another node. */
let farPort = 0

/** An instance that answers with what it got. */
const program = await place.program(async (request, response) => {
  const { method, url, headers } = request
  try {
    const body = await text(request)
    response.writeHead(201, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ method, url, headers, body }))
  } catch {
    // The router has given up.
  }
})

beforeAll(async () => {
  const to = (path: string, method: string, call: string, parameters: string[]) => ({
    ...{ path, method, blueprint: 'shop', slice: 'orders' },
    call: { method: call, parameters },
  })
  const routes = [
    to('/orders', 'POST', 'placeOrder', ['body']),
    to('/orders/{id}', 'GET', 'status', ['id', 'lang']),
    to('/orders/{id}', 'PUT', 'change', ['id', 'body', 'lang']),
    to('/ping', 'GET', 'ping', []),
  ]
  const table = (target: object) => ({
    ...{ version: '1', hop: 'secret' },
    routes: routes.map((route) => ({ ...route, targets: [target as never] })),
  })
  port = await near.listen('127.0.0.1', 0)
  farPort = await router.listen('127.0.0.1', 0)
  near.use(table({ instance: 'orders.1', port: program, isLeaving: false }))
  router.use(table({ instance: 'orders.1', router: `http://127.0.0.1:${port}` }))
})
afterAll(() => {
  void near.close()
  void router.close()
})

type ProxyResponse = {
  status: number
  url?: string
  headers?: object
  body?: string
  detail?: string
}

async function ask(
  method: string,
  path: string,
  body?: string | Buffer,
  headers = {},
  to = port,
): Promise<ProxyResponse> {
  const type = body === undefined ? {} : { 'Content-Type': 'application/json' }
  const answer = await fetch(`http://127.0.0.1:${to}${path}`, {
    ...{ method, headers: { ...type, ...headers } },
    ...(body !== undefined && { body }),
  })
  return { status: answer.status, ...((await answer.json()) as object) }
}

test.each([
  ['POST', '/orders', '{"item":"book"}', 'placeOrder', '{"item":"book"}'],
  ['POST', '/orders', ' [1, 2]', 'placeOrder', ' [1, 2]'],
  ['POST', '/orders', undefined, 'placeOrder', ''],
  ['GET', '/orders/7', undefined, 'status', '{"id":"7"}'],
  ['GET', '/orders/7?lang=de&id=8', undefined, 'status', '{"id":"7","lang":"de"}'],
  ['GET', '/orders/7?lang=de&lang=fr', undefined, 'status', '{"id":"7","lang":["de","fr"]}'],
  ['GET', '/orders/a%2Fb%20%22%C3%B6%F0%9F%98%80', undefined, 'status', '{"id":"a/b \\"ö😀"}'],
  ['PUT', '/orders/7', '{"a":"},{"}', 'change', '{"id":"7","body":{"a":"},{"}}'],
  ['PUT', '/orders/7', '\ufeff"ö"', 'change', '{"id":"7","body":"ö"}'],
  ['PUT', '/orders/7?lang=de', ' 1 ', 'change', '{"id":"7","lang":"de","body": 1 }'],
  ['PUT', '/orders/7', undefined, 'change', '{"id":"7"}'],
  ['GET', '/ping?a=1', undefined, 'ping', '{}'],
])('%s %s with %j calls %s with %s', async (method, path, given, called, input) => {
  for (const to of [port, farPort]) {
    const { status, url, headers, body, ...rest } = await ask(method, path, given, {}, to)
    expect({ status, url, ...rest }).toEqual({ status: 201, url: `/${called}`, method: 'POST' })
    expect(headers).toMatchObject({
      'content-type': 'application/json',
      'aether-call': called,
      'aether-deadline-ms': expect.stringMatching(/^\d+$/),
    })
    expect(body === input || JSON.parse(body ?? '')).toEqual(body === input || JSON.parse(input))
  }
})

test.each(['1,"id":"8"', '{}}', '{"a":1', '"a', ' ', '1/*"*/,"id":"8"/*"*/', "'a'", 'a:1'])(
  'a body %j adds nothing to the input',
  async (body) => {
    const answer = await ask('PUT', '/orders/7', body)
    // What is no JSON at all is for the program to say.
    if (answer.status === 201) expect(() => JSON.parse(answer.body ?? '')).toThrow()
    else expect(answer).toMatchObject({ status: 400, detail: 'The body is not valid JSON.' })
  },
)

test.each([
  ['a form', { 'Content-Type': 'application/x-www-form-urlencoded' }, /Content-Type/],
  ['a compressed body', { 'Content-Encoding': 'gzip' }, /uncompressed/],
])('%s is refused with what would do', async (_, headers, detail) => {
  expect(await ask('POST', '/orders', '{}', headers)).toMatchObject({
    ...{ status: 400, detail: expect.stringMatching(detail) },
  })
})

test('a call says what the client has requested, whatever the client claims', async () => {
  const claim = { 'Aether-Route': 'GET /ping /ping' }
  for (const to of [port, farPort]) {
    expect((await ask('PUT', '//orders//a%20b?lang=de', '1', claim, to)).headers).toMatchObject({
      'aether-route': 'PUT /orders/a%20b?lang=de /orders/{id}',
      'x-forwarded-for': expect.any(String),
    })
  }
})

test('a path with a wrong encoding is refused', async () => {
  expect(await ask('GET', '/orders/%ff')).toMatchObject({ status: 400 })
})

test('too much is refused, also when no length is announced', async () => {
  const large = Buffer.alloc(5 * 1_024 * 1_024, '"')
  expect(await ask('POST', '/orders', large)).toMatchObject({ status: 413 })
  const options = { method: 'PUT', port, path: '/orders/7', host: '127.0.0.1' }
  const answer = await new Promise<number | undefined>((resolve, reject) => {
    const sent = send({ ...options, headers: { 'Content-Type': 'application/json' } })
    sent.on('response', (response) => resolve(response.statusCode)).on('error', reject)
    const piece = Buffer.alloc(64 * 1_024, '1')
    const more = () => {
      while (!sent.destroyed && sent.write(piece));
      sent.once('drain', more)
    }
    more()
  })
  expect(answer).toBe(413)
})

test('a large input arrives whole', async () => {
  const seen = new Promise<string>((resolve) => {
    const server = createServer(async (request, response) => {
      resolve(
        createHash('md5')
          .update(await buffer(request))
          .digest('hex'),
      )
      response.end('{}')
    })
    server.listen(0, '127.0.0.1', () => {
      const targets = [
        { instance: 'a.1', port: (server.address() as AddressInfo).port, isLeaving: false },
      ]
      const call = { method: 'put', parameters: ['id', 'body'] }
      const routes = [{ path: '/{id}', blueprint: 'a', slice: 'a', call, targets }]
      const own = new HttpRouter()
      own.use({ version: '1', hop: '', routes })
      void own.listen('127.0.0.1', 0).then(async (at) => {
        await ask('PUT', '/7', JSON.stringify(LARGE), {}, at)
        server.close()
        await own.close()
      })
    })
  })
  const whole = `{"id":"7","body":${JSON.stringify(LARGE)}}`
  expect(await seen).toBe(createHash('md5').update(whole).digest('hex'))
})

const LARGE = Array.from({ length: 80_000 }, (_, at) => ({ at, text: 'a "b" \\ ö' }))

test('nobody outside speaks for the platform', async () => {
  const headers = { 'Aether-Call': 'other', 'aether-deadline-ms': '1', 'Aether-Hop': 'x' }
  const answer = await ask('GET', '/ping', undefined, headers)
  expect(answer.headers).toMatchObject({ 'aether-call': 'ping' })
  expect(answer.headers).not.toHaveProperty('aether-hop')
  const plain = await place.router(program)
  const passed = await ask('GET', '/shop/', undefined, headers, plain.port)
  expect(JSON.stringify(passed.headers)).not.toContain('aether')
})
