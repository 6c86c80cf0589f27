import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '../../../src/cluster/wire/connection.tcp.ts'
import { FrameWriter } from '../../../src/cluster/wire/frame.ts'

const KEY = new Uint8Array(32)

/** The bytes of a frame with payloads of these lengths, and of a frame of a megabyte after it. */
function framesAfter(...lengths: number[]): Buffer {
  const writer = new FrameWriter(KEY)
  const messagesOf = (all) => all.map((length) => ({ channel: 1, payload: Buffer.alloc(length) }))
  return Buffer.concat([lengths, [2 ** 20]].flatMap((all) => writer.frame(messagesOf(all))))
}

/** Sends so much of the stream in each tick. Resolves with the drops. */
async function dropsOf(stream: Buffer, bytesPerTick: number): Promise<string[]> {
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
  connection.open({ receiving: KEY, sending: KEY })
  sender.on('error', () => {})
  for (let tick = 0; tick < 40 && !connection.hasEnded; tick++) {
    sender.write(stream.subarray(tick * bytesPerTick, (tick + 1) * bytesPerTick))
    await once(socket, 'data')
    connection.tick()
  }
  return drops
}

test('a frame with a damaged length does not swallow the heartbeats after it for good', async () => {
  const stream = framesAfter(100)
  stream[2] ^= 0x80
  expect(await dropsOf(stream, 500)).toEqual(['malformed'])
})

test.each([[[]], [[100]], [[100, 200]], [[100_000]]])(
  'a damaged length of a frame with the payloads %j is found on a busy link too',
  async (lengths) => {
    const stream = framesAfter(...lengths)
    stream[1] ^= 0x80
    expect(await dropsOf(stream, 12_000)).toEqual(['malformed'])
  },
)

test.each([[[]], [[30_000, 35_526]], [[65_532]]])(
  'a large frame may take long on a slow link, after one with the payloads %j',
  async (lengths) => {
    expect(await dropsOf(framesAfter(...lengths), 12_000)).toEqual([])
  },
)
