import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '../../../src/cluster/wire/connection.tcp.ts'

/** Announces a frame of a megabyte, and sends so much of it in each tick. Resolves with the drops. */
async function dropsAt(bytesPerTick: number): Promise<string[]> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const sender = connect(server.address().port, '127.0.0.1').setNoDelay().resume()
  const [socket] = (await once(server, 'connection')) as [Socket]
  onTestFinished(() => {
    sender.destroy()
    server.close()
  })
  const drops: string[] = []
  const events = { onPiece() {}, onMessage() {}, onEnd() {}, onDropped: (it) => drops.push(it) }
  const connection = new Connection(socket, events)
  connection.open({ receiving: new Uint8Array(32), sending: new Uint8Array(32) })
  sender.on('error', () => {}).write(Uint8Array.of(0, 16, 0, 0))
  for (let tick = 0; tick < 40 && !connection.hasEnded; tick++) {
    sender.write(new Uint8Array(bytesPerTick))
    await once(socket, 'data')
    connection.tick()
  }
  return drops
}

test('a frame with a damaged length does not swallow the heartbeats after it for good', async () => {
  expect(await dropsAt(1_000)).toEqual(['malformed'])
})

test('a large frame may take long on a slow link', async () => {
  expect(await dropsAt(12_000)).toEqual([])
})
