import { once } from 'node:events'
import { connect } from 'node:net'
import { Worker } from 'node:worker_threads'
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { DEFAULT_EDGE } from '../../../src/routing/control/edge.ts'
import { ask, Client, Place } from '../place.ts'

const place = new Place()
afterAll(() => place.end())

const MIB = 1_024 * 1_024

/** Reads nothing until it has sent everything, as many clients do; a reset then loses the answer. */
async function answerAfterSending(port: number, text: string): Promise<Client> {
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  onTestFinished(() => void socket.destroy())
  await new Promise<void>((resolve, reject) => {
    socket.on('error', reject).write(text, (cause) => (cause ? reject(cause) : resolve()))
  })
  return new Client(socket)
}

describe('an upload that the program refuses unread, and closes', () => {
  /** In a thread of its own, so that it closes while the router is writing. */
  async function refusingProgram(answer: string): Promise<number> {
    const source = `
      const { parentPort, workerData } = require('node:worker_threads')
      const server = require('node:net').createServer((socket) => {
        socket.on('error', () => {})
        socket.once('data', () => socket.pause().write(workerData, () => socket.destroy()))
      })
      server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port))`
    const worker = new Worker(source, { eval: true, workerData: answer })
    onTestFinished(async () => void (await worker.terminate()))
    return (await once(worker, 'message'))[0]
  }

  const body = 'a'.repeat(4 * MIB)
  const SIZED = `Content-Length: ${body.length}\r\n\r\n${body}`
  const CHUNKED = `Transfer-Encoding: chunked\r\n\r\n400000\r\n${body}\r\n0\r\n\r\n`

  test.each([
    ['with a length', '413 Large\r\nContent-Length: 7', SIZED],
    ['in chunks', '401 Who\r\nContent-Length: 7', CHUNKED],
    ['of a client that closes', '413 Large\r\nContent-Length: 7', `Connection: close\r\n${SIZED}`],
    ['with an answer that has no length', '413 Large', SIZED],
  ])('%s gets the answer of the program', async (_, head, rest) => {
    const near = await place.router(await refusingProgram(`HTTP/1.1 ${head}\r\n\r\nrefused`))
    const targets = [{ instance: 'web.0', router: `http://127.0.0.1:${near.port}` }]
    const far = await place.limitedRouter({ targets })
    for (const { port } of [near, near, far, far]) {
      const client = await answerAfterSending(port, `POST /shop/ HTTP/1.1\r\nHost: a\r\n${rest}`)
      expect(await client.until('\r\n\r\n')).toContain(`HTTP/1.1 ${head.slice(0, 3)} `)
      await client.until(head.includes('Length') ? 'refused' : 'refused\r\n0\r\n\r\n')
    }
  })

  test('is a bad gateway when there was no answer', async () => {
    const { port } = await place.router(await refusingProgram(''))
    const client = await answerAfterSending(port, `POST /shop/ HTTP/1.1\r\nHost: a\r\n${SIZED}`)
    expect(await client.until('"}')).toMatch(/^HTTP\/1.1 502 /)
  })
})

const GET = 'GET /shop/a?secret HTTP/1.1\r\nHost: a\r\n'

test.each([
  ['large cookies', `${GET}Cookie: a=${'b'.repeat(17_000)}\r\n\r\n`, 431, 'delete the cookies'],
  ['a head of megabytes', `${GET}X-A: ${'b'.repeat(4 * MIB)}\r\n\r\n`, 431, 'exceed 16 KB'],
  ['a long query', GET.replace('secret', 'secret'.repeat(3_000)), 431, 'The URL and headers'],
  ['many headers', `${GET}${'X-A: b\r\n'.repeat(100)}\r\n`, 431, 'more than 100 headers'],
  ['a broken header', `${GET}X A: b\r\n\r\n`, 400, 'not valid HTTP: Invalid header token'],
  ['no host', 'GET /shop/a HTTP/1.1\r\n\r\n', 400, 'no Host header'],
  ['an unknown expectation', `${GET}Expect: more\r\n\r\n`, 417, '100-continue'],
])('a request with %s is told why, counted and logged', async (_, text, status, reason) => {
  const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => output.mockRestore())
  const { router, port } = await place.router()
  const edge = { ...DEFAULT_EDGE, version: '1', logsRequests: true }
  router.use({ version: '2', hop: 'secret', routes: [], edge })
  const client = await answerAfterSending(port, text)
  const [head = '', body = ''] = (await client.until('"}')).split('\r\n\r\n')
  expect(head).toContain(`HTTP/1.1 ${status} `)
  expect(JSON.parse(body)).toMatchObject({ status, detail: expect.stringContaining(reason) })
  client.socket.end()
  await client.ended()
  const logged = () => output.mock.calls.map(([line]) => line).join('')
  await expect.poll(logged).toContain('\n')
  const requestId = /^X-Request-Id: (.*)$/m.exec(head)?.[1]
  const line = { requestId, status, method: 'GET', path: '/shop/a', remote: '127.0.0.1' }
  expect(JSON.parse(logged())).toMatchObject(line)
  expect(logged()).not.toContain('secret')
  expect(router.traffic.traffic[0]).toMatchObject({ requests: [0, 0, 0, 0, 1, 0], underWay: 0 })
})

test('the headers that one router adds do not make the next one refuse a request', async () => {
  const near = await place.router(await place.program((_, response) => response.end()))
  const targets = [{ instance: 'web.0', router: `http://127.0.0.1:${near.port}` }]
  const { port } = await place.limitedRouter({ targets })
  const headers = Object.fromEntries(Array.from({ length: 98 }, (_, at) => [`X-${at}`, 'a']))
  expect((await ask(port, '/shop/', headers)).status).toBe(200)
})
