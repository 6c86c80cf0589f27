import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { afterAll, beforeEach, expect, test } from 'vitest'
import type { Edge } from '../../src/routing/control/edge.ts'
import type { HttpRouter } from '../../src/routing/proxy/router.http.ts'
import { freePort } from '../support/fixture/port.ts'
import { Place } from './place.ts'

const FIXTURES = join(import.meta.dirname, '../support/fixture/tls')

function certificate(file: string, kind: string, ...names: string[]) {
  const [chain, key] = ['pem', 'key'].map((end) =>
    readFileSync(join(FIXTURES, `${file}.${end}`), 'utf8'),
  )
  return { names, kind, untilMs: Date.parse('2126-01-01'), chain: chain ?? '', key: key ?? '' }
}

const SHOP_EC = certificate('shop-ec', 'ec', 'shop.test', 'www.shop.test')
const SHOP_RSA = certificate('shop-rsa', 'rsa', 'shop.test', 'www.shop.test')
const WILDCARD = certificate('wildcard', 'ec', '*.shop.test')
const OTHER = certificate('localhost', 'ec', 'localhost')

const place = new Place()
afterAll(() => place.end())
let router: HttpRouter
let program: number
let port: number
let tlsPort: number

function use(version: string, certificates: Edge['certificates'], more: Partial<Edge> = {}): void {
  const plain = { redirects: false, trustedProxies: [], logsRequests: false }
  const edge: Edge = { version, certificates, ...plain, ...more }
  const targets = [{ instance: 'web.0', port: program, isLeaving: false }]
  const routes = [{ path: '/*', blueprint: 'shop', slice: 'web', targets }]
  router.use({ version, hop: 'secret', routes, edge })
}

beforeEach(async () => {
  program = await place.program((asked, response) => {
    asked.pipe(response.writeHead(200, { 'X-Seen': `${asked.headers['x-forwarded-proto']}` }))
  })
  const placed = await place.router()
  router = placed.router
  port = placed.port
  use('1', [OTHER, SHOP_EC, SHOP_RSA, WILDCARD])
  tlsPort = await router.listenWithTls({ host: '127.0.0.1', port: 0 })
})

/** The certificate for a client that names this host. */
async function shownTo(servername: string | undefined, options: ConnectionOptions = {}) {
  const socket = await connected({ ...(servername && { servername }), ...options })
  const { subject, pubkey } = socket.getPeerCertificate()
  socket.destroy()
  return { name: subject.CN, isRsa: (pubkey?.length ?? 0) > 200 }
}

function connected(options: ConnectionOptions): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const given = { host: '127.0.0.1', port: tlsPort, rejectUnauthorized: false, ...options }
    const socket = connect(given, () => resolve(socket)).on('error', reject)
  })
}

test('a client gets the certificate of the host that it names, of the kind that it can use', async () => {
  expect(await shownTo('shop.test')).toEqual({ name: 'shop.test', isRsa: false })
  expect(await shownTo('WWW.shop.test')).toEqual({ name: 'shop.test', isRsa: false })
  expect(await shownTo('a.shop.test')).toEqual({ name: '*.shop.test', isRsa: false })
  const old = { sigalgs: 'RSA-PSS+SHA256:RSA+SHA256' }
  expect(await shownTo('shop.test', old)).toEqual({ name: 'shop.test', isRsa: true })
  for (const host of [undefined, 'a.b.shop.test', 'nobody.test']) {
    expect(await shownTo(host)).toMatchObject({ name: 'aether test server' })
  }
})

test('a request passes with its body, and the program learns that it came with TLS', async () => {
  const sent = 'a'.repeat(300_000)
  const answer = await new Promise<{ seen: unknown; body: string }>((resolve, reject) => {
    const options = { port: tlsPort, host: '127.0.0.1', rejectUnauthorized: false, method: 'POST' }
    request(options, (response) => {
      const seen = response.headers['x-seen']
      text(response).then((body) => resolve({ seen, body }), reject)
    })
      .on('error', reject)
      .end(sent)
  })
  expect(answer).toEqual({ seen: 'https', body: sent })
})

test('a renewed certificate is used at once, and no connection ends for it', async () => {
  const socket = await connected({ servername: 'shop.test' })
  use('2', [SHOP_RSA])
  expect(await shownTo('shop.test')).toEqual({ name: 'shop.test', isRsa: true })
  expect(await shownTo(undefined)).toEqual({ name: 'shop.test', isRsa: true })
  socket.write('GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n')
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200 OK/)
})

test('a host with a certificate is reached with TLS alone, on the port that the client can reach', async () => {
  use('3', [WILDCARD], { redirects: true })
  const ask = async (host: string, path: string, more = '') => {
    const head = `POST ${path} HTTP/1.1\r\nHost: ${host}\r\n${more}Connection: close\r\n\r\n`
    const answer = await place.client(port, head).ended()
    return [answer.slice(9, 12), /^Location: (.*)\r$/m.exec(answer)?.[1]]
  }
  const host = `a.shop.test:${port}`
  expect(await ask(host, '/b?c=1')).toEqual(['308', `https://a.shop.test:${tlsPort}/b?c=1`])
  // The system or a container leads its port 80 here.
  expect(await ask('a.shop.test', '//b/../c')).toEqual(['308', 'https://a.shop.test//c'])
  const proxied = await ask('a.shop.test', '/b', 'X-Forwarded-Prefix: /edge\r\n')
  expect(proxied).toEqual(['308', 'https://a.shop.test/edge/b'])
  expect(await ask(host, '/.well-known/acme-challenge/x')).toEqual(['200', undefined])
  expect(await ask(host, '/', 'X-Forwarded-Proto: https\r\n')).toEqual(['200', undefined])
  const targets = [{ instance: 'web.0', router: `http://127.0.0.1:${port}` }]
  const near = await place.limitedRouter({ targets })
  const forwarded = `GET /shop/ HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`
  expect(await place.client(near.port, forwarded).ended()).toMatch(/^HTTP\/1.1 200/)
  expect(await ask(`127.0.0.1:${port}`, '/')).toEqual(['200', undefined])
  expect(await ask('evil.test/a.shop.test', '/')).toEqual(['400', undefined])
})

test('an ACME client gets the challenges of all hosts', async () => {
  const acmePort = await place.program(({ url }, response) => response.end(`challenge ${url}`))
  use('4', [WILDCARD], { redirects: true, acmePort })
  const path = '/.well-known/acme-challenge/x'
  const client = place.client(port, `GET ${path} HTTP/1.1\r\nHost: a.shop.test\r\n\r\n`)
  await client.until(`challenge ${path}`)
  const nobody = await freePort()
  use('5', [WILDCARD], { redirects: true, acmePort: nobody })
  const late = place.client(port, `GET ${path} HTTP/1.1\r\nHost: a.shop.test\r\n\r\n`)
  await late.until(`No local server is responding on port ${nobody}.`)
})
