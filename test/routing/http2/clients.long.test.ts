/** HTTP/2 with Chromium, curl and Java's `HttpClient`. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../console/chromium.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Place } from '../place.ts'
import { CERTIFICATE, fillMemory, secureRouter } from './fixture.ts'

const place = new Place()
afterAll(() => place.end())

const run = promisify(execFile)

async function serve(request, response) {
  if (request.url.startsWith('/events')) {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: event\n\n')
    return
  }
  const { length } = await buffer(request)
  response.setHeader('Content-Type', 'text/html')
  response.end(`${length} ${request.headers['transfer-encoding']}`)
}

function greet(socket, { headers }) {
  const key = `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`
  const accept = createHash('sha1').update(key).digest('base64')
  socket.on('error', () => {})
  socket.write('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n')
  socket.write(`Sec-WebSocket-Accept: ${accept}\r\n\r\n\x81\x05hello`, 'latin1')
}

const { origin } = await secureRouter(place, await place.program(serve, greet))

test('Chromium loads a page with ten open event streams and a WebSocket', async () => {
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ ignoreHTTPSErrors: true })
  await page.goto(`${origin}/shop/`)
  const loaded = await page.evaluate(async () => {
    const first = (source) =>
      new Promise((resolve) => source.addEventListener('message', ({ data }) => resolve(data)))
    const streams = Array.from({ length: 10 }, (_, at) => new EventSource(`events/${at}`))
    const messages = await Promise.all([...streams, new WebSocket('socket')].map(first))
    const [{ nextHopProtocol }] = performance.getEntriesByType('navigation')
    return { messages, nextHopProtocol, status: (await fetch('more')).status }
  })
  const messages = [...Array(10).fill('event'), 'hello']
  expect(loaded).toEqual({ messages, nextHopProtocol: 'h2', status: 200 })

  const missing = await page.goto(`${origin}/other`)
  expect(await page.title()).toBe('404 Not found')
  expect(await page.innerText('code')).toBe(missing.headers()['x-request-id'])
})

test('Chromium leaves a full router for HTTP/1.1, and repeats no open request', async () => {
  const orders = []
  const program = await place.program((request, response) =>
    request.url === '/order' ? orders.push(response) : serve(request, response),
  )
  const { origin } = await secureRouter(place, program)
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ ignoreHTTPSErrors: true })
  await page.goto(`${origin}/shop/`)
  const post = (path) =>
    page.evaluate(async (url) => {
      return (await fetch(url, { method: 'POST', body: 'a'.repeat(600_000) })).text()
    }, path)
  const ordered = post('order')
  await expect.poll(() => orders.length).toBe(1)
  await buffer(orders[0].req)
  await fillMemory(origin)
  expect(await post('upload')).toMatch(/^600000 /)
  const protocol = () => performance.getEntriesByName(`${location}upload`)[0]?.nextHopProtocol
  await expect.poll(() => page.evaluate(protocol)).toBe('http/1.1')
  for (const [index, response] of orders.entries()) response.end(`order ${index + 1}`)
  expect(await ordered).toBe('order 1')
})

test('curl uploads a body without a length', async () => {
  const flags = ['--cacert', CERTIFICATE, '--noproxy', '*', '--write-out', ' %{http_version}']
  const curl = run('curl', [...flags, '--upload-file', '-', `${origin}/shop/a`])
  curl.child.stdin.end(Buffer.alloc(5_000_000))
  expect((await curl).stdout).toBe('5000000 chunked 2')
})

const UPLOAD = `
import java.io.*;
import java.net.URI;
import java.net.http.*;

class Upload {
  public static void main(String[] urls) throws Exception {
    var client = HttpClient.newHttpClient();
    var body = HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(new byte[5_000_000]));
    for (var url : urls) {
      var request = HttpRequest.newBuilder(URI.create(url)).POST(body).build();
      var response = client.send(request, HttpResponse.BodyHandlers.ofString());
      System.out.println(response.version() + " " + response.statusCode() + " " + response.body());
    }
  }
}`

test("Java's HttpClient uploads a body without a length, and reads an early refusal", async () => {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'Upload.java'), UPLOAD)
  const store = ['-keystore', 'trusted', '-storepass', 'secret']
  await run('keytool', ['-importcert', '-noprompt', '-file', CERTIFICATE, ...store], { cwd })
  const trust = ['-Djavax.net.ssl.trustStore=trusted', '-Djavax.net.ssl.trustStorePassword=secret']
  const urls = [`${origin}/other`, `${origin}/shop/a`]
  const { stdout } = await run('java', [...trust, 'Upload.java', ...urls], { cwd })
  expect(stdout).toMatch(/^HTTP_2 404 .*\nHTTP_2 200 5000000 chunked\n$/)
})
