import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { HttpRemotes } from '../../src/outbound/remotes/remotes.ts'
import type { Remote } from '../../src/slice/index.ts'
import { describeRemotes } from '../support/conformance/remotes.ts'
import { behindProxy, startHttpProxy } from '../support/fixture/http-proxy.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'

describeRemotes('HttpRemotes', async () => {
  const upstream = await Upstream.start()
  const elsewhere = await Upstream.start()
  return {
    remotes: new HttpRemotes('1'),
    remote: upstream,
    requests: upstream.requests,
    answer: (path, reply) => upstream.answer(path, reply),
    elsewhere,
    close: async () => {
      await upstream.close()
      await elsewhere.close()
    },
  }
})

let first: Upstream
let second: Upstream

beforeAll(async () => {
  first = await Upstream.start()
  second = await Upstream.start()
})
afterAll(async () => {
  await first.close()
  await second.close()
})

async function causeOf(remote: Remote) {
  return (await new HttpRemotes('1').get(remote, 'a')).error.cause
}

async function statusOf(remote: Remote, path: string): Promise<number | string> {
  const answered = await new HttpRemotes('1').get(remote, path, { 'x-any': 'a' })
  if (!answered.ok) return answered.error.reason
  answered.value.discard()
  return answered.value.status
}

test('sends the password of a file as it is then, without what editors put around it', async () => {
  const passwordFile = join(temporaryDirectory(), 'password')
  first.answer('a', {})
  for (const password of ['sécret', 'new']) {
    writeFileSync(passwordFile, `\uFEFF${password}\r\n`)
    expect(await statusOf({ url: first.url, username: 'ci', passwordFile }, 'a')).toBe(200)
    const sent = Buffer.from(`ci:${password}`).toString('base64')
    expect(first.requests.at(-1)?.headers).toMatchObject({ authorization: `Basic ${sent}` })
  }
})

test('asks nobody when there is no password', async () => {
  const before = first.requests.length
  const missing = { url: first.url, username: 'ci', passwordFile: '/no/such/file' }
  expect(await statusOf(missing, 'a')).toContain('/no/such/file')
  const unset = { url: first.url, username: 'ci', passwordVariable: 'NO_SUCH_VARIABLE' }
  expect(await statusOf(unset, 'a')).toContain('NO_SUCH_VARIABLE')
  expect(await causeOf(unset)).toBe('password')
  expect(first.requests.length).toBe(before)
})

describe('over HTTPS', () => {
  const certificate = fileURLToPath(
    new URL('../support/fixture/tls/localhost.pem', import.meta.url),
  )
  let secure: Upstream
  beforeAll(async () => {
    const cert = readFileSync(certificate)
    const key = readFileSync(certificate.replace('.pem', '.key'))
    secure = await Upstream.start({ cert, key })
    secure.answer('a', {})
  })
  afterAll(() => secure.close())

  test('trusts a server by its own authority, a file or the text of one, and no other', async () => {
    const { url } = secure
    expect(await statusOf({ name: 'vendor', url }, 'a')).toContain('certificate_authority')
    expect(await statusOf({ url }, 'a')).toMatch(/NODE_EXTRA_CA_CERTS$/)
    const text = readFileSync(certificate, 'utf8')
    for (const certificateAuthority of [certificate, text]) {
      expect(await statusOf({ url, certificateAuthority }, 'a')).toBe(200)
    }
    expect(await statusOf({ url, certificateAuthority: '/no/such' }, 'a')).toContain('/no/such')
  })

  test('tells an untrusted certificate from a port without TLS', async () => {
    expect(await causeOf({ url: secure.url })).toBe('certificate')
    expect(await causeOf({ url: first.url.replace('http:', 'https:') })).toBe('not-tls')
  })

  test.each([
    [403, 'denied'],
    [503, 'unreachable'],
    [500, 'proxy'],
    [undefined, 'slow-proxy'],
  ])('a tunnel that gets the status %s has the cause %s', async (status, cause) => {
    const proxy = createServer().listen(0, '127.0.0.1')
    proxy.on('connect', (_, socket) => {
      onTestFinished(() => void socket.destroy())
      if (status !== undefined) socket.end(`HTTP/1.1 ${status} No\r\n\r\n`)
    })
    await once(proxy, 'listening')
    const httpProxy = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
    const timeoutMs = status === undefined ? 50 : undefined
    expect(await causeOf({ url: secure.url, httpProxy, timeoutMs })).toBe(cause)
    proxy.close()
  })

  test('goes through the HTTP proxy that is named for it', async () => {
    first.answer('a', {})
    const httpProxy = await startHttpProxy()
    const withUser = httpProxy.url.replace('//', '//me:secret@')
    const more = { certificateAuthority: certificate, httpProxy: withUser }
    const credentials = `Basic ${Buffer.from('me:secret').toString('base64')}`
    expect(await statusOf({ url: secure.url, ...more }, 'a')).toBe(200)
    expect(await statusOf({ url: first.url, httpProxy: httpProxy.url }, 'a')).toBe(200)
    expect(httpProxy.requests).toEqual([
      `CONNECT 127.0.0.1:${secure.port} ${credentials}`,
      `GET ${first.url}/a`,
    ])
    httpProxy.close()
  })
})

test('goes through the HTTP proxy of the usual variables, except to loopback', async () => {
  const httpProxy = await startHttpProxy()
  vi.stubEnv('http_proxy', httpProxy.url)
  first.answer('a', {})
  const url = behindProxy(first.url)
  expect(await statusOf({ url }, 'a')).toBe(200)
  expect(await statusOf(first, 'a')).toBe(200)
  expect(httpProxy.requests).toEqual([`GET ${url}/a`])
  vi.unstubAllEnvs()
  httpProxy.close()
})

test('decides for each redirect whether it goes through the HTTP proxy', async () => {
  const httpProxy = await startHttpProxy()
  onTestFinished(() => {
    vi.unstubAllEnvs()
    httpProxy.close()
  })
  vi.stubEnv('http_proxy', httpProxy.url.replace('http://', ''))
  const far = `${behindProxy(second.url)}/there`
  first.answer('away', { status: 302, headers: { Location: far } })
  second.answer('there', { status: 302, headers: { Location: `${first.url}/back` } })
  first.answer('back', {})
  expect(await statusOf(first, 'away')).toBe(200)
  expect(httpProxy.requests).toEqual([`GET ${far}`])
})

test('names what is wrong with a token or a proxy, without the secret', async () => {
  const token = await statusOf({ url: first.url, bearer: true, password: 'sec\nret' }, 'a')
  expect(token).toBe('the configured upstream token must be a single line of ASCII characters')
  const proxy = await statusOf({ url: first.url, httpProxy: 'http://me:secret@127.0.0.1:x' }, 'a')
  expect(proxy).toBe('http_proxy must be a URL such as http://proxy:3128')
})

test('waits for an answer as long as it is told', async () => {
  const silent = createServer(() => {}).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const { port } = silent.address() as AddressInfo
  const remote = { url: `http://127.0.0.1:${port}`, timeoutMs: 50 }
  expect(await statusOf(remote, 'a')).toMatch(/timeout/i)
  expect(await causeOf(remote)).toBe('slow')
  silent.close()
  silent.closeAllConnections()
})

test('does not hold connections for answers that nobody reads', async () => {
  first.answer('missing', { status: 404, body: 'no such file' })
  const remotes = new HttpRemotes('1')
  const before = performance.now()
  // More than there may be connections: the next request would wait until the server closes one.
  for (let i = 0; i < 40; i++) {
    const answered = await remotes.get(first, 'missing')
    if (answered.ok) answered.value.discard()
  }
  expect(performance.now() - before).toBeLessThan(4_000)
})

test('follows a relative redirect in UTF-8', async () => {
  const Location = Buffer.from('../é').toString('latin1')
  first.answer('old/name', { status: 301, headers: { Location } })
  first.answer('%C3%A9', {})
  expect(await statusOf(first, 'old/name')).toBe(200)
})

test('sends no credentials from headers or URLs to another origin', async () => {
  const Location = `${second.url.replace('//', '//me:secret@')}/open`
  first.answer('private', { status: 302, headers: { Location } })
  second.answer('open', {})
  const headers = { Authorization: 'Bearer secret', Cookie: 'secret' }
  expect(await new HttpRemotes('1').get(first, 'private', headers)).toMatchObject({ ok: true })
  const sent = Object.keys(second.requests.at(-1).headers)
  expect(sent.sort()).toEqual(['connection', 'host', 'user-agent'])
})
