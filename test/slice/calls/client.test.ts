import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { CallClient } from '../../../src/slice/calls/client.driver.ts'

test('a call that is made while the client connects opens no second connection', async () => {
  let upgrades = 0
  const node = createServer()
  node.on('upgrade', (_, socket: Socket) => {
    upgrades++
    // A client that is denied does not reconnect after the test.
    setTimeout(() => socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n'), 50)
  })
  await once(node.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void node.close())
  const { port } = node.address() as AddressInfo

  const client = new CallClient(`http://127.0.0.1:${port}`, 'token')

  await expect(client.call('shop', 'list', undefined)).rejects.toMatchObject({ kind: 'forbidden' })
  expect(upgrades).toBe(1)
})
