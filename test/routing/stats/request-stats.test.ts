import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { BoundSocket } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { HttpRouter } from '../../../src/routing/proxy/router.http.ts'
import { Place } from '../place.ts'

const place = new Place()
afterAll(() => place.end())

test('the traffic of a route counts answers, bytes, time and what is under way', async () => {
  let answerLast = () => {}
  const program = await place.program((request, response) => {
    if (request.url === '/last') answerLast = () => response.end()
    else request.resume().on('end', () => response.writeHead(201).end('a'.repeat(1_000)))
  })
  const { router, port } = await place.router(program)
  const of = (route: string) => router.traffic.traffic.find((it) => it.route === route)
  expect(of('/shop/*')).toMatchObject({ slice: 'web', requests: [0, 0, 0, 0, 0, 0], underWay: 0 })
  const head = 'Host: a\r\nContent-Length: 5000\r\n\r\n'
  const client = place.client(port, `POST /shop/a HTTP/1.1\r\n${head}${'b'.repeat(5_000)}`)
  await client.until('aaa')
  client.socket.write('GET /none HTTP/1.1\r\nHost: a\r\n\r\n')
  await client.until(' 404 ')
  client.socket.write('GET /shop/last HTTP/1.1\r\nHost: a\r\n\r\n')
  await expect.poll(() => of('/shop/*')?.underWay).toBe(1)
  const counted = of('/shop/*')
  expect(counted).toMatchObject({ requests: [0, 0, 1, 0, 0, 0], retries: 0 })
  expect(counted?.durations.reduce((sum, each) => sum + each)).toBe(1)
  expect(counted?.receivedBytes).toBe(5_000 + head.length + 'POST /shop/a HTTP/1.1\r\n'.length)
  expect(counted?.sentBytes).toBeGreaterThan(1_000)
  expect(of('')?.requests[4]).toBe(1)
  // The client leaves before its answer.
  client.socket.destroy()
  await expect.poll(() => of('/shop/*')?.requests[4]).toBe(1)
  expect(of('/shop/*')?.underWay).toBe(0)
  answerLast()
})

test('clients that leave before there are routes are not counted', async () => {
  const router = new HttpRouter()
  const port = await router.listenOn(new BoundSocket({ host: '127.0.0.1', port: 0 }).fd())
  const leaving = place.client(port, 'GET /a HTTP/1.1\r\nHost: a\r\n\r\n')
  const staying = place.client(port, 'GET /b HTTP/1.1\r\nHost: a\r\n\r\n')
  // The router closes its side when it has read the request and the end.
  leaving.socket.end()
  await leaving.ended()
  router.use({ version: '1', hop: '', routes: [] })
  await staying.until(' 404 ')
  staying.socket.destroy()
  await expect.poll(() => router.traffic.traffic[0]).toMatchObject({ underWay: 0 })
  expect(router.traffic.traffic[0]?.requests[4]).toBe(1)
  await router.close()
})

test('a log that nobody takes leaves out lines', async () => {
  const writer = `
    import { AccessLog } from './src/routing/stats/access-log.driver.ts'
    import { mock } from 'node:test'
    mock.timers.enable({ apis: ['setTimeout', 'Date'] })
    performance.now = () => Date.now()
    const log = new AccessLog()
    for (let ms = 0; ms < 10_000; ms += 20) {
      for (let count = 0; count < 100; count++) log.write(() => 'x'.repeat(5_000))
      mock.timers.tick(20)
    }
    process.stdout.on('drain', () => log.close())
    process.stderr.end('written')`
  const child = spawn(process.execPath, ['--no-warnings', '--input-type=module', '--eval', writer])
  await once(child.stderr, 'data')
  const lines = (await text(child.stdout)).trim().split('\n')
  // Those of the first moment, and as many that wait for their turn.
  expect(lines.length).toBeLessThan(2_100)
  expect(lines.at(-1)?.slice(0, 100)).toMatch(/"\d+ more requests"/)
})
