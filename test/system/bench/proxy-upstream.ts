/**
 * The other server of `npm run bench -- proxy`, in a process of its own: answers after a delay, and
 * counts. `/maven2/…/s1000/…` has 1,000 bytes; `/stats` tells the requests since the last look, and
 * when it sent the first byte of each body, in milliseconds since 1970.
 */
import { createHash, randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const DELAY_MS = 50
const PIECE = randomBytes(1_024 * 1_024)

const sums = new Map<number, string>()
let requests = 0
let firstBytes: Record<string, number> = {}

const server = createServer({ keepAliveTimeout: 60_000 }, async (request, response) => {
  const path = request.url ?? ''
  if (path === '/stats') {
    response.end(JSON.stringify({ requests, firstBytes }))
    requests = 0
    firstBytes = {}
    return
  }
  requests += 1
  await sleep(DELAY_MS)
  const size = Number(/\/s(\d+)\//.exec(path)?.[1])
  if (Number.isNaN(size) || path.endsWith('.sha1')) {
    response.writeHead(404).end()
    return
  }
  response.writeHead(200, { 'Content-Length': size, 'X-Checksum-SHA1': sumOf(size) })
  firstBytes[path] = performance.timeOrigin + performance.now()
  let left = size
  const send = () => {
    while (left > 0) {
      const piece = PIECE.subarray(0, left)
      left -= piece.length
      if (!response.write(piece) && left > 0) {
        response.once('drain', send)
        return
      }
    }
    response.end()
  }
  send()
})

function sumOf(size: number): string {
  let sum = sums.get(size)
  if (sum === undefined) {
    const hash = createHash('sha1')
    for (let left = size; left > 0; left -= PIECE.length) hash.update(PIECE.subarray(0, left))
    sum = hash.digest('hex')
    sums.set(size, sum)
  }
  return sum
}

server.listen(0, '127.0.0.1', () => {
  console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
})
