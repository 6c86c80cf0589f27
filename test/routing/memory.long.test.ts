import { once } from 'node:events'
import { connect } from 'node:net'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../support/fixture/port.ts'
import { PinnedProcess } from '../system/bench/process.ts'
import { untilReady } from '../system/bench/server.ts'
import { Place } from './place.ts'

const MIB = 1_024 * 1_024
const BYTES = 1_024 * MIB

/** Most of it is what V8 has yet to collect. */
const GROWTH_MAX = 128 * MIB

const place = new Place()
let port = 0
let router: PinnedProcess

beforeAll(async () => {
  const program = await place.program(
    async (request, response) => {
      if (request.url === '/download') await pour(response)
      response.end(request.method === 'POST' ? `took ${await takeSlowly(request)}` : '')
    },
    async (socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\n\r\n')
      socket.end(`took ${await takeSlowly(socket)}`)
    },
  )
  port = await freePort()
  const file = fileURLToPath(new URL('../system/bench/router-process.ts', import.meta.url))
  router = new PinnedProcess([process.execPath, file, `${program}`, `${port}`], {})
  await untilReady(`http://127.0.0.1:${port}/shop/`, router)
})
afterAll(async () => {
  place.end()
  await router.stop()
})

test.each([
  ['an upload to a slow program', ['POST /shop/ HTTP/1.1', `Content-Length: ${BYTES}`]],
  ['a WebSocket to a slow program', ['GET /shop/ HTTP/1.1', 'Upgrade: websocket']],
  ['a download to a slow client', ['GET /shop/download HTTP/1.1']],
])('%s takes little memory, though it has 1 GB', async (_, [line = '', header = 'X-A: b']) => {
  const before = router.residentBytes()
  router.resetResidentPeak()
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  const connection = header.startsWith('Upgrade') ? 'Upgrade' : 'close'
  socket.write([line, header, `Connection: ${connection}`, 'Host: a', '', ''].join('\r\n'))
  if (line.includes('download')) expect(await takeSlowly(socket)).toBeGreaterThan(BYTES)
  else {
    const answer = text(socket)
    await pour(socket)
    if (connection === 'Upgrade') socket.end()
    expect(await answer).toContain(`took ${BYTES}`)
  }
  expect(router.residentPeakBytes() - before).toBeLessThan(GROWTH_MAX)
})

/** Writes 1 GB as fast as it is taken. */
async function pour(into: NodeJS.WritableStream): Promise<void> {
  const piece = Buffer.alloc(MIB)
  for (let left = BYTES; left > 0; left -= MIB) {
    if (!into.write(piece)) await once(into, 'drain')
  }
}

/** Rests for a second, in which all could come. */
async function takeSlowly(from: Readable): Promise<number> {
  let taken = 0
  from.on('data', (bytes: Buffer) => {
    if (taken === 0) {
      from.pause()
      setTimeout(() => from.resume(), 1_000)
    }
    taken += bytes.length
  })
  await once(from, 'end')
  return taken
}
