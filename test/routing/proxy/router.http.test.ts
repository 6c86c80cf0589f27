import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { HttpRouter } from '../../../src/routing/proxy/router.http.ts'
import { freePort } from '../../support/fixture/port.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededBytes, seededRandom } from '../../support/twin/random.ts'
import { LINKS } from '../place.ts'

const servers: { close(): void }[] = []
afterAll(() => {
  for (const server of servers) server.close()
})

/** A program behind the router. */
async function program(
  handle: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<number> {
  return listen(createServer(handle))
}

async function listen(server: Server): Promise<number> {
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

type ProxyResponse = { status: number; headers: Record<string, unknown>; body: Buffer }

function ask(path: string, options: object = {}, body?: Readable): Promise<ProxyResponse> {
  return new Promise((resolve, reject) => {
    const asked = request({ host: '127.0.0.1', port, path, ...options }, (response) => {
      const { statusCode = 0, headers } = response
      buffer(response).then((body) => resolve({ status: statusCode, headers, body }), reject)
    })
    asked.on('error', reject)
    if (body === undefined) asked.end()
    else body.pipe(asked)
  })
}

let router: HttpRouter
let port = 0

beforeEach(async () => {
  router = new HttpRouter(undefined, seededRandom(SEED))
  router.links.use(LINKS)
  port = await router.listen('127.0.0.1', 0)
  servers.push({ close: () => void router.close() })
})

function routeTo(...ports: number[]): void {
  const targets = ports.map((to, at) => ({ instance: `web.${at}`, port: to, isLeaving: false }))
  const routes = [{ path: '/shop/*', blueprint: 'shop', slice: 'web', targets }]
  router.use({ version: '1', hop: 'secret', routes })
}

describe('a request', () => {
  test('reaches the program without its prefix, with what proxies say of the client', async () => {
    routeTo(
      await program(({ url, headers }, response) =>
        response.end(`${url} ${JSON.stringify(headers)}`),
      ),
    )
    const { body } = await ask('/shop/cart?a=1', {
      headers: { host: 'shop.test', connection: 'x-a', 'x-a': '1', 'x-b': '2' },
    })
    const [path, headers = ''] = body.toString().split(/ (.*)/s)
    expect(path).toBe('/cart?a=1')
    expect(JSON.parse(headers)).toMatchObject({
      host: 'shop.test',
      'x-b': '2',
      'x-forwarded-prefix': '/shop',
      'x-forwarded-host': 'shop.test',
      'x-forwarded-proto': 'http',
      'x-forwarded-port': '80',
      'x-forwarded-for': '127.0.0.1',
      'x-real-ip': '127.0.0.1',
    })
    expect(headers).not.toContain('x-a')
  })

  test('has one id in the program and in every answer, and keeps what traces it', async () => {
    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
    routeTo(
      await program(({ headers }, response) =>
        response.setHeader('X-Request-Id', 'of the program').end(JSON.stringify(headers)),
      ),
    )
    const { headers, body } = await ask('/shop/', { headers: { traceparent, tracestate: 'a=1' } })
    const id = headers['x-request-id']
    expect(id).toMatch(/^[0-9a-f-]{36}$/)
    expect(JSON.parse(body.toString())).toMatchObject({
      'x-request-id': id,
      traceparent,
      tracestate: 'a=1',
    })
    const refused = await ask('/nowhere', { headers: { 'X-Request-Id': 'mine-7' } })
    expect(refused).toMatchObject({ status: 404, headers: { 'x-request-id': 'mine-7' } })
  })

  test.each(['content-length', 'transfer-encoding'])(
    'carries a large body with %s both ways',
    async (framing) => {
      routeTo(await program((incoming, response) => incoming.pipe(response)))
      const sent = seededBytes(SEED, 3_000_000)
      const headers = framing === 'content-length' ? { 'content-length': sent.length } : {}
      const { body } = await ask(
        '/shop/',
        { method: 'POST', headers },
        Readable.from([sent.subarray(0, 7), sent.subarray(7)]),
      )
      expect(createHash('md5').update(body).digest('hex')).toBe(
        createHash('md5').update(sent).digest('hex'),
      )
    },
  )

  test('is answered as the program answers, whatever the way in which it ends', async () => {
    routeTo(
      await program(({ url }, response) => {
        if (url === '/empty') response.writeHead(204).end()
        else if (url === '/cached') response.writeHead(304, { etag: '"1"' }).end()
        else
          response
            .writeHead(418, 'Teapot', { 'content-length': 3, 'set-cookie': ['a=1', 'b=2'] })
            .end('tea')
      }),
    )
    expect(await ask('/shop/empty')).toMatchObject({ status: 204, body: Buffer.alloc(0) })
    expect(await ask('/shop/cached')).toMatchObject({ status: 304, headers: { etag: '"1"' } })
    expect(await ask('/shop/', { method: 'HEAD' })).toMatchObject({
      status: 418,
      headers: { 'content-length': '3' },
    })
    expect(await ask('/shop/')).toMatchObject({
      status: 418,
      headers: { 'set-cookie': ['a=1', 'b=2'] },
      body: Buffer.from('tea'),
    })
  })

  test('goes to another instance when one takes no connections', async () => {
    const gone = await freePort()
    routeTo(gone, await program((_, response) => response.end('here')))
    for (let count = 0; count < 4; count++) {
      const { body } = await ask('/shop/', { method: 'POST' }, Readable.from(['x']))
      expect(body.toString()).toBe('here')
    }
  })

  test('is repeated when a connection that was kept open has been closed', async () => {
    const server = createServer((_, response) => response.end('ok'))
    server.keepAliveTimeout = 1
    routeTo(await listen(server))
    for (let count = 0; count < 5; count++) {
      expect((await ask('/shop/')).status).toBe(200)
      server.closeIdleConnections()
    }
  })
})

describe('an answer', () => {
  test('of something else than HTTP is a bad gateway', async () => {
    routeTo(await listen(createTcpServer((socket) => socket.end('SSH-2.0\r\n\r\n'))))
    expect(await ask('/shop/')).toMatchObject({ status: 502 })
  })

  test('that breaks off breaks off for the client too', async () => {
    routeTo(
      await program((_, response) => {
        response.writeHead(200, { 'content-length': 100 })
        response.write('half', () => response.destroy())
      }),
    )
    await expect(ask('/shop/')).rejects.toThrow(/aborted|socket hang up/)
  })

  test('is 503 while no instance is healthy, and 404 where nothing is routed', async () => {
    routeTo()
    expect(await ask('/shop/')).toMatchObject({ status: 503, headers: { 'retry-after': '1' } })
    expect(await ask('/elsewhere')).toMatchObject({ status: 404 })
  })
})

test('another node is asked by way of its router, once', async () => {
  const other = new HttpRouter()
  other.links.use(LINKS)
  const otherPort = await other.listen('127.0.0.1', 0)
  servers.push({ close: () => void other.close() })
  const here = await program(({ url, headers }, response) =>
    response.end(`${url} ${headers['x-forwarded-prefix']} ${headers['x-forwarded-for']}`),
  )
  const table = (target: object) => ({
    version: '1',
    hop: 'secret',
    routes: [{ path: '/shop/*', blueprint: 'shop', slice: 'web', targets: [target as never] }],
  })
  other.use(table({ instance: 'web.1', port: here, isLeaving: false }))
  router.use(table({ instance: 'web.1', router: `http://127.0.0.1:${otherPort}` }))
  expect((await ask('/shop/a')).body.toString()).toBe('/a /shop 127.0.0.1')
  // Each believes the other to have it: nobody asks in circles.
  other.use(table({ instance: 'web.1', router: `http://127.0.0.1:${port}` }))
  expect((await ask('/shop/a')).status).toBe(503)
})
