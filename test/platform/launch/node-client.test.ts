import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { NodeClient } from '../../../src/platform/launch/node-client.http.ts'
import { connectLink } from '../../../src/slice/calls/connect.tcp.ts'

const FIXTURES = join(import.meta.dirname, '../../support/fixture/tls')

test('a slice reaches its node whatever name the certificate of the node is for', async () => {
  const [cert, key] = ['shop-ec.pem', 'shop-ec.key'].map((it) => readFileSync(join(FIXTURES, it)))
  const server = createServer({ cert, key }, (_, response) => response.writeHead(403).end('no'))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const client = new NodeClient(url, 'token')
  expect(await client.send({ method: 'GET', path: '/' }, 2_000)).toMatchObject({ status: 403 })
  expect(await connectLink({ url, method: 'GET', path: '/' }, {})).toEqual({ status: 403 })
})
