import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

// The time limits of routes run in virtual time.
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

const head = (...lines: string[]) =>
  ['POST /shop/ HTTP/1.1', 'Host: a', 'Connection: close', ...lines, '', ''].join('\r\n')

test('a program that does not answer within the time of its route loses the request', async () => {
  const closed = Promise.withResolvers<void>()
  const half = Promise.withResolvers<void>()
  const whole = Promise.withResolvers<void>()
  const program = await place.rawProgram((text, socket) => {
    if (text.endsWith('ab')) half.resolve()
    if (text.endsWith('abcd')) whole.resolve()
    socket.once('close', closed.resolve)
  })
  const { port, router } = await place.limitedRouter({ timeoutMs: 100 }, program)
  const client = place.client(port, `${head('Content-Length: 4')}ab`)
  await half.promise
  // The time begins when the whole request has come.
  vi.advanceTimersByTime(200)
  expect(router.busy).toHaveLength(1)
  client.socket.write('cd')
  await whole.promise
  vi.advanceTimersByTime(100)
  expect(await client.ended()).toMatch(/^HTTP\/1.1 504 .*web did not respond within 100 ms/s)
  await closed.promise
  expect(router.busy).toHaveLength(0)
})

test('an answer that has begun in time may take longer', async () => {
  const late = Promise.withResolvers<void>()
  const program = await place.program(async (_, response) => {
    response.write('first')
    await late.promise
    response.end('last')
  })
  const { port } = await place.limitedRouter({ timeoutMs: 100 }, program)
  const client = place.client(port, head('Content-Length: 0'))
  await client.until('first')
  vi.advanceTimersByTime(300)
  late.resolve()
  expect(await client.ended()).toMatch(/first[\s\S]*last/)
})

test('a body that is too long is refused: at once when its length is told, else as soon as it is', async () => {
  let received = ''
  const program = await place.rawProgram((text) => {
    received = text
  })
  const { port } = await place.limitedRouter({ bodyBytesMax: 2_048 }, program)
  const announced = place.client(port, head('Content-Length: 2049', 'Expect: 100-continue'))
  expect(await announced.ended()).toMatch(/^HTTP\/1.1 413 .*larger than 2.0 KB/s)
  expect(received).toBe('')
  const client = place.client(port, head('Transfer-Encoding: chunked'))
  const chunk = `400\r\n${'a'.repeat(1_024)}\r\n`
  client.socket.write(chunk + chunk)
  // The parser may join the chunks.
  await expect.poll(() => received.match(/a{1024}/g)).toHaveLength(2)
  client.socket.write('1\r\na\r\n')
  expect(await client.until('\r\n\r\n')).toMatch(/^HTTP\/1.1 413 /)
})
