/** What becomes of a connection that was silent for too long. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { Connections, INACTIVITY_TIMEOUT_MS } from '../../../src/node/http/connections.ts'
import { HttpExchange } from '../../../src/node/http/exchange.ts'

/** A request whose time is up after `handle`. Its handler answers afterwards. */
async function overdue(method: string, handle = (_: ServerResponse) => {}): Promise<Response> {
  const connections = new Connections(INACTIVITY_TIMEOUT_MS)
  const server = createServer((request: IncomingMessage, response) => {
    connections.add(request.socket)
    connections.enqueue(request, response, () => {
      connections.onRequestStart(new HttpExchange(request, response, false))
      handle(response)
      setImmediate(() => {
        connections.onTimeout(request.socket)
        response.end('too late')
      })
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { method })
}

test.each(['GET', 'HEAD'])('a %s that has no answer yet is told to try again', async (method) => {
  const answer = await overdue(method)
  expect([answer.status, answer.headers.get('retry-after')]).toEqual([503, '1'])
  if (method === 'GET') expect(await answer.json()).toMatchObject({ status: 503 })
})

test('a write is cut, since 503 would say that nothing was written', async () => {
  await expect(overdue('PUT')).rejects.toThrow('fetch failed')
})

test('an answer that has begun is cut', async () => {
  const answer = overdue('GET', (response) => response.write('the beginning'))
  await expect(answer.then((it) => it.text())).rejects.toThrow()
})
